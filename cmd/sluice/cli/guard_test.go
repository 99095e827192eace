package cli

import (
	"io"
	"os"
	"slices"
	"testing"
)

func TestTerminalShowsOnlyItsOwnSequences(t *testing.T) {
	chooseCSI()
	for in, want := range map[string]string{
		"plain\n\ttext\n":                    "plain\n\ttext\n",
		"\x1b[2Jgone\x1b]0;t\x07":            "\uFFFD[2Jgone\uFFFD]0;t\uFFFD",
		"\x1b[31mred":                        "\uFFFD[31mred",
		CSI + "31m\x1b[8mred" + CSI + "0m":   "\x1b[31m\uFFFD[8mred\x1b[0m",
		"10%\r20%\r\ndone\n":                 "10%\n20%\ndone\n",
		"{\"a\": \"\u009b2J\u202e\x7f\"}":    "{\"a\": \"\uFFFD2J\uFFFD\uFFFD\"}",
		"Ünïcode 漢字":                         "Ünïcode 漢字",
		"\xff\x9b":                           "\uFFFD\uFFFD",
		"\x1b[00000000000000000000;2J guess": "\uFFFD[00000000000000000000;2J guess",
	} {
		for _, size := range []int{1 << 10, 1, 3} { // A stream is cut anywhere.
			var f controlFilter
			var got []byte
			for part := range slices.Chunk([]byte(in), size) {
				got = append(got, f.next(part)...)
			}
			if string(got) != want {
				t.Errorf("%q in writes of %d shows as %q, want %q", in, size, got, want)
			}
		}
	}
}

func TestAPipeGetsEveryByte(t *testing.T) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	const want = "\x1b[2J\r\xff"
	io.WriteString(Guard(w), want)
	io.WriteString(Unguarded(NewTerminal(w)), want)
	w.Close()
	if got, err := io.ReadAll(r); err != nil || string(got) != want+want {
		t.Errorf("got %q, %v; want %q twice", got, err, want)
	}
}

func FuzzTerminal(f *testing.F) {
	chooseCSI()
	f.Add([]byte("a\x1b[31mb\r\n\xc3"), 2)
	f.Fuzz(func(t *testing.T, data []byte, cut int) {
		var filter controlFilter
		cut = max(min(cut, len(data)), 0)
		for _, r := range string(append(filter.next(data[:cut]), filter.next(data[cut:])...)) {
			if r != '\n' && r != '\t' && harmless(r) != r {
				t.Errorf("%q shows %q", data, r)
			}
		}
	})
}
