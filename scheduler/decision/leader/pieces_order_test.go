package leader

import (
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
)

func TestASplitPlanLowersTheDrawBeforeItRaisesIt(t *testing.T) {
	v := currentView(t)
	p := &state.Plan{Stops: make([]state.Stop, 1), Starts: []state.Start{{Group: 1, Devices: make([]state.Seat, maxUnsplitParts)}}}
	p.Moves = []state.Move{{Work: state.Work{Watts: 100}}}
	p.Reasons = slices.Grow(p.Reasons, 2)[:2]
	p.Reasons[1].Work = &state.Work{}
	var got []string
	for _, piece := range SplitPlan(p, v, 1) {
		got = append(got, strings.Repeat("stop", len(piece.Stops))+strings.Repeat("start", len(piece.Starts))+
			strings.Repeat("raise", len(piece.Moves))+strings.Repeat("reason", len(piece.Reasons)))
	}
	expect.Equal(t, "pieces", got, []string{"stop", "reason", "start", "raise", "reason"})
	p.Starts = nil
	expect.Equal(t, "pieces of a small plan", len(SplitPlan(p, v, 1)), 1)
}
