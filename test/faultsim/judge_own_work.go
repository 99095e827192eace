package faultsim

import (
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// dropSomeBids takes two of the five drawn bids away, and gives one of those kinds of job a low priority. It draws nothing,
// so the rest of the seed stays the same.
func (w *world) dropSomeBids(spec *workload.Spec) {
	if !w.drawsOwnWork || (spec.Value.Bid != bids[0] && spec.Value.Bid != bids[2]) {
		return
	}
	spec.Value = workload.Value{Priority: valueIf(spec.Value.Bid == bids[0], workload.Low, workload.Normal)}
	w.cover["a job without a bid"]++
}

// isOwnWork is the manual's rule for the tenants that seeds draw. An upgraded cluster still requires bids.
func (w *world) isOwnWork(j *state.Job) bool {
	t := w.state.Policy.Tenant(j.Spec.Tenant)
	return j.Spec.Value.Bid == 0 && j.Spec.Tenant == "default" && (t == nil || t.TransferPrice == nil) && !w.features[withUpgrade]
}

// outranksOwnWork is outranks where one of the two jobs is own work.
func (w *world) outranksOwnWork(j, victim *state.Job) bool {
	if !w.isOwnWork(victim) {
		return false
	}
	isLow := func(j *state.Job) bool { return w.isOwnWork(j) && j.Spec.Value.Priority == workload.Low }
	return j.Spec.Replica != nil || (isLow(victim) && !isLow(j))
}

// ownWorkGoals asks for own work before money, as far as no running job stops for it.
func (w *world) ownWorkGoals() (goals []goal) {
	present := false
	for _, j := range w.contenders() {
		present = present || w.isOwnWork(j)
		if j.Phase == workload.Active {
			goals = append(goals, keep(jobName(j.ID), amount(oneDevice).where(func(_ *machine, u use) bool { return u.job == j })))
		}
	}
	if !present {
		return nil
	}
	gpus := amount(oneDevice).where(func(_ *machine, u use) bool { return u.job != nil && w.isOwnWork(u.job) })
	return append(goals, raise("own work", gpus))
}
