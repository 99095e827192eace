package rest

import (
	"testing"
)

func TestPathsOfProxies(t *testing.T) {
	for given, want := range map[string]string{"": "/", "/": "/", "sluice": "/sluice/", "/sluice": "/sluice/", "/a/b/": "/a/b/"} {
		if got, err := CleanPath(given); got != want || err != nil {
			t.Errorf("%q: %q, %v; want %q", given, got, err, want)
		}
	}
	for _, bad := range []string{"/a b", `/"><script>`, "//evil.example", "/a/../b", "https://x.example/sluice", "/a?b"} {
		if got, err := CleanPath(bad); err == nil {
			t.Errorf("%q is taken as %q", bad, got)
		}
	}
}
