package planner

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// A process that is not Sluice's ends the mining on its GPU, and keeps new work away. It neither ends nor protects
// a job there. Such a GPU therefore stays in the decision while the job runs, and caps and bids act on it as on any
// other. Whatever the decision gives it next, it parks. From the next round on, it stands aside.

// worksBesideForeign reports whether a GPU has both work of Sluice's and a foreign process.
func worksBesideForeign(d state.Device) bool {
	works := d.Assigned.Kind == workload.Training || d.Assigned.Kind == workload.Mining
	return d.Foreign != "" && d.Kind == workload.GPU && works
}

// parkForeign takes from a plan the new work that it gives to GPUs with a foreign process. The jobs there still stop.
func (b *Board) parkForeign(p *state.Plan) {
	for i, m := range p.Moves {
		if d := b.View.Devices.At(m.Device); worksBesideForeign(d) && m.Use.Kind != workload.Parked && m.Use != d.Assigned {
			p.Moves[i].Use, p.Moves[i].Reason = workload.Use{Kind: workload.Parked}, d.WhyForeign()
			p.Moves[i].Work = state.Work{Watts: b.rate(d).Rest()}
		}
	}
	for _, start := range p.Starts {
		if b.needsForeignGPU(start) {
			p.Stops = slices.DeleteFunc(p.Stops, func(stop state.Stop) bool { return b.stopsInVain(stop, start, p.Starts) })
		}
	}
	p.Starts = slices.DeleteFunc(p.Starts, b.needsForeignGPU)
}

func (b *Board) needsForeignGPU(start state.Start) bool {
	return slices.ContainsFunc(start.Devices, func(s state.Seat) bool {
		d := b.View.Devices.Ref(s.Device)
		return d.Foreign != "" && !(b.View.UsedByGuest(d) && b.View.Jobs.Ref(start.Job).Spec.Lending() != nil)
	})
}

// stopsInVain reports whether a job without a foreign process stops only for a start that is dropped. Nothing else
// in the plan then counts on its devices, memory or power.
func (b *Board) stopsInVain(stop state.Stop, dropped state.Start, starts []state.Start) bool {
	sharesGroup := func(other state.Start) bool { return other.Group == stop.Group && other.Job != dropped.Job }
	if stop.Cause != state.StopRank || slices.ContainsFunc(starts, sharesGroup) {
		return false
	}
	attempt, _ := b.View.Jobs.At(stop.Job).Current()
	for _, id := range attempt.Devices {
		isSeat := slices.ContainsFunc(dropped.Devices, func(s state.Seat) bool { return s.Device == id })
		if !isSeat || b.View.Devices.Ref(id).Foreign != "" {
			return false
		}
	}
	return true
}

// leftToForeign reports whether the round would offer an ending job's GPU, though a foreign process keeps it. A start
// that counted on it would be dropped, and its victims stopped in vain.
func (as *excluded) leftToForeign(id workload.DeviceID) bool {
	_, forced := as.forced[id]
	_, fixed := as.fixed[id]
	d := as.View.Devices.At(id)
	return !forced && !fixed && worksBesideForeign(d) && !as.View.UsedByGuest(&d)
}
