package api

import (
	"context"

	"github.com/sluice-project/sluice/scheduler/identity"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// reserve finds the GPUs for a submission that asks for a window; nil for any other.
func (o *operator) reserve(ctx context.Context, file, document string, spec workload.Spec) (*state.Reservation, error) {
	if !spec.Reserve {
		return nil, nil
	}
	if err := o.core.CaughtUp(ctx); err != nil {
		return nil, err
	}
	v := o.core.View()
	if r := rights(ctx, v); !r.Has(identity.Operator) && !r.Has(identity.Admin) {
		return nil, placed(file, document, workload.FieldErrorf(workload.Denied, "reserve", "%s may not reserve GPUs, as that stops the jobs of others", identity.CallerFrom(ctx).Actor()).
			Hint("an operator or admin submits the job for your tenant"))
	}
	r, err := o.core.WhatIf.Reserve(ctx, v, spec)
	if err != nil {
		return nil, placed(file, document, err)
	}
	return r, nil
}
