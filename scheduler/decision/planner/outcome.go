package planner

import (
	"maps"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/workload"
)

// Cost is what something takes from the fleet's net per hour.
type Cost struct {
	Rate workload.Rate
	// Known is false if the cost was not computed, or depends on the energy price of the Unpriced sites.
	Known    bool
	Unpriced []workload.SiteName
	// Unclear says that the cost cannot be told from zero: the plans differ by it, but their proven bounds differ in
	// the opposite direction.
	Unclear bool
}

// bookedNet returns the net per hour that the books would record under the plan.
func (r *Round) bookedNet() workload.Rate {
	revenue, energy := r.Money()
	return revenue - energy
}

// reliefPay returns what the open offers pay for the power that the plan leaves undrawn.
func (r *Round) reliefPay() workload.Rate {
	b := r.Board
	watts := make([]int64, len(b.inventory.classes))
	for i := range r.Placed.Uses {
		watts[b.Inventory.Devices[i].Class] += r.watts(i)
	}
	return b.energy.undrawn(watts)
}

// CostOf is what the second plan costs against the first.
func CostOf(without, with *Round) Cost {
	c := Cost{Rate: without.bookedNet() - with.bookedNet(), Unpriced: unpricedSites(without, with)}
	c.Known = len(c.Unpriced) == 0
	plans := without.objective() - with.objective()
	bounds := without.Result.BoundMicroPerHour + without.Board.energy.relieved() - with.Result.BoundMicroPerHour - with.Board.energy.relieved()
	c.Unclear = c.Rate != 0 && ((plans > 0 && bounds < 0) || (plans < 0 && bounds > 0))
	return c
}

// unpricedSites names the sites where one of two plans has no energy price, and the plans differ in their uses or
// in having a price. The cost there is unknown.
func unpricedSites(a, b *Round) []workload.SiteName {
	dark := map[workload.SiteName]bool{}
	for name, s := range b.Board.sites.byName { // Order does not matter for a set.
		if was, seen := a.Board.sites.byName[name]; !s.known || (seen && !was.known) {
			dark[name] = s.known != was.known
		}
	}
	if len(dark) == 0 {
		return nil
	}
	out := map[workload.SiteName]bool{}
	for _, id := range b.Board.ids {
		if site := b.Board.View.Devices.At(id).Site; !out[site] {
			if differ, is := dark[site]; is && (differ || a.PlannedUse(id) != b.PlannedUse(id)) {
				out[site] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(out))
}

// PlannedUse returns a device's use under the plan, without its rank.
func (r *Round) PlannedUse(id workload.DeviceID) workload.Use {
	b := r.Board
	i, inside := b.inventory.place(id)
	if _, fixed := b.excluded.fixed[id]; !inside || fixed {
		if _, forced := b.excluded.forced[id]; forced {
			return workload.Use{Kind: workload.Parked}
		}
		use := b.View.Devices.At(id).Assigned
		use.Rank = 0
		return use
	}
	use := r.Placed.Uses[i]
	if use.Kind == decide.UseJob {
		return workload.Use{Kind: workload.Training, Job: b.offering.jobs[b.offering.offers[use.Index].job]}
	}
	named, _ := b.useOf(i, use)
	return named
}

// NetOf returns what a device nets per hour under the plan.
func (r *Round) NetOf(id workload.DeviceID) workload.Rate {
	revenue, energy := r.moneyOf(id)
	return revenue - energy
}

// Stops reports whether the plan ends a job that runs.
func (r *Round) Stops(id workload.JobID) bool {
	b := r.Board
	pos, on := b.offering.jobAt[id]
	_, ends := b.excluded.ends[id]
	return ends || b.exchanges.yields(id) || on && b.Problem.Jobs[pos].Current != decide.None && len(r.Jobs[pos]) == 0
}

// StoppedJobs lists the running jobs that the plan ends, ascending.
func (r *Round) StoppedJobs() []workload.JobID {
	return slices.DeleteFunc(slices.Clone(r.Board.active), func(id workload.JobID) bool { return !r.Stops(id) })
}
