package api

import (
	"context"
	"maps"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/identity"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"
)

// UpdateJob works the new spec out and checks it as a submission. Whether the job may still
// take it, applying the command decides.
func (o *operator) UpdateJob(ctx context.Context, req *sluicev1.UpdateJobRequest) (*sluicev1.Job, error) {
	j, err := o.target(ctx, identity.Control, req.GetId())
	if err != nil {
		return nil, err
	}
	id, err := request(ctx, req.GetRequestId(), "update")
	if err != nil {
		return nil, err
	}
	spec, err := updatedSpec(j.Spec, req)
	if err != nil {
		return nil, err
	}
	if ps := spec.Validate(); len(ps) > 0 {
		return nil, workload.Errorf(workload.Invalid, "%s: %s", ps[0].Path, ps[0].Text)
	}
	v := o.core.View()
	if a, tried := j.Current(); !tried || a.Phase.Final() || a.Phase == workload.Stopping {
		if err := o.checkUpdate(ctx, v, j.Spec, spec); err != nil {
			return nil, err
		}
	}
	c := state.JobChanged{Job: j.ID, Over: j.Changes, Spec: spec, YAML: config.RenderJob(spec)}
	if _, _, err := o.commit(ctx, state.Command{Request: id, Changed: &c}); err != nil {
		return nil, err
	}
	return o.after(ctx, j.ID), nil
}

// checkUpdate refuses an update that the caller could not submit. It checks only what changes.
func (o *operator) checkUpdate(ctx context.Context, v *state.View, old, spec workload.Spec) error {
	if spec.Tenant != old.Tenant {
		if err := rights(ctx, v).CheckSubmit(spec.Tenant, spec.Run.User); err != nil {
			return err
		}
		if name := spec.Run.User; name != "" {
			if _, ok := v.Policy.Tenant(spec.Tenant).User(name); !ok {
				return workload.Errorf(workload.Denied, "tenant: %s has no user %q to run the job", spec.Tenant, name)
			}
		}
	}
	if spec.Tenant == old.Tenant && spec.Gang.GPUs == old.Gang.GPUs && spec.Gang.PerNode == old.Gang.PerNode {
		return nil
	}
	if err := v.Fits(spec); err != nil {
		return err
	}
	return o.capacity.checkFits(v, spec)
}

// checkGroup refuses to put a job into the group of somebody else's, which would hold
// theirs up.
func (o *operator) checkGroup(ctx context.Context, v *state.View, g *workload.Group) error {
	if g == nil || g.First == "" {
		return nil
	}
	if first, err := v.FindJob(g.First); err == nil {
		return rights(ctx, v).Check(identity.Control, subject(v.Jobs.At(first)))
	}
	return nil
}

// updatedSpec returns the spec with the request's changes applied.
func updatedSpec(s workload.Spec, req *sluicev1.UpdateJobRequest) (workload.Spec, error) {
	if req.Name != nil {
		s.Name = req.GetName()
	}
	if req.Tenant != nil {
		s.Tenant = workload.TenantName(req.GetTenant())
	}
	if req.Priority != nil {
		s.Value.Priority = workload.Priority(req.GetPriority())
	}
	if req.BidMicroPerHour != nil {
		s.Value.Bid = workload.Rate(req.GetBidMicroPerHour())
	}
	if req.DeadlineMs != nil {
		s.Value.Deadline = workload.Instant(req.GetDeadlineMs())
	}
	if req.NotBeforeMs != nil {
		s.NotBefore = workload.Instant(req.GetNotBeforeMs())
	}
	if req.TimeMs != nil {
		if ms := req.GetTimeMs(); ms < 0 || ms > maxLimit.Milliseconds() {
			return s, workload.Errorf(workload.Invalid, "time_ms: must be between 0 and ten years")
		}
		s.Limits.Time = time.Duration(req.GetTimeMs()) * time.Millisecond
	}
	if g := req.Gpus; g != nil || req.PerNode != nil {
		if s.Run.Env[slurm.VarParts] != "" {
			return s, workload.Errorf(workload.Invalid, "gang: a job of unlike parts keeps its nodes and GPUs, which are shared out between them").Hint("cancel it and submit it again")
		}
		if s.Gang.Elastic != nil {
			return s, workload.Errorf(workload.Invalid, "gang.elastic: the width of an elastic job cannot be changed").Hint("cancel it and submit it again")
		}
		if g != nil {
			s.Gang.GPUs = int(min(max(*g, 0), workload.MaxGang+1))
		}
		if req.PerNode != nil {
			s.Gang.PerNode = int(min(max(req.GetPerNode(), 0), workload.MaxGang+1))
		}
	}
	if req.Parallel != nil {
		if s.Group == nil {
			return s, workload.Errorf(workload.Invalid, "group: job %s is no part of an array", req.GetId())
		}
		limit := *s.Group
		limit.Parallel = int(min(max(req.GetParallel(), -1), workload.MaxGang))
		s.Group = &limit
	}
	if a := req.GetAfter(); a != nil {
		s.After, s.Unmet = nil, a.GetUnmet()
		for _, c := range a.GetConditions() {
			s.After = append(s.After, workload.After{Job: c.GetJob(), On: c.GetOn(), Delay: time.Duration(min(c.GetDelayMs(), 2*workload.MaxDelay.Milliseconds())) * time.Millisecond,
				Whole: c.GetWhole(), Way: int(c.GetWay())})
		}
	}
	if env := req.GetEnv(); len(env) > 0 {
		s.Run.Env = maps.Clone(s.Run.Env)
		if s.Run.Env == nil {
			s.Run.Env = map[string]string{}
		}
		for name, value := range env { // each stands alone: order does not matter
			if value == "" {
				delete(s.Run.Env, name)
			} else {
				s.Run.Env[name] = value
			}
		}
	}
	return s, nil
}

const maxLimit = 10 * 366 * 24 * time.Hour
