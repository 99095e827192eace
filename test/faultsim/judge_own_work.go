package faultsim

import (
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// valueAt returns the value of a job with a drawn bid. In a seed with own work, two of the five bids stand for none, and one
// of those also for a low priority.
func (w *world) valueAt(bid workload.Rate) workload.Value {
	if !w.drawsOwnWork || (bid != bids[0] && bid != bids[2]) {
		return workload.Value{Bid: bid, Currency: "USD"}
	}
	return workload.Value{Priority: valueIf(bid == bids[0], workload.Low, workload.Normal)}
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
