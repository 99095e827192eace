package main

import (
	"context"

	"github.com/sluice-project/sluice/proto/sluicev1"
)

var fakeAlex = &sluicev1.User{Id: "alex", Name: "alex", Source: "invitation", State: "active", Roles: []string{"submitter"}, Tenants: []string{"red"}, Logins: 1}

func (f *fakeServer) ListUsers(context.Context, *sluicev1.ListUsersRequest) (*sluicev1.ListUsersResponse, error) {
	return &sluicev1.ListUsersResponse{Users: []*sluicev1.User{fakeAlex}}, nil
}

func (f *fakeServer) GetUser(context.Context, *sluicev1.GetUserRequest) (*sluicev1.UserDetails, error) {
	return &sluicev1.UserDetails{User: fakeAlex, Secrets: []string{"hf-token"}, OpenJobs: []string{"7"}, DataSets: []string{"red/images"},
		Tokens:        []*sluicev1.Token{{Id: "phone", SignIn: "session", Browser: "Safari on iPhone", State: "good"}},
		DependentWork: []*sluicev1.DependentWork{{Object: "job/7", Needs: "the secret hf-token", Running: true}}}, nil
}

func (f *fakeServer) RemoveUser(ctx context.Context, req *sluicev1.RemoveUserRequest) (*sluicev1.UserRemoval, error) {
	had, err := f.GetUser(ctx, nil)
	m := &sluicev1.UserRemoval{Had: had}
	if req.GetHeir() != "" {
		m.HandedOver = had.GetDataSets()
	}
	if req.GetName() == "guarded" {
		m.Proposal = "12"
	}
	return m, err
}

// IssueToken knows alex, and answers with the id of the token's user.
func (f *fakeServer) IssueToken(_ context.Context, req *sluicev1.IssueTokenRequest) (*sluicev1.IssueTokenResponse, error) {
	switch {
	case req.SamePerson == nil && req.GetAsk():
		return &sluicev1.IssueTokenResponse{Namesakes: []*sluicev1.User{fakeAlex}}, nil
	case req.GetSamePerson() && req.GetUserId() != "":
		return &sluicev1.IssueTokenResponse{Token: "token-of-" + req.GetUserId()}, nil
	case req.GetSamePerson():
		return &sluicev1.IssueTokenResponse{Token: "token-of-alex"}, nil
	}
	return &sluicev1.IssueTokenResponse{Token: "token-of-alex~2"}, nil
}

func (f *fakeServer) RevokeToken(_ context.Context, req *sluicev1.RevokeTokenRequest) (*sluicev1.RevokeTokenResponse, error) {
	m := &sluicev1.RevokeTokenResponse{Tokens: []*sluicev1.Token{{Id: req.GetName(), Kind: "person", Name: "alex"}}}
	if req.GetStolen() {
		m.Tokens = append(m.Tokens, &sluicev1.Token{Id: "join", Kind: "node", Name: "rogue", Admitted: []string{"rogue"}})
	}
	return m, nil
}
