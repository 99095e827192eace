package api

import (
	"context"

	"github.com/sluice-project/sluice/scheduler/model/state"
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
	r, err := o.core.WhatIf.Reserve(ctx, o.core.View(), spec)
	if err != nil {
		return nil, placed(file, document, err)
	}
	return r, nil
}
