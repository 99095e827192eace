package planner

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAServiceExpectsASuccessorUntilARoundRefusesOne(t *testing.T) {
	waitsFor := func(code workload.Code) func(*world, workload.JobID) {
		return func(w *world, id workload.JobID) {
			w.patchJob(id, func(j *state.Job) { j.Reason = workload.Why(code) })
		}
	}
	for name, c := range map[string]struct {
		second func(*world, workload.JobID)
		third  workload.Code
		want   bool
	}{
		"new replicas":                {waitsFor(workload.CodeNew), workload.CodeNew, true},
		"replicas that start soon":    {waitsFor(workload.CodeDwell), workload.CodeQueue, true},
		"one without room":            {waitsFor(workload.CodeNoFit), workload.CodeNew, false},
		"one that loads":              {func(w *world, _ workload.JobID) { w.run() }, workload.CodeNoFit, true},
		"one that is ready already":   {func(w *world, id workload.JobID) { w.run(); w.becomeReady(id) }, workload.CodeNoFit, false},
		"one that has exited earlier": {func(w *world, id workload.JobID) { w.run(); w.crash(id) }, workload.CodeNew, true},
	} {
		w := worldOfG1(t, 1)
		replicas := w.queueModel(model{name: "chat", gpus: 1, min: 3, replicas: 3})
		w.run()
		w.becomeReady(replicas[0])
		w.node("n2", "north", "g1", 1)
		c.second(w, replicas[1])
		waitsFor(c.third)(w, replicas[2])
		w.patchJob(replicas[0], func(j *state.Job) { j.Spec.Checkpoint.Grace = 2 * time.Minute })
		b := w.composed()
		j, a, _ := b.attempt(replicas[0])
		want := 2 * time.Minute
		if c.want {
			want = b.View.ShortestGrace(j)
		}
		expect.Equal(t, name, b.expectsSuccessor(w.s.Services[j.Spec.Service()]), c.want)
		expect.Equal(t, name+": grace", b.drainGrace(j, a), want)
	}
}
