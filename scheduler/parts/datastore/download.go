package datastore

import (
	"context"
	"slices"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/workload"
)

func (s service) LocateDataSet(ctx context.Context, req *sluicev1.LocateDataSetRequest) (_ *sluicev1.DataSetLocation, err error) {
	defer toStatus(&err)
	v, err := part.Newest(ctx, s.cluster)
	if err != nil {
		return nil, err
	}
	tenant := tenantOrOwn(ctx, v, req.GetTenant())
	if err := rights(ctx, v).CheckSubmit(tenant, ""); err != nil {
		return nil, err
	}
	name, pin := workload.SplitInput(req.GetName())
	set := v.Data.Sets[state.SetName{Tenant: tenant, Name: name}.SetKey()]
	version, found := set.Find(pin)
	if !found || (req.GetName() != name && req.GetName() != name+"@"+version.Tree.Version()) {
		return nil, workload.Errorf(workload.NotFound, "tenant %.80s has no data set %.80q", tenant, req.GetName()).Hint("sluice data list")
	}
	tree := version.Tree
	index := slices.IndexFunc(set.Versions, func(other state.SetVersion) bool { return other.Tree == tree })
	return &sluicev1.DataSetLocation{Set: describe(v, set, index), Dir: tree.Dir, Upload: tree.Upload, Manifest: tree.Manifest}, nil
}

// checkRead lets a node read what its orders name, and people the sets that their jobs could read.
func checkRead(ctx context.Context, v *state.View, dir string) error {
	if node := callingNode(ctx); node != "" {
		if !mayRead(v, node, dir) {
			return workload.Errorf(workload.Denied, "no job on this node needs these files")
		}
		return nil
	}
	inDir := func(version state.SetVersion) bool { return version.Tree.Dir == dir }
	for _, set := range v.Data.Sets {
		if slices.ContainsFunc(set.Versions, inDir) && rights(ctx, v).CheckSubmit(set.Tenant, "") == nil {
			return nil
		}
	}
	return workload.Errorf(workload.Denied, "no data set of your tenants has these files").Hint("sluice data list")
}
