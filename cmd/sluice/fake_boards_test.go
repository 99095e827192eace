package main

import (
	"context"

	"github.com/sluice-project/sluice/proto/sluicev1"
)

func (f *fakeServer) ReplaceBoard(_ context.Context, req *sluicev1.ReplaceBoardRequest) (*sluicev1.ReplaceBoardResponse, error) {
	m := &sluicev1.ReplaceBoardResponse{Device: req.GetDevice(), Mac: "02:00:00:00:00:02", FormerMac: "02:00:00:00:00:01", Owner: "acme",
		Edited: []string{"Tenant/acme"}, Forgotten: []string{"rig/12"}, Notes: []string{"mind the places file"}}
	m.Unchanged = req.GetDevice() == "done/0"
	m.NeedsApproval = req.GetDevice() == "guarded/0"
	if m.NeedsApproval && !req.GetDryRun() {
		m.Proposal = "12"
	}
	return m, nil
}
