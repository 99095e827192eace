package planner

import (
	"cmp"
	"slices"
	"testing"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/workload"
)

func TestPriorityBreaksATieOfEqualClaims(t *testing.T) {
	w := newWorld(t)
	w.node("n1", "north", "g1", 3)
	for _, p := range []workload.Priority{workload.Low, workload.Normal, workload.High} {
		w.submit(string(p), 1, "1", func(s *workload.Spec) { s.Value.Priority = p })
	}
	w.decide()
	jobs := slices.SortedFunc(slices.Values(w.round.Board.Problem.Jobs), func(a, b decide.Job) int { return cmp.Compare(a.Key, b.Key) })
	if low, normal, high := jobs[0].Priority, jobs[1].Priority, jobs[2].Priority; low >= normal || normal >= high {
		t.Errorf("the solver got the priorities %d, %d and %d, want them to rise", low, normal, high)
	}
}
