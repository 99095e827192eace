package ledger

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestAnHourHasALineForEachHallAndModel(t *testing.T) {
	want := []Line{{Hall: "a", Model: "x"}, {Hall: "a", Model: "y"}, {Hall: "b", Model: "x"}}
	var h Hour
	for _, i := range []int{2, 0, 1, 0} {
		h.LineFor(want[i])
	}
	expect.Equal(t, "lines", h.Lines, want)
}
