package planner

import (
	"maps"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// A job starts by its cards' own figures, and runs by their model's. A stop for price by the model's figures could
// therefore be undone by the next round, so no round ends with one.

// stopsByModel lists the jobs that a round stops for their price without knowing their cards' own figures.
func (b *Board) stopsByModel(r *Round) (victims []workload.JobID) {
	for _, id := range r.preempted() {
		if r.stops[id].cause == state.StopPrice && b.hidesOwnFigures(b.entryOf(id)) {
			victims = append(victims, id)
		}
	}
	return victims
}

// withOwnFigures returns the board on which the cards of some victims count by their own figures. So do those of all
// other jobs that miners could outbid, or the solver would propose them one by one.
func (b *Board) withOwnFigures(victims []workload.JobID) *Board {
	t, prices := b.terms, map[int64]int64{}
	t.marginal = map[workload.JobID]bool{}
	maps.Copy(t.marginal, b.terms.marginal)
	for _, id := range victims {
		t.marginal[id] = true
	}
	for pos, e := range b.offering.entries {
		if e.active && !b.outbidsMiners(b.Problem.Jobs[pos].Current, prices) {
			t.marginal[e.id] = true
		}
	}
	return b.recompose(t)
}

// hidesOwnFigures reports whether a job has a GPU that counts by its model's figures, although its own are different.
func (b *Board) hidesOwnFigures(e *jobEntry) bool {
	if b.terms.marginal[e.id] {
		return false
	}
	for i := range b.inventory.devicesOfJob(e) {
		d, menu := b.inventory.states[i], b.inventory.units[i].menu
		if b.hasOwnFigures(d) && menu.figuresOf(b.rate(*d).Rating) != menu.figures {
			return true
		}
	}
	return false
}

// inMarginalJob reports whether a GPU runs a job that withOwnFigures has chosen.
func (b *base) inMarginalJob(d *state.Device) bool {
	return d.Assigned.Kind == workload.Training && b.terms.marginal[d.Assigned.Job]
}
