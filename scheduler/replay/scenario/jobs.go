package scenario

import (
	"cmp"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/workload"
)

// maxSeconds bounds the times of a trace, which may count from 1970.
const maxSeconds = 4_000_000_000

var submitColumns = []string{"submit_s", "arrival_s", "creation_time"}

// jobsOf reads a trace. Times and deadlines count from the first submission. The time limit is
// left to the caller, who knows the devices.
func jobsOf(t *table) ([]replay.Job, error) {
	submit, duration, gpus := t.column(submitColumns...), t.column("duration_s"), t.column("gpus", "num_gpu")
	ends, begins, bid, deadline, tenant := t.column("deletion_time"), t.column("scheduled_time"), t.column("bid"), t.column("deadline_s"), t.column("tenant")
	if gpus < 0 || (duration < 0 && ends < 0) {
		return nil, workload.Errorf(workload.Invalid, "%s does not say how many GPUs each job needs, and for how long", t.name).Hint("give it the columns submit_s, duration_s and gpus")
	}
	var jobs []replay.Job
	for row := range t.rows {
		var failed error
		number := func(column int, needed bool, most int64) int64 {
			if !needed && t.text(row, column) == "" {
				return 0
			}
			n, err := t.micro(row, column, most)
			failed = cmp.Or(failed, err)
			return n
		}
		millis := func(column int, needed bool) workload.Instant {
			return workload.Instant(number(column, needed, maxSeconds) / 1000)
		}
		j := replay.Job{At: millis(submit, true), Spec: workload.Spec{Name: "job", Tenant: workload.TenantName(t.text(row, tenant)),
			Run: workload.Run{Command: []string{"true"}}, Checkpoint: workload.Checkpoint{Every: 30 * time.Minute},
			Value: workload.Value{Bid: workload.Rate(number(bid, false, 1_000_000)), Deadline: millis(deadline, false)}}}
		if duration >= 0 {
			j.Work = millis(duration, true).Sub(0)
		} else {
			j.Work = millis(ends, true).Sub(max(j.At, millis(begins, false)))
		}
		width, err := t.whole(row, gpus, workload.MaxGang)
		switch {
		case cmp.Or(failed, err) != nil:
			return nil, cmp.Or(failed, err)
		case j.Spec.Tenant != "" && !workload.ValidName(string(j.Spec.Tenant)):
			return nil, t.bad(row, tenant, "a name of 1 to 63 of a-z, 0-9 and -")
		case t.text(row, deadline) != "" && j.Spec.Value.Deadline <= j.At:
			return nil, t.bad(row, deadline, "after the job's submission: both count by the same clock")
		case width > 0 && j.Work > 0:
			j.Spec.Gang.GPUs = int(width)
			jobs = append(jobs, j)
		}
	}
	if len(jobs) == 0 {
		return nil, workload.Errorf(workload.Invalid, "%s lists no job that needs a GPU", t.name)
	}
	slices.SortStableFunc(jobs, func(a, b replay.Job) int { return cmp.Compare(a.At, b.At) })
	shift(jobs, -jobs[0].At)
	return jobs, nil
}

func shift(jobs []replay.Job, by workload.Instant) {
	for i := range jobs {
		jobs[i].At += by
		if jobs[i].Spec.Value.Deadline != 0 {
			jobs[i].Spec.Value.Deadline += by
		}
	}
}
