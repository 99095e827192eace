package planner

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
)

// The draw follows a rising surplus at once: a raised order leaves no dwell behind.
func TestARaisedOrderWakesWhatItParked(t *testing.T) {
	w := newWorld(t)
	w.node("n1", "north", "g1", 2)
	w.run()
	w.pass(time.Hour)
	for _, c := range []struct {
		watts int64
		mine  int
	}{{40, 0}, {5000, 2}} {
		o := &config.Override{Scope: &config.Scope{Site: "north"}, Power: &config.PowerTo{To: c.watts}, Reason: "surplus"}
		w.do(state.Command{Orders: &state.OrdersGiven{Orders: []state.GivenOrder{{Name: "signal-roof", Override: o}}}})
		w.run()
		if w.uses()["KAS"] != c.mine {
			t.Errorf("under %d W: %v", c.watts, w.uses())
		}
		w.pass(5 * time.Second)
	}
}
