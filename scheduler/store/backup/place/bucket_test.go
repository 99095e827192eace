package place

import (
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAMissingHostOfAVirtualAddressNamesTheSetting(t *testing.T) {
	for _, c := range []struct {
		style string
		cause error
		want  bool
	}{
		{"virtual", &net.DNSError{}, true},
		{"virtual", x509.HostnameError{Certificate: &x509.Certificate{}}, true},
		{"virtual", io.EOF, false},
		{"path", &net.DNSError{}, false},
	} {
		b, err := OpenBucket("backups", "s3:https://store.example/bucket", Access{Key: "k", Secret: "s", Addressing: c.style})
		expect.NoError(t, err)
		got := strings.Contains(workload.NextOf(b.explainError(c.cause)), "has no host bucket.store.example, set "+addressingVariable+"=path")
		expect.Equal(t, fmt.Sprintf("advice for a %T in the style %s", c.cause, c.style), got, c.want)
	}
}
