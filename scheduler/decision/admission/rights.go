package admission

import (
	"fmt"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// checkSubmitter refuses to start a job for a tenant or user that the caller could not submit for.
func (r *request) checkSubmitter() error {
	if r.KeepsReplicas { // They keep their owner's user.
		return r.caller.CheckSubmit(r.Spec.Tenant, "")
	}
	restarts := r.Steer != nil && !r.Steer.Hold && (r.Steer.Release || r.Steer.Requeue)
	if r.enters() || (restarts && r.policy.EnforcesLimits()) {
		return r.caller.CheckSubmit(r.Spec.Tenant, r.Spec.Run.User)
	}
	return nil
}

// checkReserve keeps reservations to operators.
func (r *request) checkReserve() error {
	if !r.isNew() || !r.Spec.Reserve || r.operates() {
		return nil
	}
	return workload.FieldErrorf(workload.Denied, "reserve", "%s may not reserve GPUs, as that stops the jobs of others", r.caller.Actor()).
		Hint("ask an operator or admin to submit the job for your tenant")
}

// checkSuspension keeps suspension to operators, as Slurm does: a suspended job keeps its devices past
// its time limit and its budget. A requeue would end a suspension too.
func (r *request) checkSuspension() error {
	if r.Steer == nil || r.operates() {
		return nil
	}
	if r.Steer.Suspend || r.Steer.Resume {
		return workload.Errorf(workload.Denied, "%s may not suspend or resume job %s: this requires the role operator", r.caller.Actor(), r.Job.ID).
			Hint("use sluice job requeue --hold %s to checkpoint and hold the job; a held job costs nothing", r.Job.ID)
	}
	a, _ := r.Job.Current()
	if r.Steer.Requeue && r.Job.Runs() && a.Suspended != 0 && r.policy.EnforcesLimits() {
		return workload.Errorf(workload.Denied, "an operator has suspended job %s, so %s may not requeue it", r.Job.ID, r.caller.Actor()).
			Hint("ask an operator to resume it, or cancel it")
	}
	return nil
}

// checkHold gives a command the caller's rank, and refuses to lift the hold of a higher one.
func (r *request) checkHold() error {
	if r.Steer == nil {
		return nil
	}
	c := *r.Steer
	switch {
	case r.policy.EnforcesLimits():
		c.Rank = r.caller.Rank(r.Spec.Tenant)
		c.ForOwner = c.Hold && (c.ForOwner || (r.caller.Owns(r.Job) && r.Job.HoldRank == state.RankOwner))
	case r.Job.HoldRank > state.RankOwner: // The limits were switched off after the hold.
		c.Rank, c.ForOwner = state.RankOperator, c.Hold
	default:
		c.ForOwner = false
	}
	r.decision.Steer = c
	if err := r.Job.CheckHold(c); err != nil {
		return err
	}
	return nil
}

// checkDependencies lets a job wait only for jobs that the caller may see.
func (r *request) checkDependencies() error {
	if r.Steer != nil { // The jobs that it has waited for may be forgotten.
		return nil
	}
	r.decision.After = slices.Clone(r.Spec.After)
	kept := map[workload.After]bool{}
	if r.isUpdate() {
		for _, after := range r.Job.Spec.After {
			kept[after] = true
		}
	}
	found := map[string]workload.JobID{} // Each name costs a pass over all jobs.
	for i, after := range r.Spec.After {
		if kept[after] {
			continue
		}
		if found[after.Job] == 0 {
			other, err := r.caller.Find(after.Job)
			if err != nil {
				return atField(fmt.Sprintf("after[%d].job", i), err)
			}
			found[after.Job] = other.ID
		}
		if r.caller.Confined() { // Another tenant may have a newer job of that name.
			r.decision.After[i].Job = found[after.Job].String()
		}
	}
	return nil
}

// checkGroup refuses to put a job into somebody else's group, whose jobs it would hold up. A number
// that no job has yet may come to be such a group.
func (r *request) checkGroup() error {
	g := r.Spec.Group
	if !r.isNew() || g == nil || g.First == "" {
		return nil
	}
	id, err := workload.ParseJobID(g.First)
	if first, known := r.view.Jobs.Get(id); err == nil && known {
		return r.caller.CheckControl(first)
	}
	if id >= r.view.NextJob && !r.operates() {
		return workload.Errorf(workload.NotFound, "there is no job %s", g.First).Hint("sluice job list --all")
	}
	return nil
}

// atField gives an error the path of the key that caused it.
func atField(path string, err error) error {
	return workload.FieldErrorf(workload.KindOf(err), path, "%s", err).Hint("%s", workload.NextOf(err))
}
