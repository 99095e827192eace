package planner

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

func TestARequeuedJobHasItsTimeLimitAnew(t *testing.T) {
	w := newWorld(t)
	w.node("n1", "north", "g1", 2)
	id := w.submit("train", 2, "0.5", func(s *workload.Spec) { s.Limits.Time = time.Hour })
	for range 2 {
		w.run()
		w.pass(59 * time.Minute)
		w.run()
		w.wantJob(id, workload.Active, workload.CodeJob)
		w.pass(time.Minute)
		w.run()
		w.wantJob(id, workload.Failed, workload.CodeTimeLimit)
		w.do(state.Command{Steer: &state.JobSteered{Job: id, Requeue: true, Ended: true}})
	}
}
