// Command pack makes what no package tool makes of one static program: an image for
// containers, laid out without an engine, and the list of what is in it. It also collects
// the documents for a package.
//
//	pack image -program FILE -version V -roots FILE -licenses FILE [-cc COMPILER] -o sluice.oci.tar
//	pack chart -version V -o sluice.tgz
//	pack sbom -program FILE -version V -npm package-lock.json -o sluice.cdx.json
//	pack docs -o FOLDER
//
// The same input gives the same bytes: times are those of $SOURCE_DATE_EPOCH.
package main

import (
	"flag"
	"fmt"
	"os"
	"strconv"
	"time"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "pack:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	if len(args) == 0 {
		return fmt.Errorf("say image, chart, sbom or docs")
	}
	f := flag.NewFlagSet(args[0], flag.ContinueOnError)
	program := f.String("program", "", "the program")
	version := f.String("version", "", "its version")
	roots := f.String("roots", "", "of an image: certificates of authorities, PEM")
	licenses := f.String("licenses", "", "of an image: the licence texts")
	compiler := f.String("cc", "", "of an image for agents: the C compiler whose libraries it gets")
	npm := f.String("npm", "", "of a list: the lock file of the page")
	out := f.String("o", "", "file or folder to write")
	if err := f.Parse(args[1:]); err != nil {
		return err
	}
	epoch, err := strconv.ParseInt(os.Getenv("SOURCE_DATE_EPOCH"), 10, 64)
	if err != nil {
		return fmt.Errorf("SOURCE_DATE_EPOCH: %w", err)
	}
	at := time.Unix(epoch, 0).UTC()
	var data []byte
	switch args[0] {
	case "image":
		data, err = imageOf(*program, *version, *roots, *licenses, *compiler, at)
	case "chart":
		data, err = chartOf(os.DirFS("deploy/helm/sluice"), *version, at)
	case "sbom":
		data, err = listOf(*program, *version, *npm, at)
	case "docs":
		return copyDocuments(*out)
	default:
		return fmt.Errorf("%q is not image, chart, sbom or docs", args[0])
	}
	if err != nil {
		return err
	}
	return os.WriteFile(*out, data, 0o644)
}
