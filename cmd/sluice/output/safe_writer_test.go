package output

import (
	"bytes"
	"testing"
	"unicode"
)

func TestNeutral(t *testing.T) {
	for in, want := range map[string]string{
		"plain\n\ttext\n":         "plain\n\ttext\n",
		"\x1b[2Jgone\x1b]0;t\x07": "\uFFFD[2Jgone\uFFFD]0;t\uFFFD",
		"10%\r20%\r\ndone\n":      "10%\n20%\ndone\n",
		"a\u202Eb\u0085c":         "a\uFFFDb\uFFFDc",
		"Ünïcode 漢字":              "Ünïcode 漢字",
		"\xff\xfe":                "\uFFFD\uFFFD",
	} {
		// In one write and byte by byte: a stream is cut anywhere.
		for _, size := range []int{1 << 10, 1, 3} {
			var out bytes.Buffer
			n := &SafeWriter{W: &out}
			for data := []byte(in); len(data) > 0; data = data[min(size, len(data)):] {
				if k, err := n.Write(data[:min(size, len(data))]); err != nil || k != min(size, len(data)) {
					t.Fatal(k, err)
				}
			}
			if got := out.String(); got != want {
				t.Errorf("%q in writes of %d shows as %q, want %q", in, size, got, want)
			}
		}
	}
}

func FuzzNeutral(f *testing.F) {
	f.Add([]byte("a\x1b[31mb\r\n\xc3"), 2)
	f.Fuzz(func(t *testing.T, data []byte, cut int) {
		var out bytes.Buffer
		n := &SafeWriter{W: &out}
		cut = max(min(cut, len(data)), 0)
		n.Write(data[:cut])
		n.Write(data[cut:])
		for _, r := range out.String() {
			if r != '\n' && r != '\t' && (unicode.IsControl(r) || unicode.Is(unicode.Cf, r)) {
				t.Errorf("%q shows %q", data, r)
			}
		}
	})
}
