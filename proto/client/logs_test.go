package client

import (
	"strings"
	"testing"
)

func TestLinesAreMarkedWhereverALogIsCut(t *testing.T) {
	t.Parallel()
	const log, want = "a\n\nbar 1\rbar 2\nend", "n2: a\nn2: \nn2: bar 1\rn2: bar 2\nn2: end\n"
	for cut := range len(log) {
		b := lineBuffer{prefix: "n2: "}
		if got := string(b.add([]byte(log[:cut]))) + string(b.add([]byte(log[cut:]))) + string(b.flush()); got != want {
			t.Errorf("cut at %d: got %q, want %q", cut, got, want)
		}
	}
	var b lineBuffer
	if got := len(b.add([]byte(strings.Repeat("x", maxLine)))); got != maxLine+1 {
		t.Errorf("an endless line: got %d bytes, want %d", got, maxLine+1)
	}
}
