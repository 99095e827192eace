package api

import (
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestTheStatusShowsNoLossAgainstTheBaselineWhileAGPUIsMeasured(t *testing.T) {
	f, op := working(t)
	f.must(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	for _, c := range []struct {
		intent state.Intent
		gain   workload.Rate
		shown  bool
	}{{state.IntentTrial, -130_000, false}, {state.IntentTrial, 830_000, true}, {state.IntentPlain, -130_000, true}} {
		d := f.state.Devices.At("n01/0")
		d.Intended = c.intent
		f.state.Devices.Put(d.ID, d)
		f.must(state.Command{Quotes: &state.QuotesObserved{Baseline: &ledger.Baseline{Gain: c.gain, Compared: true}}})
		m, err := op.GetStatus(t.Context(), &sluicev1.GetStatusRequest{})
		expect.NoError(t, err)
		if shown := m.GainMicroPerHour != nil; shown != c.shown {
			t.Errorf("a gain of %d with the intent %q: got shown %v, want %v", c.gain, c.intent, shown, c.shown)
		}
	}
}
