package state

import (
	"reflect"
	"slices"

	"github.com/sluice-project/sluice/workload"
)

// applyChanged replaces a job's spec. A waiting job is queued by the new spec and keeps its waiting
// time. A running job keeps the settings that it started with, and pays its new bid.
func (s *State) applyChanged(c JobChanged) Result {
	j, ok := s.Jobs.Get(c.Job)
	spec := c.SpecFor(j).Default()
	switch {
	case !ok:
		return refuse(workload.Errorf(workload.NotFound, "there is no job %d", c.Job).Hint("sluice job list --all"))
	case j.Phase.Final():
		return refuse(j.endedError())
	case c.Over != j.Changes:
		return refuse(workload.Errorf(workload.Conflict, "job %d was modified concurrently", c.Job).Hint("review it and try again: sluice job show %d", c.Job))
	}
	if err := j.CheckChangeable(); err != nil {
		return refuse(err)
	}
	if ps := spec.Validate(); len(ps) > 0 {
		return refuse(workload.Errorf(workload.Invalid, "%s %s", ps[0].Path, ps[0].Text))
	}
	if err := j.checkReservedTerms(spec); err != nil {
		return refuse(err)
	}
	if err := s.checkBudgetBasis(j, c.BudgetBasis); err != nil {
		return refuse(err)
	}
	a, tried := j.Current()
	live := tried && !a.Phase.Final()
	// A stopping job accepts changes for its next start. Its lease still applies to this attempt.
	runs := live && (a.Phase != workload.Stopping || !s.supportsJobControl() || spec.Limits.Lease != j.Spec.Limits.Lease)
	if runs {
		if path := changedFixedField(j.Spec, spec); path != "" {
			return refuse(workload.FieldErrorf(workload.Conflict, path, "job %d is running, and this field cannot be changed until the job has stopped", c.Job).
				Hint("stop the job with sluice job requeue --hold %d, then update and release it", c.Job))
		}
	} else if err := s.Fits(spec); err != nil {
		return refuse(err)
	}
	if !slices.Equal(spec.After, j.Spec.After) {
		after, err := s.resolveDependencies(spec.After)
		if err != nil {
			return refuse(err)
		}
		if s.dependsOn(after, c.Job, map[workload.JobID]bool{}) {
			return refuse(workload.Errorf(workload.Invalid, "after: job %d would wait for itself", c.Job))
		}
		spec.After = after
	}
	if spec.Group != nil != (j.Spec.Group != nil) || (spec.Group != nil && spec.Group.First != j.Spec.Group.First) {
		return refuse(workload.Errorf(workload.Invalid, "group: job %d cannot join or leave a job array; only group.parallel can be changed", c.Job))
	}
	if spec.NotBefore != j.Spec.NotBefore {
		s.forfeitEarlyWait(&j)
		j.NotBefore = spec.NotBefore
	}
	old := j.Spec
	j, added := s.withSpec(j, spec, c.YAML, c.MaxDocuments)
	if err := s.CheckDocuments(spec.Tenant, added, c.MaxDocuments); err != nil {
		return refuse(err)
	}
	j.Changes, j.Waived = j.Changes+1, c.Waived
	if ChangesCost(old, spec) && s.Has(FeatureRecharges) {
		j.CostChanged = s.Index
	}
	if j.Phase == workload.Queued {
		j.Reason = workload.Why(workload.CodeNew) // The next round gives a new reason.
	}
	s.putJob(j)
	if spec.Tenant != old.Tenant {
		s.discardCopies(j.ID)
	}
	s.followBid(j, s.priceOf(s.Rules(), &j, old))
	if runs && spec.Limits.Time != old.Limits.Time && s.supportsJobControl() { // The time of its --signal depends on the limit.
		s.touchAll(a)
	}
	if j.Phase == workload.Queued || j.Phase == workload.Waiting {
		s.settleChangedDependency(c.Job, old.After)
	}
	if g := spec.Group; g != nil && g.Parallel != old.Group.Parallel {
		s.setGroupLimit(j.Group, g.Parallel)
	}
	s.settleDependents()
	s.countDocuments(spec.Tenant, added, c.MaxDocuments)
	return Result{Job: c.Job}
}

// settleChangedDependency evaluates the dependencies of a job after an update. A queued job has met its old ones, and
// stays in the queue even if the job that it waited for has been requeued since.
func (s *State) settleChangedDependency(id workload.JobID, old []workload.After) {
	j := s.Jobs.Ref(id)
	result := s.checkDependencies(j, groupMemo{})
	wasMet := j.Phase == workload.Queued && slices.Equal(j.Spec.After, old) && s.Has(FeatureMetDependencies)
	if wasMet && result.dependencyStatus != met {
		return
	}
	s.followDependencies(id, result)
	if now := s.Jobs.At(id); now.Phase != workload.Waiting || now.Reason.Code == workload.CodeGroup {
		s.dropWaiting(id)
	}
}

// changedFixedField returns the path of the first changed field that a running job may not change, or "".
func changedFixedField(old, now workload.Spec) string {
	for _, f := range []struct {
		path     string
		old, now any
	}{
		{"tenant", old.Tenant, now.Tenant}, {"gang", old.Gang, now.Gang}, {"run", withoutEnv(old.Run), withoutEnv(now.Run)},
		{"checkpoint", old.Checkpoint, now.Checkpoint}, {"limits.lease", old.Limits.Lease, now.Limits.Lease},
		{"after", old.After, now.After}, {"notBefore", old.NotBefore, now.NotBefore},
	} {
		if !reflect.DeepEqual(f.old, f.now) {
			return f.path
		}
	}
	return ""
}

// withoutEnv returns a run without its environment, which may change for the next start.
func withoutEnv(r workload.Run) workload.Run {
	r.Env = nil
	return r
}

// dependsOn reports whether a list of dependencies leads to a job, directly or indirectly.
func (s *State) dependsOn(after []workload.After, id workload.JobID, seen map[workload.JobID]bool) bool {
	for _, a := range after {
		on, err := s.FindJob(a.Job)
		if err != nil || seen[on] {
			continue
		}
		seen[on] = true
		if on == id || s.dependsOn(s.Jobs.At(on).Spec.After, id, seen) {
			return true
		}
	}
	return false
}

// setGroupLimit changes how many jobs of a group may run at once. Running jobs continue. Queued jobs above
// the limit wait for the group again, the newest first.
func (s *State) setGroupLimit(first workload.JobID, parallel int) {
	g := Group{Parallel: parallel}
	for _, id := range s.JobIDs() {
		j := s.Jobs.At(id)
		if j.Group != first || j.Spec.Group == nil || (j.Phase.Final() && !j.Completing()) {
			continue
		}
		if j.Spec.Group.Parallel != parallel {
			limit := *j.Spec.Group
			limit.Parallel = parallel
			j.Spec.Group = &limit
			s.putJob(j)
		}
		switch {
		case j.Phase == workload.Waiting && j.Reason.Code == workload.CodeGroup:
			g.Behind = append(g.Behind, id)
		case j.Phase == workload.Queued, j.Phase == workload.Active, j.Completing():
			g.Going = append(g.Going, id)
		}
	}
	slices.SortStableFunc(g.Behind, s.compareClaims)
	for i := len(g.Going) - 1; i >= 0 && parallel > 0 && len(g.Going) > parallel; i-- {
		if j := s.Jobs.At(g.Going[i]); j.Phase == workload.Queued {
			s.waitForGroup(&j, &g)
		}
	}
	s.advanceGroup(&g)
	s.putGroup(first, g)
}

// endedError refuses a change of a job that has ended. A new submission would lose the work of one that has not succeeded.
func (j *Job) endedError() *workload.Error {
	err := workload.Errorf(workload.Conflict, "job %d has already %s", j.ID, j.Phase)
	if j.Phase == workload.Succeeded {
		return err.Hint("to run it again, submit it again")
	}
	return err.Hint("continue it with its files and a fresh time limit, and change it then: sluice job requeue %d", j.ID)
}
