package planner

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
)

// Two g1 fill the cap, and two GPUs of an unknown model arrive.
func TestAPilotIsChosenOnlyUnderALastingLimit(t *testing.T) {
	capped := northHaving("power: {cap: 800W}")
	for name, c := range map[string]struct {
		policy []string
		want   bool
	}{
		"the site's cap":  {[]string{capped}, true},
		"no limit":        {nil, false},
		"a curtailment":   {[]string{curtail("800W")}, false},
		"a demand charge": {[]string{capped, peakDoc("0.001")}, false},
	} {
		w := newWorld(t, append(c.policy, realMiners)...)
		w.node("old", "north", "g1", 4)
		w.run()
		w.pass(time.Hour)
		w.realNode("new", "g9", "", 2)
		r := w.decidedRound()
		var want pilot
		if c.want {
			want = pilot{device: "new/0", coin: "KAS"}
		}
		expect.Equal(t, name, r.Board.terms.pilot, want)
	}
}

func TestAPilotsRowAsksForItsCoinOnItsClass(t *testing.T) {
	w := newWorld(t, realMiners)
	w.node("old", "north", "g1", 1)
	w.realNode("new", "g9", "", 2)
	b := w.composedOn(terms{pilot: pilot{device: "new/0", coin: "RVN"}})
	i, _ := b.inventory.place("new/0")
	for k, cell := range b.mining.cells {
		want := cell.class == b.inventory.units[i].class && cell.option.Coin == "RVN"
		expect.Equal(t, fmt.Sprint("the row counts ", cell.option.ID, " on class ", cell.class), b.countsCell(b.Problem.Rows[0], k), want)
	}
}

func TestNoPilotIsChosenForAModelThatIsOnTrialAtAnotherSite(t *testing.T) {
	w := newWorld(t, realMiners, southSite, northHaving("power: {cap: 800W}"))
	w.node("old", "north", "g1", 4)
	w.run()
	w.pass(time.Hour)
	w.realNode("new", "g9", "", 2)
	w.realNode("elsewhere", "g9", "", 1)
	w.patchDevice("elsewhere/0", func(d *state.Device) { d.Site = "south" })
	expect.Equal(t, "pilot", w.decidedRound().Board.terms.pilot, pilot{})
}
