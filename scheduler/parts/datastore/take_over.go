package datastore

import (
	"context"
	"maps"
	"slices"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
)

func (s service) TakeOverStore(ctx context.Context, _ *sluicev1.TakeOverStoreRequest) (_ *sluicev1.TakeOverStoreResponse, err error) {
	defer toStatus(&err)
	v, err := part.Newest(ctx, s.cluster)
	if err != nil {
		return nil, err
	}
	if !v.Has(state.FeatureStoreTakeOver) {
		return nil, part.NotRaisedError(int(state.FeatureStoreTakeOver), v.Agreed())
	}
	if err := s.commit(ctx, state.DataChanged{TakeOver: true}); err != nil {
		return nil, err
	}
	return &sluicev1.TakeOverStoreResponse{Prefixes: slices.Sorted(maps.Keys(v.Data.Earlier))}, nil
}
