package main

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

func TestDocumentsFollowTheirLinks(t *testing.T) {
	checkout := fstest.MapFS{
		"README.md":                    {Data: []byte("[a](docs/a.md#top) [far](https://example.com/x) [here](#top) `f[0](x)`")},
		"docs/a.md":                    {Data: []byte("[why](../agent/DESIGN.md) [boards](../deploy/boards)\n```\nf[0](x)\n```")},
		"docs/unlinked.md":             {},
		"agent/DESIGN.md":              {Data: []byte("[back](../README.md)")},
		"agent/agent.go":               {},
		"deploy/boards/a.json":         {},
		"deploy/boards/node_modules/x": {},
	}
	files, err := documents(checkout)
	want := []string{"README.md", "agent/DESIGN.md", "deploy/boards/a.json", "docs/a.md", "docs/unlinked.md"}
	if got := slices.Sorted(maps.Keys(files)); err != nil || !slices.Equal(got, want) {
		t.Errorf("packed %v, %v; want %v", got, err, want)
	}
	delete(checkout, "agent/DESIGN.md")
	if _, err := documents(checkout); err == nil || !strings.Contains(err.Error(), "docs/a.md links to ../agent/DESIGN.md") {
		t.Errorf("a dead link gives %v", err)
	}
}

func TestDocumentsOfThisCheckout(t *testing.T) {
	t.Chdir("../../..")
	t.Setenv("SOURCE_DATE_EPOCH", "0")
	out := t.TempDir()
	if err := run([]string{"docs", "-o", out}); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"README.md", "CHANGELOG.md", "docs/admin/troubleshooting.md", "docs/images/fleet.png"} {
		if info, err := os.Stat(filepath.Join(out, name)); err != nil || info.Size() == 0 {
			t.Errorf("%s is not packed: %v", name, err)
		}
	}
}
