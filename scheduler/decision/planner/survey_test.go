package planner

import (
	"reflect"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

// checkReuse compares a board that began from an earlier one with one built from nothing.
func (w *world) checkReuse(got, want *Board) {
	w.t.Helper()
	if reflect.DeepEqual(got, want) {
		return
	}
	for at, f := range got.survey.findings {
		if other := want.survey.findings[at]; !f.equal(other) {
			w.t.Fatalf("the reused finding of %s: got %+v %+v, want %+v %+v", got.ids[at], *f.key, f.deviceFacts, *other.key, other.deviceFacts)
		}
	}
	w.t.Fatalf("the reused board: got the problem\n%+v\nwant\n%+v", got.Problem, want.Problem)
}

func TestARoundExaminesOnlyWhatHasChanged(t *testing.T) {
	w := newWorld(t)
	w.node("n1", "north", "g1", 8)
	w.node("n2", "north", "g1", 8)
	w.run()
	w.submit("pair", 2, "5")
	w.run()
	for _, want := range []int{2, 0} {
		last := w.round.Board
		w.run()
		expect.Equal(t, "examined devices", len(w.round.Board.staleDevices(last)), want)
		expect.Equal(t, "the classes are those of the last round", w.round.Board.inventory.layout == last.inventory.layout, true)
	}
}
