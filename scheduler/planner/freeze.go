package planner

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/decide"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// A freeze holds what prices, jobs and targets would change. It does not hold what is owed
// to others: bans, caps and people's orders to rest are kept. What stopped for them stays
// at rest until the thaw.

// stageFrozen marks a plan that was made while all is frozen.
const stageFrozen = "frozen"

// Owed is what has to stop though the whole fleet is frozen; false where that is nothing.
func Owed(v *state.View, policy *config.Set, now, wall workload.Instant) (state.Plan, bool) {
	policy = v.Acting(policy)
	in, _ := newBase(v, policy, now, wall, terms{})
	s := newSites(in)
	as := newAsides(in, s, newZones(in, s))
	p := state.Plan{Basis: v.Index, PlanSummary: state.PlanSummary{Stage: stageFrozen}}
	as.addEnds(&p)
	as.addForced(&p)
	for _, id := range as.ids {
		why, forced := as.forced[id]
		if d := v.Devices.At(id); forced && in.rate(d).Unmanaged() { // Its reason is what puts it to sleep.
			p.Reasons = append(p.Reasons, state.DeviceReason{Device: id, Epoch: d.Epoch, Reason: why})
		}
	}
	return p, len(p.Stops)+len(p.Moves)+len(p.Reasons) > 0
}

// yielder is work on frozen devices that can give way to a cap: a miner, or a job whole.
type yielder struct {
	devices []workload.DeviceID
	job     workload.JobID
	worth   workload.Rate
	frees   int64 // watts
}

// yieldToCaps forces frozen and unmanaged devices to rest where all others together cannot keep
// a cap: miners first, who earn least for their power first.
func (as *asides) yieldToCaps() {
	if len(as.frozen)+len(as.asFound) == 0 {
		return
	}
	must := make([]int64, len(as.zones.list)) // what each zone draws at least
	add := func(zone int, watts int64) {
		for z := zone; z != decide.None; z = as.zones.parent[z] {
			must[z] += watts
		}
	}
	for _, id := range as.ids {
		d := as.View.Devices.At(id)
		if as.has(id) {
			add(as.zones.of(d), as.draw(id))
		} else {
			add(as.zones.of(d), as.sites.atRest(d).Watts+as.sites.surplus(d))
		}
	}
	var order []yielder
	for z := len(as.zones.list) - 1; z >= 0; z-- { // a parent stands before its children
		limit := as.zones.list[z].capW
		if limit < 0 || must[z] <= limit {
			continue
		}
		if order == nil {
			order = as.yielders()
		}
		for i := 0; i < len(order) && must[z] > limit; i++ {
			y := order[i]
			if len(y.devices) == 0 || !slices.ContainsFunc(y.devices, func(id workload.DeviceID) bool { return as.zones.below(as.zones.of(as.View.Devices.At(id)), z) }) {
				continue
			}
			for _, id := range y.devices {
				d := as.View.Devices.At(id)
				before := as.draw(id)
				as.forced[id] = as.whyYields(d, z)
				delete(as.fixed, id)
				add(as.zones.of(d), as.draw(id)-before)
			}
			order[i].devices = nil
		}
	}
}

func (as *asides) whyYields(d state.Device, z int) workload.Reason {
	figures := []workload.Figure{workload.Name("zone", as.zones.name(z)), workload.Power("may draw", as.zones.list[z].capW)}
	if by := as.sites.curtailedBy(d); by != "" {
		figures = append(figures, workload.Name(capBy, by))
	}
	return workload.Why(workload.CodeCap, figures...)
}

// yielders lists what frozen and unmanaged devices do, in the order in which it gives way.
func (as *asides) yielders() []yielder {
	var out []yielder
	jobs := map[workload.JobID]int{}
	for _, id := range as.ids {
		d := as.View.Devices.At(id)
		if _, fixed := as.fixed[id]; !fixed || (!as.frozen[id] && !as.asFound[id]) {
			continue
		}
		frees := as.draw(id) - max(as.defied(d), as.rate(d).Rest())
		switch d.Assigned.Kind {
		case workload.Mining, workload.Parked:
			if frees > 0 {
				out = append(out, yielder{devices: []workload.DeviceID{id}, worth: as.earns(d), frees: frees})
			}
		case workload.Training:
			i, known := jobs[d.Assigned.Job]
			if !known {
				i = len(out)
				jobs[d.Assigned.Job] = i
				out = append(out, yielder{job: d.Assigned.Job})
			}
			out[i].devices = append(out[i].devices, id)
			out[i].worth += d.Work.Rate
			out[i].frees += max(frees, 0)
		}
	}
	out = slices.DeleteFunc(out, func(y yielder) bool { return y.frees <= 0 }) // to stop it would free nothing
	slices.SortStableFunc(out, func(x, y yielder) int {
		return cmp.Or(cmp.Compare(min(x.job, 1), min(y.job, 1)), cmp.Compare(x.perWatt(), y.perWatt()), cmp.Compare(x.job, y.job))
	})
	return out
}

// earns is what a device mines, at today's price.
func (b *base) earns(d state.Device) workload.Rate {
	if b.View.Book == nil {
		return 0
	}
	hash, _ := b.rate(d).Hash()
	return b.View.Book.Yields[d.Work.Coin].Now.Gross(hash)
}

// perWatt is what a thousand watts of it earn.
func (y yielder) perWatt() int64 {
	return workload.MulDiv(int64(y.worth), 1000, y.frees, workload.Down)
}
