package admission

import (
	"fmt"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// A key that sets price or rank counts only within its tenant's terms. A submission beyond them gets a
// warning, so that one script serves under any terms. An update beyond them is refused, because it would
// not do what it asks for. What an operator sets is waived, except for the price.

// These are the keys that a tenant's terms bound. state.Job.Waived stores them.
const (
	KeyTenant      = "tenant"
	keyBid         = "value.bid"
	keyPriority    = "value.priority"
	keyDeadline    = "value.deadline"
	keyProtected   = "limits.protected"
	keyPreemptions = "limits.preemptions"
	keyLease       = "limits.lease"
)

// TermsOf returns the terms of a job's tenant, without those that an operator has waived for the job.
func (g *Gate) TermsOf(j *state.Job) config.Terms {
	t, listed := g.terms[j.Spec.Tenant]
	if !listed {
		t = g.unlisted
	}
	for _, key := range j.Waived {
		switch key {
		case keyPriority:
			t.MaxPriority = workload.High
		case keyDeadline:
			t.Urgency = true
		case keyProtected, keyPreemptions:
			t.MaxProtected = config.Forever
		case keyLease:
			t.MaxLease = config.Forever
		}
	}
	return t
}

// excess is a key of a job that does not count as it is written.
type excess struct {
	key, effect string
	limit       string // It is the key of the Tenant that bounds it.
}

func (e excess) String() string {
	return fmt.Sprintf("%s: %s, by %s of its Tenant", e.key, e.effect, e.limit)
}

// excesses lists the keys of a job that lie beyond its terms.
func (g *Gate) excesses(j *state.Job) (all []excess) {
	spec, t := &j.Spec, g.TermsOf(j)
	if bid := g.policy.Bid(*spec); spec.Value.Bid != 0 && bid != spec.Value.Bid {
		limit := "the price or limits.minBid"
		if bid < spec.Value.Bid {
			limit = "limits.maxBid"
		}
		all = append(all, excess{keyBid, fmt.Sprintf("counts and is paid as %s %s/GPU-h", workload.Decimal(int64(bid), 4), g.policy.Cluster().Currency), limit})
	}
	if p := spec.Value.Priority.AtMost(t.MaxPriority); p != spec.Value.Priority {
		all = append(all, excess{keyPriority, "counts as " + string(p), "limits.maxPriority"})
	}
	if spec.Value.Deadline != 0 && !t.Urgency {
		all = append(all, excess{keyDeadline, "does not let the job pass others as it nears", "limits.urgency"})
	}
	shield := "protects for at most " + workload.FormatSpan(t.MaxProtected) + " after a start"
	if spec.Limits.Protected > t.MaxProtected {
		all = append(all, excess{keyProtected, shield, "limits.maxProtected"})
	}
	if spec.Limits.Preemptions > 0 && t.MaxProtected != config.Forever {
		all = append(all, excess{keyPreemptions, shield, "limits.maxProtected"})
	}
	return all
}

// checkTerms finds the keys that are waived, and warns of the others that lie beyond the terms or refuses them.
func (r *request) checkTerms() error {
	j := state.Job{Spec: r.Spec}
	if r.Job != nil && r.Job.Spec.Tenant == r.Spec.Tenant {
		j.Waived = slices.DeleteFunc(slices.Clone(r.Job.Waived), r.sets)
	}
	j.Waived = append(j.Waived, r.waivers(&j)...)
	r.decision.Waived = j.Waived
	for _, e := range r.excesses(&j) {
		switch {
		case r.isNew():
			r.decision.Warnings = append(r.decision.Warnings, e.String())
		case r.sets(e.key) && e.key != keyDeadline: // A deadline still lets the job wait for cheaper hours.
			return workload.FieldErrorf(workload.Denied, e.key, "exceeds the limits of tenant %s: it %s", r.Spec.Tenant, e.effect).
				Hint("have an admin change %s of the Tenant", e.limit)
		}
	}
	return nil
}

// Waivers lists the keys that a submission by the caller would have waived, so that a quote can count them.
func Waivers(v *state.View, caller Caller, spec workload.Spec) []string {
	r := &request{Change: Change{Spec: spec.Default()}, Gate: NewGate(v, v.Rules()), caller: caller}
	return r.waivers(&state.Job{Spec: r.Spec})
}

// waivers lists the keys that the change sets beyond the tenant's terms, and that an operator may.
func (r *request) waivers(j *state.Job) (keys []string) {
	if !r.operates() || r.Spec.Replica != nil || !r.view.Has(state.FeatureTenantLimits) {
		return nil
	}
	for _, e := range r.excesses(j) {
		if e.key != keyBid && r.sets(e.key) {
			keys = append(keys, e.key)
		}
	}
	if r.sets(keyLease) && j.Spec.Limits.Lease > r.TermsOf(j).MaxLease {
		keys = append(keys, keyLease)
	}
	if r.sets(KeyTenant) && r.checkExists(j) != nil {
		keys = append(keys, KeyTenant)
	}
	return keys
}

// sets reports whether the change gives a key its value.
func (r *request) sets(key string) bool {
	if r.isNew() {
		return true
	}
	old, now := &r.Job.Spec, &r.Spec
	switch key {
	case KeyTenant:
		return old.Tenant != now.Tenant
	case keyBid:
		return old.Value.Bid != now.Value.Bid
	case keyPriority: // An operator may confirm the priority that a job has asked for in vain.
		return old.Value.Priority != now.Value.Priority || (r.NamesPriority && r.operates())
	case keyDeadline:
		return old.Value.Deadline != now.Value.Deadline
	}
	return false // No update changes the others.
}

// checkStaysPriced keeps a job from winning its GPUs with a bid, and then keeping them for nothing.
func (r *request) checkStaysPriced() error {
	if !r.isUpdate() || !r.Job.Runs() || r.view.Unpriced(&r.Job.Spec) || !r.view.Unpriced(&r.Spec) {
		return nil
	}
	return workload.FieldErrorf(workload.Conflict, keyBid, "a running job cannot give up its bid").
		Hint("run sluice job requeue --hold %s first, and release the job after the update", r.Job.ID)
}
