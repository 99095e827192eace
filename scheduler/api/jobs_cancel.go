package api

import (
	"context"
	"slices"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// cancelJobs cancels several jobs by one command of the log, and answers with the first.
func (o *operator) cancelJobs(ctx context.Context, req *sluicev1.CancelJobRequest) (*sluicev1.Job, error) {
	if n := len(req.GetIds()); n > workload.MaxCancelled {
		return nil, workload.Errorf(workload.Invalid, "ids: names %d jobs, but a request takes at most %d", n, workload.MaxCancelled).Hint("cancel them in several requests")
	}
	if err := o.core.CaughtUp(ctx); err != nil {
		return nil, err
	}
	v := o.core.View()
	if !v.Has(state.FeatureJobControl) {
		return nil, workload.Errorf(workload.Invalid, "ids: older servers of this cluster cancel only one job per request").Hint("cancel them one by one, or upgrade them: sluice cluster status")
	}
	texts := req.GetIds()
	if req.GetId() != "" {
		texts = slices.Concat([]string{req.GetId()}, texts)
	}
	var ids []workload.JobID
	for _, text := range texts {
		id, err := workload.ParseJobID(text)
		if err != nil || id.String() != text {
			return nil, workload.Errorf(workload.Invalid, "ids: %.80q is not a job id", text).Hint("sluice job list")
		}
		if _, err := permitted(ctx, v, identity.Control, text); err != nil {
			return nil, err
		}
		ids = append(ids, id)
	}
	id, err := request(ctx, req.GetRequestId(), "cancel")
	if err != nil {
		return nil, err
	}
	caller := identity.CallerFrom(ctx)
	if _, _, err := o.commit(ctx, state.Command{Request: id, Cancel: &state.JobCancelled{Job: ids[0], Others: ids[1:], By: caller.Actor(), From: caller.From}}); err != nil {
		return nil, err
	}
	return o.after(ctx, ids[0]), nil
}
