package state

import (
	"testing"

	"github.com/sluice-project/sluice/workload"
)

func TestOneCommandCancelsSeveralJobs(t *testing.T) {
	c := newest(t, "n1")
	runs, waits, ended, spared := c.submit("runs", 1), c.submit("waits", 1), c.submit("ended", 1), c.submit("spared", 1)
	next := c.submit("next", 1, func(s *workload.Spec) { s.After = []workload.After{{Job: waits.String(), On: workload.OnEnd}} })
	c.run(runs, "n1/0")
	c.do(Command{Cancel: &JobCancelled{Job: ended, By: "bob"}})
	cancel := Command{Cancel: &JobCancelled{Job: 999, Others: []workload.JobID{waits, ended, runs, waits}, By: "ann"}}
	if cancel.Needs() != Version11 {
		t.Errorf("an older server would cancel only the first: %d", cancel.Needs())
	}
	c.do(cancel)
	c.expect(runs, workload.Cancelled, workload.Stopping)
	for id, want := range map[workload.JobID]workload.Phase{waits: workload.Cancelled, spared: workload.Queued, next: workload.Queued} {
		if got := c.s.Jobs.At(id).Phase; got != want {
			t.Errorf("job %d is %s, want %s", id, got, want)
		}
	}
	if by := c.s.Jobs.At(ended).Reason.Figures; len(c.s.Finished) != 3 || by[0] != workload.FigBy.Of("bob") {
		t.Errorf("finished %v, the earlier one %v", c.s.Finished, by)
	}
}
