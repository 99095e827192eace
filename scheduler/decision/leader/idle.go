package leader

import (
	"maps"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// IdleWatcher watches the GPUs of jobs with Limits.Idle. It counts only measured time, so a silent node or a
// driver without utilisation never makes a job idle. A new leader counts from zero.
type IdleWatcher struct {
	seen map[workload.AttemptID]idleState
}

// idleState is the state of one attempt at the last check.
type idleState struct {
	used workload.Usage
	idle workload.Instant // All its GPUs were measured as idle for this many milliseconds.
	busy bool             // They have worked since the last warning.
}

// busyDivisor makes a job busy once it uses 1/50 of one GPU's time. A monitor that only polls the driver
// stays below that.
const busyDivisor = 50

// Due returns the idle warnings, withdrawals and stops to log now. used holds the usage of running
// attempts.
func (w *IdleWatcher) Due(v *state.View, used map[workload.AttemptID]workload.Usage, now Now) []state.JobSteered {
	seen := map[workload.AttemptID]idleState{}
	var out []state.JobSteered
	for _, id := range slices.SortedFunc(maps.Keys(used), func(a, b workload.AttemptID) int { return int(a.Job) - int(b.Job) }) {
		j := v.Jobs.At(id.Job)
		a, _ := j.Current()
		if j.Spec.Limits.Idle == 0 || a.Number != id.Attempt || a.Phase != workload.Running || a.Suspended != 0 {
			continue
		}
		x, known := w.seen[id]
		watched, busy := (used[id].Watched-x.used.Watched)/workload.Instant(len(a.Devices)), used[id].Busy-x.used.Busy
		unheard := slices.ContainsFunc(a.Devices, func(d workload.DeviceID) bool { return v.Nodes.At(d.Node()).Silent })
		switch {
		case !known, unheard, watched < 0, busy < 0: // A restarted agent counts from 0.
			x.idle = 0
		case busy*busyDivisor > watched:
			x.idle, x.busy = 0, true
		default:
			x.idle += watched
		}
		x.used, x.busy = used[id], x.busy && a.IdleUntil != 0
		seen[id] = x
		if found, is := x.check(j.Spec.Limits.Idle, a, now); is {
			out = append(out, state.JobSteered{Job: id.Job, Idle: &found})
		}
	}
	w.seen = seen
	return out
}

// check warns after three quarters of the idle limit, which leaves the owner the last quarter to
// react.
func (x idleState) check(limit time.Duration, a state.Attempt, now Now) (state.Idleness, bool) {
	idle := time.Duration(x.idle) * time.Millisecond
	found := state.Idleness{Attempt: a.Number}
	switch {
	case a.IdleUntil == 0 && idle >= limit-limit/4:
		found.Until = now.Real.Add(limit / 4)
	case a.IdleUntil != 0 && x.busy:
	case a.IdleUntil != 0 && idle >= limit && now.Real >= a.IdleUntil:
		found.Over = true
	default:
		return found, false
	}
	return found, true
}
