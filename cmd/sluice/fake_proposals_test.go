package main

import (
	"context"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

func proposed() *sluicev1.Proposal {
	return &sluicev1.Proposal{Id: "812", By: "alice", AtMs: base, ExpiresMs: base + 7*24*3_600_000, Comment: "cold wallet", Digest: "5f0c", MayApprove: true,
		Changes: []*sluicev1.PolicyChange{{Kind: "Wallet", Name: "treasury", What: "changed", Fields: []string{"address bc1old -> bc1new"}}}}
}

// ListProposals of the fake cluster has one change that waits, and one that the policy has
// moved on from.
func (f *fakeServer) ListProposals(_ context.Context, req *sluicev1.ListProposalsRequest) (*sluicev1.ListProposalsResponse, error) {
	stale := &sluicev1.Proposal{Id: "790", By: "bob", AtMs: base, ExpiresMs: base + 1000, Outdated: "Pool/p changed since it was proposed", Changes: []*sluicev1.PolicyChange{{Kind: "Pool", Name: "p", What: "removed"}}}
	switch req.GetId() {
	case "":
		return &sluicev1.ListProposalsResponse{Proposals: []*sluicev1.Proposal{stale, proposed()}}, nil
	case "812":
		p := proposed()
		p.Plan = &sluicev1.PolicyPlan{Changes: p.GetChanges(), Before: money(440_400, 91_000), After: money(440_400, 91_000), Currency: "USD"}
		return &sluicev1.ListProposalsResponse{Proposals: []*sluicev1.Proposal{p}}, nil
	case "790":
		return &sluicev1.ListProposalsResponse{Proposals: []*sluicev1.Proposal{stale}}, nil
	}
	return nil, workload.Errorf(workload.NotFound, "no change %s waits", req.GetId()).Hint("sluice policy proposals")
}

func (f *fakeServer) JudgeProposal(_ context.Context, req *sluicev1.JudgeProposalRequest) (*sluicev1.ApplyPolicyResponse, error) {
	switch {
	case req.GetId() != "812":
		return nil, workload.Errorf(workload.Conflict, "Pool/p changed since it was proposed").Hint("propose it again")
	case req.GetDigest() != "" && req.GetDigest() != "5f0c":
		return nil, workload.Errorf(workload.Conflict, "digest: change 812 has 5f0c")
	case req.GetReject():
		return &sluicev1.ApplyPolicyResponse{Proposal: proposed()}, nil
	}
	return &sluicev1.ApplyPolicyResponse{Revision: 120, Changes: proposed().GetChanges()}, nil
}
