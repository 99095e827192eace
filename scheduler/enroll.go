package scheduler

import (
	"context"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/api"
	"github.com/sluice-project/sluice/scheduler/identity"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// Enroll trades a join token for a certificate; an agent that already has one
// shows it instead of a token and gets a newer one under the same name.
func (a *agents) Enroll(ctx context.Context, r *sluicev1.EnrollRequest) (*sluicev1.EnrollResponse, error) {
	out, err := a.s.enroll(ctx, r)
	return out, wire.ToStatus(err)
}

func (s *Server) enroll(ctx context.Context, r *sluicev1.EnrollRequest) (*sluicev1.EnrollResponse, error) {
	if !s.ca.Holds() {
		return s.enrollElsewhere(ctx, r)
	}
	role, now := identity.Agent, time.Now() // before it is asked whether the node was shut out
	caller := identity.CallerFrom(ctx)
	switch {
	case len(r.Expired) > 0 && identity.MaySpeakFor(caller, identity.Agent, r.Name) != nil:
		var err error
		if role, err = s.comesBack(ctx, r); err != nil {
			return nil, err
		}
	case r.Token != "":
		var err error
		if role, err = s.spend(ctx, r); err != nil {
			return nil, err
		}
		// Certificates have seconds: this one must not look as if it were from before the
		// node was shut out.
		if shut := s.machine.View().ShutOut(workload.NodeID(r.Name)); shut != 0 {
			now = later(now, shut.Add(time.Second).Time())
		}
	default:
		if caller.TokenID == "" && caller.Has(identity.Server) {
			role = identity.Server
		}
		if err := identity.MaySpeakFor(caller, role, r.Name); err != nil {
			return nil, err
		}
		if role == identity.Server {
			if err := s.ofGroup(ctx, r.Name); err != nil {
				return nil, err
			}
		}
	}
	return s.grant(r, role, now)
}

// spend uses a join token up.
func (s *Server) spend(ctx context.Context, r *sluicev1.EnrollRequest) (identity.Role, error) {
	token, err := identity.ParseJoinToken(r.Token)
	if err != nil {
		return "", err
	}
	if !workload.ValidName(r.Name) {
		return "", workload.Errorf(workload.Invalid, "%q is not a node name: use 1 to 63 of a-z, 0-9 and -", r.Name)
	}
	key, err := identity.KeyOf(r.Csr)
	if err != nil {
		return "", err // before the token is spent
	}
	release, err := s.maySpend(ctx, token)
	if err != nil {
		return "", err
	}
	defer release()
	proof := token.Proof()
	spend := state.Command{Actor: "node/" + r.Name, Consume: &state.TokenConsumed{ID: proof.ID, Hash: proof.Hash, Name: r.Name, Key: key}}
	index, result, err := s.Propose(ctx, spend)
	if err == nil {
		err = s.replica.WaitApplied(ctx, index)
	}
	return identity.Role(result.Role), err
}

// maySpend counts join tokens that are newer than what this server knows, or made up. Those
// that another server passed on were counted there.
func (s *Server) maySpend(ctx context.Context, token identity.JoinToken) (release func(), err error) {
	if s.machine.View().Tokens.Has(token.Proof().ID) || identity.CallerFrom(ctx).Has(identity.Server) {
		return func() {}, nil
	}
	return s.guard.Limits.Take("join "+identity.CallerAddress(ctx), identity.UnknownTokens, time.Now())
}

// hostsMax is how many names and addresses a server may have.
const hostsMax = 32

// grant signs what a machine asks for that has shown who it is.
func (s *Server) grant(r *sluicev1.EnrollRequest, role identity.Role, now time.Time) (*sluicev1.EnrollResponse, error) {
	authorities := s.trust.Authorities()
	out := &sluicev1.EnrollResponse{Ca: authorities[0].Raw, Cluster: s.trust.Cluster}
	for _, beside := range authorities[1:] {
		out.Authorities = append(out.Authorities, beside.Raw)
	}
	var err error
	if role != identity.Server {
		out.Certificate, err = s.ca.Issue(r.Csr, role, r.Name, nil, now)
		return out, err
	}
	if len(r.Hosts) > hostsMax {
		return nil, workload.Errorf(workload.Invalid, "a server has at most %d names and addresses, not %d", hostsMax, len(r.Hosts))
	}
	if len(r.PlanCsr) > 0 {
		if out.PlanCertificate, err = s.ca.Issue(r.PlanCsr, identity.PlanSigner, "", nil, now); err != nil {
			return nil, err
		}
	}
	if len(r.Csr) > 0 || len(r.PlanCsr) == 0 {
		if out.Certificate, err = s.ca.Issue(r.Csr, role, r.Name, r.Hosts, now); err != nil {
			return nil, err
		}
	}
	switch {
	case r.Token == "":
	case len(s.machine.View().Authority.Keepers) == 0:
		out.CaKey, err = s.ca.KeyPEM()
	default:
		out.CaKey, err = s.ca.DerivedPEM()
	}
	return out, err
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// IssueToken makes a join token or a person's token, good in all tenants. The log keeps a
// digest.
func (s *Server) IssueToken(ctx context.Context, kind, name string, roles []string, life time.Duration, by string) (string, error) {
	return s.issueToken(ctx, kind, name, roles, "", life, by)
}

func (s *Server) issueToken(ctx context.Context, kind, name string, roles []string, tenant workload.TenantName, life time.Duration, by string) (string, error) {
	now := Wall()
	switch kind {
	case "person":
		var rs []identity.Role
		for _, r := range roles {
			rs = append(rs, identity.Role(r))
		}
		token, rec, err := identity.NewBearer(name, rs, int64(now))
		if err != nil {
			return "", err
		}
		issued := state.Command{Actor: by, Via: api.Via(ctx), Bearer: &state.BearerIssued{ID: rec.ID, Hash: rec.HashSHA256, Name: name, Roles: roles, Created: now, Tenant: tenant, By: by}}
		if life > 0 {
			issued.Bearer.Expires = now.Add(life)
		}
		if s.machine.View().AtVersion4() {
			issued.Bearer.By = "" // not every server can read it yet
		}
		return s.token(ctx, issued, token)
	case "node", "server":
		role := identity.Agent
		if kind == "server" {
			role = identity.Server
		}
		if life <= 0 {
			life = time.Hour
		}
		token, rec, err := identity.NewJoinToken(s.trust, role, name, by, int64(now), int64(now.Add(life)))
		if err != nil {
			return "", err
		}
		issued := state.Command{Actor: by, Via: api.Via(ctx), Token: &state.TokenIssued{ID: rec.ID, Hash: rec.Hash, Role: string(role), Name: name, Expires: workload.Instant(rec.Expires), By: by}}
		if s.machine.View().AtVersion4() {
			issued.Token.By = ""
		}
		return s.token(ctx, issued, token.Text())
	}
	return "", workload.Errorf(workload.Invalid, "kind %q is not one of node, server, person", kind)
}

// token gives out a token's text once this server knows it too.
func (s *Server) token(ctx context.Context, issued state.Command, text string) (string, error) {
	index, _, err := s.Propose(ctx, issued)
	if err == nil {
		err = s.replica.WaitApplied(ctx, index)
	}
	if err != nil {
		return "", err
	}
	return text, nil
}
