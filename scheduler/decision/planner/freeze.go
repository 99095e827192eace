package planner

import (
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// A freeze blocks the changes that prices, jobs and targets would cause. Bans, caps and overrides to rest still
// apply, and the devices that they stop stay at rest until the freeze ends.

// stageFrozen marks a plan that was made while the whole fleet was frozen.
const stageFrozen = "frozen"

// FrozenPlan returns a plan of what must stop although the whole fleet is frozen, and whether there is any such work.
func FrozenPlan(v *state.View, written *config.Set, now, wall workload.Instant) (state.Plan, bool) {
	b, _ := beginBoard(&Board{}, v, written, now, wall, terms{})
	as := b.excluded
	as.evict(b.frozenEvictions())
	p := state.Plan{Basis: v.Index, PlanSummary: state.PlanSummary{Stage: stageFrozen}}
	as.addEnds(&p)
	as.addForced(&p)
	for _, id := range as.ids {
		why, forced := as.forced[id]
		if d := v.Devices.At(id); forced && (b.rate(d).Unmanaged() || as.changesWatch(&d)) { // It is parked already, so it needs no move.
			p.Reasons = append(p.Reasons, as.noteOn(&d, why))
		}
	}
	return p, len(p.Stops)+len(p.Moves)+len(p.Reasons) > 0
}
