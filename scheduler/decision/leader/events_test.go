package leader

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAnEventHasOnlyWhatEveryServerReads(t *testing.T) {
	event := func() state.WorkloadEvent {
		return state.WorkloadEvent{Kind: state.EventStopped, Cause: workload.CauseNode, Wait: 5, SavedNothing: true, Warning: "slow",
			Told: &state.Told{Save: &state.Save{Step: 1, Parts: 2}}}
	}
	want := event()
	for _, step := range []struct {
		version int
		lacks   func()
	}{
		{state.Version17, func() {}},
		{state.Version16, func() { want.Warning = "" }},
		{state.Version12, func() { want.SavedNothing = false }},
		{state.Version11, func() { want.Told.Save.Parts = 0 }},
		{state.Version10, func() { want = state.WorkloadEvent{Kind: want.Kind, Cause: "order", Told: want.Told} }},
	} {
		step.lacks()
		given := event()
		expect.Equal(t, fmt.Sprint("version ", step.version), CompatibleEvent(&state.View{Schema: step.version}, given), want)
		expect.Equal(t, "the caller's event", given, event())
	}
	for _, other := range []state.WorkloadEvent{{Kind: state.EventExited, Cause: workload.CauseNode}, {Kind: state.EventStopped, Cause: "lease"}} {
		expect.Equal(t, "another end", CompatibleEvent(&state.View{Schema: state.Version10}, other), other)
	}
}
