package planner

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// The tenant is guaranteed two GPUs, and its elastic job of one to four has had an attempt.
func TestWhenACoveredElasticJobMustStayWithinItsGuarantee(t *testing.T) {
	preempted := func(cause state.StopCause) state.Attempt {
		return state.Attempt{Phase: workload.Exited, Preempted: true, Cause: cause}
	}
	for name, c := range map[string]struct {
		last      state.Attempt
		heir      int // It is the width of a younger job that waits.
		successor bool
		limited   bool
	}{
		"after a cap":                        {last: preempted(state.StopLimit)},
		"after a higher rank":                {last: preempted(state.StopRank), limited: true},
		"as a successor":                     {last: preempted(state.StopLimit), successor: true, limited: true},
		"before an heir":                     {last: preempted(state.StopLimit), heir: 2, limited: true},
		"before a job too wide to inherit":   {last: preempted(state.StopLimit), heir: 3},
		"after a failure and before an heir": {last: state.Attempt{Phase: workload.Exited}, heir: 2},
	} {
		w := worldOfG1(t, 4, tenant("lab", 2, 9))
		id := w.submit("elastic", 1, "1", of("lab"), stretching(1, 4))
		w.patchJob(id, func(j *state.Job) { j.Attempts = []state.Attempt{c.last} })
		if c.heir > 0 {
			w.submit("heir", c.heir, "1", of("lab"))
		}
		var on terms
		on.successors = map[workload.JobID]bool{id: c.successor}
		want := map[workload.JobID]int{}
		if c.limited {
			want[id] = 2
		}
		expect.Equal(t, name, w.composedOn(on).queue.maxWidths, want)
	}
}

func TestRunningOwnWorkLosesItsCoverToAHigherPriorityOnlyIfItsOwnIsLow(t *testing.T) {
	for priority, keeps := range map[workload.Priority]bool{workload.Normal: true, workload.Low: false} {
		w := worldOfG1(t, 1, "{kind: Tenant, name: default, billing: internal, guarantee: 1 GPU, borrow: 9 GPU}")
		runs := w.startNow(1, "0", func(s *workload.Spec) { s.Value.Priority = priority })
		waits := w.submit("waits", 1, "0", high)
		owed := w.composed().queue.owed
		expect.Equal(t, "covered beside the priority "+string(priority), []bool{owed[runs], owed[waits]}, []bool{keeps, !keeps})
	}
}

func TestAJobThatIsStoppingLeavesItsCoverToTheNext(t *testing.T) {
	w := worldOfG1(t, 2, tenant("lab", 1, 9))
	stops := w.startNow(1, "1", of("lab"))
	w.do(state.Command{Cancel: &state.JobCancelled{Job: stops}})
	next := w.submit("next", 1, "1", of("lab"))
	expect.Equal(t, "covered", markedJobs(w.composed().queue.owed), []workload.JobID{next})
}
