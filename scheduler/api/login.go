package api

import (
	"context"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/auth/login"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/workload"
)

const (
	// loginWait is how long one answer waits for a person who is at the provider.
	loginWait        = 8 * time.Second
	maxLoginInterval = time.Minute
)

func (o *operator) provider() (*login.Provider, error) {
	if p := o.core.Login(); p != nil {
		return p, nil
	}
	return nil, workload.Errorf(workload.NotFound, "this cluster has no login provider").Hint("use a token; or start the servers with --oidc-issuer")
}

func (o *operator) BeginLogin(ctx context.Context, _ *sluicev1.BeginLoginRequest) (*sluicev1.BeginLoginResponse, error) {
	p, err := o.provider()
	if err != nil {
		return nil, err
	}
	d, err := p.Device(ctx)
	if err != nil {
		return nil, err
	}
	m := &sluicev1.BeginLoginResponse{UserCode: d.UserCode, VerificationUri: d.VerificationURI, VerificationUriComplete: d.VerificationURIComplete, DeviceCode: d.DeviceCode, IntervalMs: d.Interval * 1000}
	if !d.Expiry.IsZero() {
		m.ExpiresMs = d.Expiry.UnixMilli()
	}
	return m, nil
}

func (o *operator) FinishLogin(ctx context.Context, req *sluicev1.FinishLoginRequest) (*sluicev1.FinishLoginResponse, error) {
	p, err := o.provider()
	if err != nil {
		return nil, err
	}
	interval := time.Duration(req.GetIntervalMs()) * time.Millisecond
	if req.GetDeviceCode() == "" || interval < 0 || interval > maxLoginInterval {
		return nil, workload.Errorf(workload.Invalid, "device_code, interval_ms: must be the values that BeginLogin returned")
	}
	who, done, err := p.Await(ctx, req.GetDeviceCode(), interval, max(loginWait, interval+loginWait/2))
	if err != nil || !done {
		return &sluicev1.FinishLoginResponse{Pending: err == nil}, err
	}
	token, expires, err := o.core.IssueLogin(ctx, who)
	if err != nil {
		return nil, err
	}
	m := &sluicev1.FinishLoginResponse{Token: token, Name: who.Name, ExpiresMs: int64(expires)}
	for _, r := range identity.RightsOf(identity.Caller{Name: who.Name, TokenID: "new", Login: true, Groups: who.Groups}, o.core.View().Rules()).Roles {
		m.Roles = append(m.Roles, string(r))
	}
	return m, nil
}

func (o *operator) EndLogin(ctx context.Context, _ *sluicev1.EndLoginRequest) (*sluicev1.EndLoginResponse, error) {
	c := identity.CallerFrom(ctx)
	if !c.Login && !c.Session {
		return nil, workload.Errorf(workload.Invalid, "%s has not logged in", c.Actor()).Hint("ask an admin to revoke the token: sluice token revoke")
	}
	_, _, err := o.commit(ctx, state.Command{Request: part.RequestID(ctx, "", "logout"), Revoke: &state.TokensRevoked{ID: c.TokenID}})
	return &sluicev1.EndLoginResponse{Name: c.Name}, err
}
