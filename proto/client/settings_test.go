package client

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/workload"
)

func TestSplitAddrs(t *testing.T) {
	for in, want := range map[string]string{"a": "a:7070", "a:1,b:2": "a:1 b:2", " a , b:9 ": "a:7070 b:9", "[::1]:5": "[::1]:5", "::1": "[::1]:7070", "[::1]": "[::1]:7070"} {
		if got, err := Addresses(in); err != nil || strings.Join(got, " ") != want {
			t.Errorf("%q: %v (%v), want %s", in, got, err, want)
		}
	}
	for _, in := range []string{"", ",", "http://a", ":7070", "a:", "a b:1", "::]0", "a:99999", "a:x", "[a", "1:2:3"} {
		if got, err := Addresses(in); err == nil || workload.KindOf(err) != workload.Invalid {
			t.Errorf("%q gives %v (%v)", in, got, err)
		}
	}
}

// FuzzSplitAddrs: what is accepted is accepted again, unchanged.
func FuzzSplitAddrs(f *testing.F) {
	for _, seed := range []string{"a", "a:1,b:2", "[::1]:5", "::1", "a:b:c", ",,", "[", "]:1", "[a]b:1", "::]0"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, s string) {
		addrs, err := Addresses(s)
		if err != nil {
			return
		}
		again, err := Addresses(strings.Join(addrs, ","))
		if err != nil || strings.Join(again, " ") != strings.Join(addrs, " ") {
			t.Fatalf("%q became %q, then %q (%v)", s, addrs, again, err)
		}
	})
}
