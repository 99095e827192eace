package planner

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestATrialSaysWhyAndUntilWhenAJobWouldWait(t *testing.T) {
	w := newWorld(t, dearAfternoon)
	expect.Equal(t, "the warm state before any round", w.round.Warm(), nil)
	w.node("n1", "north", "g1", 8)
	w.run()
	for code, c := range map[workload.Code]struct {
		value workload.Value
		want  workload.Instant
	}{
		workload.CodePrice: {value: workload.Value{Bid: 1}},
		workload.CodeLater: {value: workload.Value{Bid: 1e6, Deadline: start.Add(12 * time.Hour)}, want: start.Add(3 * time.Hour)},
	} {
		spec := workload.Spec{Gang: workload.Gang{GPUs: 1}, Value: c.value, Limits: workload.Limits{Time: time.Hour}}
		why, expected := w.round.TrySubmit(w.s.View(), spec, w.at, w.at).Wait()
		expect.Equal(t, "reason", why.Code, code)
		expect.Equal(t, "start", expected.Start, c.want)
	}
}

func TestATrialBehindTheHeadOfItsKindWaitsInTheQueue(t *testing.T) {
	w := twoMiningNodes(t)
	w.submitSingles(4+kinSpare, "1")
	why, _ := w.round.TrySubmit(w.s.View(), w.s.Jobs.At(1).Spec, w.at, w.at).Wait()
	expect.Equal(t, "reason", why.Code, workload.CodeQueue)
}
