package leader

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
)

// An older server would stop at the gain's fields, so they enter the log only after the raise.
func TestTheGainIsLoggedOnceAllServersReadIt(t *testing.T) {
	c, rounds := ready(t, 2), &Rounds{}
	c.do(state.Command{Raise: &state.SchemaRaised{To: state.Version11}})
	c.carryOut(rounds, c.decide())
	if base := c.s.Book.Base; base.Compared || base.Gain != 0 {
		t.Errorf("at version 11: got %+v, want no gain", base)
	}
	c.do(state.Command{Raise: &state.SchemaRaised{To: state.Version12}})
	c.carryOut(rounds, c.decide())
	base := c.s.Book.Base
	if want := base.AllMining - base.AllParked; !base.Compared || base.Gain != want || want <= 0 {
		t.Errorf("at version 12: got %+v, want the gain %d of two mining GPUs", base, want)
	}
	if needs := (state.Command{Plan: &state.Plan{Baseline: &base}}).Needs(); needs != state.Version12 {
		t.Errorf("a plan with a gain needs version %d, want %d", needs, state.Version12)
	}
	if c.carryOut(rounds, c.decide()) {
		t.Error("an unchanged gain is logged again")
	}
}
