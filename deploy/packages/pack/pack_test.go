package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func entries(t *testing.T, data []byte) map[string][]byte {
	t.Helper()
	if !bytes.HasSuffix(data, make([]byte, 1024)) { // Go reads on without; tar does not
		t.Error("the archive has no end")
	}
	out := map[string][]byte{}
	for r := tar.NewReader(bytes.NewReader(data)); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return out
		}
		if err != nil {
			t.Fatal(err)
		}
		if out[h.Name], err = io.ReadAll(r); err != nil {
			t.Fatal(err)
		}
	}
}

// An engine finds each blob under its digest, and the same program gives the same image.
func TestImage(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("SOURCE_DATE_EPOCH", "1800000000")
	self, err := os.Executable() // any Go program will do
	if err != nil {
		t.Fatal(err)
	}
	roots := filepath.Join(dir, "roots.pem")
	if err := os.WriteFile(roots, []byte("trusted"), 0o600); err != nil {
		t.Fatal(err)
	}
	var images [2][]byte
	for i := range images {
		out := filepath.Join(dir, "image.tar")
		if err := run([]string{"image", "-program", self, "-version", "1.2.3", "-roots", roots, "-licenses", "../../../LICENSE", "-o", out}); err != nil {
			t.Fatal(err)
		}
		if images[i], err = os.ReadFile(out); err != nil {
			t.Fatal(err)
		}
	}
	if !bytes.Equal(images[0], images[1]) {
		t.Error("two builds differ")
	}
	files := entries(t, images[0])
	read := func(d descriptor, v any) []byte {
		t.Helper()
		data := files["blobs/sha256/"+strings.TrimPrefix(d.Digest, "sha256:")]
		if digest(data) != d.Digest || len(data) != d.Size {
			t.Fatalf("%+v does not name its blob of %d bytes", d, len(data))
		}
		if v != nil {
			if err := json.Unmarshal(data, v); err != nil {
				t.Fatal(err)
			}
		}
		return data
	}
	var index, m manifest
	if err := json.Unmarshal(files["index.json"], &index); err != nil {
		t.Fatal(err)
	}
	read(index.Manifests[0], &m)
	var c imageConfig
	read(*m.Config, &c)
	z, err := gzip.NewReader(bytes.NewReader(read(m.Layers[0], nil)))
	if err != nil {
		t.Fatal(err)
	}
	layer, err := io.ReadAll(z)
	if err != nil {
		t.Fatal(err)
	}
	program, err := os.ReadFile(self)
	if err != nil {
		t.Fatal(err)
	}
	if in := entries(t, layer); !bytes.Equal(in["usr/bin/sluice"], program) || string(in["etc/ssl/certs/ca-certificates.crt"]) != "trusted" {
		t.Error("the layer lacks the program or its authorities")
	}
	if got := entries(t, layer)["usr/share/doc/sluice/copyright"]; !bytes.Contains(got, []byte("Apache License")) {
		t.Errorf("copyright: got %q, want the text of LICENSE", got)
	}
	if digest(layer) != c.RootFS.DiffIDs[0] || c.Config.User != "10001:10001" || c.Config.Entrypoint[0] != "/usr/bin/sluice" || c.Created != "2027-01-15T08:00:00Z" {
		t.Errorf("%+v", c)
	}
}

func TestListOfParts(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("SOURCE_DATE_EPOCH", "1800000000")
	lock := filepath.Join(dir, "lock.json")
	if err := os.WriteFile(lock, []byte(`{"packages":{"":{"version":"0"},"node_modules/@a/b":{"version":"1.0.0","integrity":"sha512-AAEC"},"node_modules/vite":{"version":"7.0.0","dev":true}}}`), 0o600); err != nil {
		t.Fatal(err)
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	out := filepath.Join(dir, "bom.json")
	if err := run([]string{"sbom", "-program", self, "-version", "1.2.3", "-npm", lock, "-o", out}); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(out)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{`"purl": "pkg:npm/%40a/b@1.0.0"`, `"content": "000102"`, `"name": "stdlib"`, `"bomFormat": "CycloneDX"`} {
		if !strings.Contains(string(text), want) {
			t.Errorf("no %s in %s", want, text)
		}
	}
	if strings.Contains(string(text), "vite") {
		t.Error("tools of the build are listed as parts")
	}
}
