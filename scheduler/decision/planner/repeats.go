package planner

import (
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// Neighbours mostly got their orders from one plan. A pass over the fleet copies its last answer for such a device,
// and so reads only the first of each run.

// findRepeats marks the devices that repeat the one before. It compares only those that have changed since last.
func (s *inventory) findRepeats(sites *sites, last *inventory) []bool {
	reuse := last != nil && last.layout == s.layout
	repeats := make([]bool, len(s.states))
	for i := 1; i < len(repeats); i++ {
		if reuse && s.states[i] == last.states[i] && s.states[i-1] == last.states[i-1] {
			repeats[i] = last.repeats[i]
		} else {
			repeats[i] = s.alike(sites, i-1, i)
		}
	}
	return repeats
}

// alike reports whether two devices have the same class, order, dwell and reason. GPUs of different jobs are
// alike if their work is, as a round finds a job's devices through its entry.
func (s *inventory) alike(sites *sites, i, j int) bool {
	a, b := s.states[i], s.states[j]
	u, v := &s.units[i], &s.units[j]
	if a.Assigned.Kind == workload.Training && b.Assigned.Kind == workload.Training {
		sameLimit := a.Work.PowerCap == 0 || a.Assigned.Job == b.Assigned.Job // The job says what its limit stands for.
		return u.class == v.class && a.Work == b.Work && sameLimit && (a.Draw > 0) == (b.Draw > 0) && a.Reason.Code == b.Reason.Code
	}
	return u.class == v.class && u.remeasured == v.remeasured && u.menu.key == v.menu.key &&
		a.Assigned == b.Assigned && a.Work == b.Work && a.Intended == b.Intended && !tellsOtherwise(a.Reason, b.Reason) && sameDwell(a, b) &&
		len(a.Avoids)+len(b.Avoids) == 0 && !sleepsForOthers(a) && !sleepsForOthers(b) &&
		(len(sites.overrides) == 0 || sites.curtailedBy(a) == sites.curtailedBy(b))
}

// sameDwell compares two devices with the same order. Only a miner has a dwell, and a device that has left its mining.
func sameDwell(a, b *state.Device) bool {
	none := a.Assigned.Kind != workload.Mining && a.Left == ""
	sameOrder := a.Epoch == b.Epoch && a.AssignedAt == b.AssignedAt && a.SkipsDwell == b.SkipsDwell
	return a.Left == b.Left && (none || (sameOrder && restsForMargin(a) == restsForMargin(b)))
}

// findFirsts returns, for each device, the first of its run.
func findFirsts(repeats []bool) []int32 {
	firsts := make([]int32, len(repeats))
	for i, repeat := range repeats {
		firsts[i] = int32(i)
		if repeat {
			firsts[i] = firsts[i-1]
		}
	}
	return firsts
}

// like returns the first device of a device's run.
func (s *inventory) like(i int) *state.Device { return s.states[s.firsts[i]] }
