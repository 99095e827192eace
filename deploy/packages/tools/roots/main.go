// Command roots prints the authorities that Mozilla trusts, as they are in the version of
// the module that go.mod pins: an image without a distribution needs them to read feeds.
package main

import (
	"encoding/pem"
	"os"

	"golang.org/x/crypto/x509roots/fallback/bundle"
)

func main() {
	for root := range bundle.Roots() {
		if err := pem.Encode(os.Stdout, &pem.Block{Type: "CERTIFICATE", Bytes: root.Certificate}); err != nil {
			os.Exit(1)
		}
	}
}
