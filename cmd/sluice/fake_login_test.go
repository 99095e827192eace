package main

import (
	"context"

	"google.golang.org/grpc/metadata"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// The provider of the fake cluster has a person who types the code at the second question.
func (f *fakeServer) BeginLogin(context.Context, *sluicev1.BeginLoginRequest) (*sluicev1.BeginLoginResponse, error) {
	return &sluicev1.BeginLoginResponse{UserCode: "BDFG-HJKL", VerificationUri: "https://login.example.org/activate", DeviceCode: "d", IntervalMs: 1}, nil
}

func (f *fakeServer) FinishLogin(_ context.Context, req *sluicev1.FinishLoginRequest) (*sluicev1.FinishLoginResponse, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.asked["login "+req.GetDeviceCode()]++
	if f.asked["login "+req.GetDeviceCode()] < 2 {
		return &sluicev1.FinishLoginResponse{Pending: true}, nil
	}
	return &sluicev1.FinishLoginResponse{Token: adminToken, Name: "bob@example.org", ExpiresMs: base, Roles: []string{"operator", "viewer"}}, nil
}

func (f *fakeServer) EndLogin(ctx context.Context, _ *sluicev1.EndLoginRequest) (*sluicev1.EndLoginResponse, error) {
	md, _ := metadata.FromIncomingContext(ctx)
	if len(md.Get("authorization")) == 0 {
		return nil, workload.Errorf(workload.Invalid, "anonymous has not logged in")
	}
	return &sluicev1.EndLoginResponse{Name: "bob@example.org"}, nil
}
