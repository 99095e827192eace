package leader

import (
	"cmp"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// StallWatcher finds the jobs that exceed Limits.Stall. It counts from an attempt's first report, and starts
// again after a suspension or a node's silence. A new leader counts from zero.
type StallWatcher struct {
	seen map[workload.AttemptID]lastStep
}

// lastStep holds the sum of the steps that an attempt's nodes have reported, and since when it has stood.
type lastStep struct {
	steps int64
	since time.Duration // This is steady time.
}

// Due returns the stops to log now. steps holds the result of Saves.Steps.
func (w *StallWatcher) Due(v *state.View, steps map[workload.AttemptID]int64, now Now) (due []state.JobSteered) {
	seen := map[workload.AttemptID]lastStep{}
	for id, sum := range steps { // The result is sorted below.
		j := v.Jobs.Ref(id.Job)
		if j == nil || j.Spec.Limits.Stall == 0 {
			continue
		}
		a, _ := j.Current()
		unheard := slices.ContainsFunc(a.Devices, func(d workload.DeviceID) bool { return v.Nodes.At(d.Node()).Silent })
		if a.Number != id.Attempt || a.Phase != workload.Running || a.Suspended != 0 || unheard {
			continue
		}
		last, known := w.seen[id]
		if !known || last.steps != sum {
			last = lastStep{sum, now.Steady}
		}
		seen[id] = last
		if now.Steady-last.since >= j.Spec.Limits.Stall {
			due = append(due, state.JobSteered{Job: id.Job, Stalled: id.Attempt})
		}
	}
	w.seen = seen
	slices.SortFunc(due, func(a, b state.JobSteered) int { return cmp.Compare(a.Job, b.Job) })
	return due
}

// Steps adds up the steps that the nodes of each attempt have reported, so that any node's step changes
// the sum.
func (s *Saves) Steps() map[workload.AttemptID]int64 {
	steps := map[workload.AttemptID]int64{}
	for key, n := range s.parts { // The loop adds, so order does not matter.
		if n.image == nil {
			steps[workload.AttemptID{Job: key.job, Attempt: n.attempt}] += n.progress.Step
		}
	}
	return steps
}
