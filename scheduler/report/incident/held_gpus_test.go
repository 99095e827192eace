package incident

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// Job 1 runs on one of ten GPUs, job 2 waits for all of them, and job 3 waits behind it.
func TestGPUsThatStayHeldOpenAnIncident(t *testing.T) {
	const opens = "Job 2 has kept 9 GPUs from other jobs for over 4 h, and keeps 1 job waiting; it waits for job 1, which no time limit ends"
	unknown := workload.FigShortJobs.Of(2 * time.Hour)
	for name, c := range map[string]struct {
		start        workload.Figure
		waited, idle workload.Instant
		want         string
	}{
		"an unknown start":    {unknown, 4 * hour, 4 * hour, opens},
		"a distant start":     {workload.FigStartsBy.Of(now + 25*hour), 4 * hour, 4 * hour, opens},
		"a start today":       {workload.FigStartsBy.Of(now + 23*hour), 4 * hour, 4 * hour, ""},
		"a short wait":        {unknown, 4*hour - 1, 4 * hour, ""},
		"short jobs have run": {unknown, 4 * hour, 4*hour - 1, ""},
	} {
		f := world(t)
		put := func(id workload.JobID, gpus int, phase workload.Phase, why workload.Reason, attempts ...state.Attempt) {
			spec := workload.Spec{Gang: workload.Gang{GPUs: gpus}}
			f.View.Jobs.Put(id, state.Job{ID: id, Spec: spec, Phase: phase, Submitted: now - c.waited, Reason: why, Attempts: attempts})
		}
		put(1, 1, workload.Active, workload.Reason{}, state.Attempt{Devices: []workload.DeviceID{"n1/0"}})
		put(2, 10, workload.Queued, workload.Why(workload.CodeNoFit, workload.FigBlockedWithoutLimit.Of("job 1")))
		put(3, 1, workload.Queued, workload.Why(workload.CodeReserved, workload.FigForJob.Of(2), c.start))
		put(4, 10, workload.Succeeded, workload.Reason{}, state.Attempt{Devices: f.View.DeviceIDs(), Ended: now - c.idle})
		got := ""
		for _, i := range List(f) {
			got += i.Text
		}
		expect.Equal(t, name, got, c.want)
	}
}

func TestHeldGPUsNameTheJobsThatBlockTheirHolder(t *testing.T) {
	const text = "Job 2 has kept 9 GPUs from other jobs for over 4 h, and keeps 1 job waiting"
	const hold = "hold the job until its GPUs are free, with sluice job hold 2"
	for blockers, want := range map[workload.Figure][]string{
		{}:                                {text, hold},
		workload.FigBlockedBy.Of("job 1"): {text + "; it waits for job 1", hold},
		workload.FigBlockedWithoutLimit.Of("job 1"): {text + "; it waits for job 1, which no time limit ends",
			"give job 1 a time limit, or " + hold + "; limits.defaultTime of a Tenant gives every new job a limit"},
	} {
		l := newList(world(t))
		l.addHeldGPUs(state.Job{ID: 2, Reason: workload.Why(workload.CodeNoFit, blockers)}, 9, 1)
		expect.Equal(t, "text and advice", []string{l.found[0].Text, l.found[0].Next}, want)
	}
}
