package planner

import (
	"slices"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

// At the price of its line a device that mines nets what one at rest does.
func TestPriceLinesByHand(t *testing.T) {
	w := newWorld(t)
	w.node("n1", "north", "g1", 2)
	w.node("n2", "north", "a1", 1)
	w.run()
	var parks []int64
	for _, l := range w.round.Board.PriceLines() {
		parks = append(parks, l.Devices, l.Parks)
		if l.Site != "north" || l.Starts > l.Parks || l.Starts <= 0 {
			t.Errorf("%+v", l)
		}
	}
	// 25 000 for 180 W and 200 000 for 2980 W more than at rest.
	if want := []int64{2, 138_888, 1, 67_114}; !slices.Equal(parks, want) {
		t.Errorf("%v, want %v", parks, want)
	}
}

func TestPriceLinesBeginWithTheLargestGroupAndEndAtABan(t *testing.T) {
	w := worldOfG1(t, 1)
	w.node("n2", "north", "g2", 2)
	w.run()
	expect.Equal(t, "first model", w.composed().PriceLines()[0].Model, "g2")
	w.set(banOfAllMining)
	expect.Equal(t, "lines under a ban", w.composed().PriceLines(), nil)
}
