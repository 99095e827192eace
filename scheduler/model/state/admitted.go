package state

import (
	"reflect"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// Package admission judges a change on a view, which may be stale when the command applies. The checks
// here keep concurrent commands from passing a limit together that each of them met alone.

// CheckWaiting refuses more jobs of a tenant that has too many waiting. A limit of 0 stands for none.
func (s *State) CheckWaiting(tenant workload.TenantName, more, limit int) *workload.Error {
	if limit == 0 || s.Jobs.Len()-len(s.Finished)+more <= limit {
		return nil
	}
	waiting := 0
	for _, j := range s.Jobs.Refs() { // The loop counts, so order does not matter.
		if j.Spec.Tenant == tenant && j.Waits() {
			waiting++
		}
	}
	if waiting+more <= limit {
		return nil
	}
	return workload.Errorf(workload.Exhausted, "tenant %s has %d waiting jobs, and %d more would exceed its limit of %d", tenant, waiting, more, limit).
		Hint("submit them when others have started, or have an admin raise limits.waitingJobs of the Tenant")
}

// Waits reports whether the job has neither ended nor got devices.
func (j *Job) Waits() bool { return !j.Phase.Final() && j.Phase != workload.Active }

// ChangesCost reports whether two specs of a job differ in who pays for it, or in how much.
func ChangesCost(old, now workload.Spec) bool {
	return old.Tenant != now.Tenant || old.Value.Bid != now.Value.Bid || old.Limits.Time != now.Limits.Time || !reflect.DeepEqual(old.Gang, now.Gang)
}

// checkBudgetBasis refuses the change of a running job if its tenant has committed more money since the
// budget was checked, by a start or by another change.
func (s *State) checkBudgetBasis(j Job, basis uint64) *workload.Error {
	if basis == 0 || !j.Runs() {
		return nil
	}
	for _, other := range s.Jobs.Refs() { // Any such job gives the same answer, so order does not matter.
		if other.Phase != workload.Active || other.Spec.Tenant != j.Spec.Tenant {
			continue
		}
		if a, _ := other.Current(); other.CostChanged > basis || uint64(a.Epoch) > basis {
			return workload.Errorf(workload.Conflict, "the budget of tenant %s changed while job %d was checked against it", j.Spec.Tenant, j.ID).Hint("try again")
		}
	}
	return nil
}

// forfeitEarlyWait keeps the time before a job's former notBefore from counting as time waited.
func (s *State) forfeitEarlyWait(j *Job) {
	if begin := j.Spec.NotBefore; begin != 0 && s.Rules().DefaultLimitsApply() {
		j.Queued = max(j.Queued, j.Submitted, s.At-max(s.Wall-begin, 0))
	}
}

// noteDeletedTenants keeps DeletedTenants up to date after a change of the policy.
func (s *State) noteDeletedTenants(former *config.Set) {
	deleted := map[workload.TenantName]workload.JobID{} // Views share the old map.
	for d := range former.OfKind(config.KindTenant) {
		deleted[workload.TenantName(d.Name)] = s.NextJob
	}
	for name, next := range s.DeletedTenants { // Order does not matter in a copy.
		deleted[name] = next
	}
	for d := range s.Policy.OfKind(config.KindTenant) {
		delete(deleted, workload.TenantName(d.Name))
	}
	s.DeletedTenants = nil
	if len(deleted) > 0 {
		s.DeletedTenants = deleted
	}
}
