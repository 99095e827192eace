package devfs

import (
	"fmt"
	"testing"
)

func FuzzMinorOf(f *testing.F) {
	f.Add("config 1\ngpu0/gi1/ci0/access 13\ngpu0/gi11/access 102", uint16(12))
	f.Fuzz(func(t *testing.T, rest string, want uint16) {
		const name = "gpu0/gi1/access"
		minorOf(rest, name)
		if got, ok := minorOf(fmt.Sprintf("gpu0/gi1/ci0/access 13\n%s %d\n%s", name, want, rest), name); !ok || got != uint64(want) {
			t.Errorf("got %d, %v, want %d", got, ok, want)
		}
	})
}
