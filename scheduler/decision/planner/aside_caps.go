package planner

import (
	"cmp"
	"maps"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/power"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// stoppable is work outside the decision that a cap can stop: a miner, or a whole job.
type stoppable struct {
	devices []workload.DeviceID
	job     workload.JobID
	worth   workload.Rate
	frees   int64 // frees is in watts.
}

// yieldToCaps forces the fixed devices to rest if stopping all others cannot keep a cap. Miners go
// before jobs, and the lowest revenue per watt goes first. It reports whether it stopped any.
func (as *excluded) yieldToCaps() (stopped bool) {
	silent := as.silentASICs()
	if len(as.watched)+len(silent) == 0 && !slices.ContainsFunc(slices.Collect(maps.Keys(as.fixed)), as.canYield) {
		return false
	}
	sums := make([]power.Draw, len(as.zones.list)) // The inventory rests in these sums.
	overdrawn := make([]power.Draw, len(as.zones.list))
	for at, f := range as.survey.findings {
		draw := f.draw
		if d := as.refs[at]; as.has(d.ID) {
			draw = as.drawOf(d, as.basisOf(d))
			as.zones.addDraw(overdrawn, f.key.zone, power.Draw{Stoppable: as.overdraw(d)})
		}
		as.zones.addDraw(sums, f.key.zone, draw)
	}
	total := func(z int) int64 {
		return sums[z].Total() + max(overdrawn[z].Total()-overdrawTolerance.Of(as.zones.list[z].capW, workload.Down), 0)
	}
	var order []stoppable
	for z := len(as.zones.list) - 1; z >= 0; z-- { // A parent comes before its children in the list.
		limit := as.zones.list[z].capW - as.zones.margins[z]
		if limit < 0 || total(z) <= limit {
			continue
		}
		if order == nil {
			order = as.stoppables()
		}
		for i := 0; i < len(order) && total(z) > limit; i++ {
			y := order[i]
			if y.job != 0 && total(z) <= as.zones.list[z].capW {
				break // No job stops for the margin.
			}
			if len(y.devices) == 0 || !slices.ContainsFunc(y.devices, func(id workload.DeviceID) bool { return as.zones.below(as.zones.of(as.View.Devices.At(id)), z) }) {
				continue
			}
			for _, id := range y.devices {
				d := as.View.Devices.At(id)
				before := as.draw(id)
				as.zones.addDraw(overdrawn, as.zones.of(d), power.Draw{Stoppable: -as.overdraw(&d)})
				as.forced[id] = as.whyYields(d, z)
				delete(as.fixed, id)
				as.zones.addDraw(sums, as.zones.of(d), power.Draw{Stoppable: as.draw(id) - before})
			}
			order[i].devices, stopped = nil, true
		}
	}
	for id, why := range as.watchedOverCaps(sums) { // The order does not matter for a map.
		as.forced[id], as.watched[id] = why, state.IntentUnwanted
	}
	for id, why := range as.silentOverCaps(silent, sums) { // The order does not matter for a map.
		as.forced[id] = why
		delete(as.fixed, id)
	}
	return stopped
}

// silentASICs lists the machines that do not answer their nodes, without those that are only watched.
func (as *excluded) silentASICs() []*state.Device {
	var silent []*state.Device
	for _, reasons := range []map[workload.DeviceID]workload.Reason{as.forced, as.fixed} {
		for id := range reasons { // The list is sorted below.
			if d := as.View.Devices.Ref(id); d.Defies.Cause == workload.NoAnswer && as.watched[id] == "" {
				silent = append(silent, d)
			}
		}
	}
	slices.SortFunc(silent, func(a, b *state.Device) int { return cmp.Compare(as.position[a.ID], as.position[b.ID]) })
	return silent
}

// silentOverCaps lists as many silent machines as must rest to keep the caps. They may still hear an order. It frees
// no room, so it is the last resort.
func (as *excluded) silentOverCaps(silent []*state.Device, sums []power.Draw) map[workload.DeviceID]workload.Reason {
	over := map[workload.DeviceID]workload.Reason{}
	assumeRest := func(d *state.Device) {
		as.zones.addDraw(sums, as.zones.of(*d), power.Draw{Fixed: -as.deviceDraw(d.ID)})
	}
	var miners []*state.Device
	for _, d := range silent {
		if _, forced := as.forced[d.ID]; forced || d.Assigned.Kind != workload.Mining {
			assumeRest(d)
		} else if d.Settled() {
			miners = append(miners, d)
		}
	}
	for _, d := range miners {
		for z := as.zones.of(*d); z != decide.None; z = as.zones.parent[z] {
			if limit := as.zones.list[z].capW; limit >= 0 && sums[z].Total() > limit {
				assumeRest(d)
				over[d.ID] = as.whyYields(*d, z)
				break
			}
		}
	}
	return over
}

// canYield reports whether an order would stop the work of a fixed device, such as a job on a draining node.
func (as *excluded) canYield(id workload.DeviceID) bool {
	if as.frozen[id] || as.asFound[id] {
		return true
	}
	d := as.View.Devices.Ref(id)
	return d.Assigned.Kind != workload.Parked && d.Settled() && d.Defies.Cause == ""
}

func (as *excluded) whyYields(d state.Device, z int) workload.Reason {
	figures := []workload.Figure{workload.FigZone.Of(as.zones.name(z)), workload.FigMayDraw.Of(as.zones.list[z].capW)}
	if by := as.sites.curtailedBy(&d); by != "" {
		figures = append(figures, workload.FigLoweredBy.Of(by))
	}
	return workload.Why(workload.CodeCap, figures...)
}

// stoppables lists the work of the fixed devices, in the order in which it is stopped.
func (as *excluded) stoppables() []stoppable {
	var out []stoppable
	jobs := map[workload.JobID]int{}
	for _, id := range as.ids {
		d := as.View.Devices.At(id)
		if _, fixed := as.fixed[id]; !fixed || !as.canYield(id) {
			continue
		}
		frees := as.drawOf(&d, as.basisOf(&d)).Stoppable
		switch d.Assigned.Kind {
		case workload.Mining, workload.Parked:
			if frees > 0 {
				out = append(out, stoppable{devices: []workload.DeviceID{id}, worth: as.miningRevenue(d), frees: frees})
			}
		case workload.Training:
			i, known := jobs[d.Assigned.Job]
			if !known {
				i = len(out)
				jobs[d.Assigned.Job] = i
				out = append(out, stoppable{job: d.Assigned.Job})
			}
			out[i].devices = append(out[i].devices, id)
			out[i].worth += d.Work.Rate
			out[i].frees += frees
		}
	}
	out = slices.DeleteFunc(out, func(y stoppable) bool { return y.frees <= 0 })
	slices.SortStableFunc(out, func(x, y stoppable) int {
		return cmp.Or(cmp.Compare(min(x.job, 1), min(y.job, 1)), cmp.Compare(x.perWatt(), y.perWatt()), cmp.Compare(x.job, y.job))
	})
	return out
}

// miningRevenue returns what a device earns by mining at the present price.
func (b *base) miningRevenue(d state.Device) workload.Rate {
	if b.View.Book == nil {
		return 0
	}
	if d.Hosting != nil {
		watts, _ := b.rate(d).Booked()
		return d.Hosting.Energy.Hourly(watts, b.View.Book.Energy[d.Site].Now.For(workload.Mining))
	}
	hash, _ := b.rate(d).Hash()
	return b.View.Book.Yields[d.Work.Coin].Now.Gross(hash)
}

// perWatt returns the revenue per kilowatt freed.
func (y stoppable) perWatt() int64 {
	return workload.MulDiv(int64(y.worth), 1000, y.frees, workload.Down)
}
