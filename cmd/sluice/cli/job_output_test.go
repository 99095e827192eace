package cli

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// shown returns what a terminal gets of a job's output that arrives in pieces of a size.
func shown(output string, size int) string {
	var job JobOutput
	var terminal controlFilter
	var got []byte
	for piece := range slices.Chunk([]byte(output), size) {
		got = append(got, terminal.next(job.translate(piece))...)
	}
	return strings.ReplaceAll(string(got), PlainCSI, "^")
}

func TestAJobKeepsItsBarsAndColours(t *testing.T) {
	chooseCSI()
	for in, want := range map[string]string{
		"\r10%\r20%\r\ndone\n":           "^1G^K10%^1G^K20%^1G\ndone\n",
		"\x1b[1;31mrot ü\x1b[0m\n":       "^1;31mrot ü^0m\n",
		"\x1b[8mhidden\nnext":            "^8mhidden^0m\nnext",
		"outer\n\rinner\x1b[A\router":    "outer\n^1G^Kinner^1A^1G^Kouter",
		"one\n\x1b[9A\x1b[Aabove":        "one\n^1Aabove",
		"\x1b[?25l\x1b[2J\x1b[6n\x1b[Hx": "x",
		"\x1b]0;title\x07":               "\uFFFD]0;title\uFFFD",
		"9\b8":                           "9^1D8",
	} {
		for _, size := range []int{1 << 10, 1, 3} {
			if got := shown(in, size); got != want {
				t.Errorf("%q in writes of %d shows as %q, want %q", in, size, got, want)
			}
		}
	}
}

func FuzzJobOutput(f *testing.F) {
	chooseCSI()
	allowed := regexp.MustCompile(`\^[0-9;]*[mKAGD]`)
	f.Add("a\x1b[31mb\r\n\x1b[2A\x1b[2J\xc3\x1b[", 2)
	f.Fuzz(func(t *testing.T, output string, size int) {
		got := shown(strings.ReplaceAll(output, "^", ""), max(size, 1))
		if rest := allowed.ReplaceAllString(got, ""); strings.ContainsAny(rest, "^\x1b\r") {
			t.Errorf("%q shows as %q, want only colours and moves within its own lines", output, got)
		}
	})
}
