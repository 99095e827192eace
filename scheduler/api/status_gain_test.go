package api

import (
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
)

func TestTheStatusShowsALossAgainstTheBaselineWhileAGPUIsMeasured(t *testing.T) {
	f, op := working(t)
	f.must(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	d := f.state.Devices.At("n01/0")
	d.Intended = state.IntentTrial
	f.state.Devices.Put(d.ID, d)
	f.must(state.Command{Quotes: &state.QuotesObserved{Baseline: &ledger.Baseline{Gain: -130_000, Compared: true}}})
	m, err := op.GetStatus(t.Context(), &sluicev1.GetStatusRequest{})
	expect.NoError(t, err)
	expect.Equal(t, "gain", m.GetGainMicroPerHour(), -130_000)
}
