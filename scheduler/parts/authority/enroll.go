package authority

import (
	"cmp"
	"context"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// Enroll trades a join token for a certificate; an agent that already has one
// shows it instead of a token and gets a newer one under the same name.
func (a Enroller) Enroll(ctx context.Context, r *sluicev1.EnrollRequest) (*sluicev1.EnrollResponse, error) {
	out, err := a.s.enroll(ctx, r)
	return out, wire.ToStatus(err)
}

func (s *Service) enroll(ctx context.Context, r *sluicev1.EnrollRequest) (*sluicev1.EnrollResponse, error) {
	if !s.keys.ca.HoldsKey() {
		return s.forwardEnroll(ctx, r)
	}
	if err := s.group.CheckClock(ctx); err != nil {
		return nil, err
	}
	role, now := identity.Agent, time.Now() // The time is read before the check for revocation.
	caller := identity.CallerFrom(ctx)
	switch {
	case len(r.Expired) > 0 && identity.MaySpeakFor(caller, identity.Agent, r.Name) != nil:
		id, issued, err := s.keys.trust.VerifyExpired(r.Expired, r.Proof, r.Csr)
		if err != nil {
			return nil, err
		}
		if id.Name != r.Name {
			return nil, workload.Errorf(workload.Denied, "%s may not act on behalf of %.80q", id, r.Name)
		}
		if id.Role == identity.Server && s.group.CatchUp(ctx) != nil {
			return s.extend(r, id, issued, now)
		}
		if err := s.authorizeRenewal(ctx, id, issued); err != nil {
			return nil, err
		}
		role = id.Role
	case r.Token != "":
		var err error
		if role, err = s.consumeToken(ctx, r); err != nil {
			return nil, err
		}
		// Certificate times have a resolution of seconds, and this one must not seem older than the node's
		// revocation.
		if shut := s.group.View().RevokedUntil(workload.NodeID(r.Name)); shut != 0 {
			now = later(now, shut.Add(time.Second).Time())
		}
		if removed, was := s.group.View().RemovedServers[r.Name]; was {
			now = later(now, removed.Add(time.Second).Time())
		}
	default:
		if caller.TokenID == "" && caller.Has(identity.Server) {
			role = identity.Server
		}
		if err := identity.MaySpeakFor(caller, role, r.Name); err != nil {
			return nil, err
		}
		if role == identity.Server {
			if err := s.checkMember(ctx, r.Name); err != nil {
				return nil, err
			}
		}
	}
	return s.grant(r, role, now)
}

// consumeToken uses up a join token and returns its role.
func (s *Service) consumeToken(ctx context.Context, r *sluicev1.EnrollRequest) (identity.Role, error) {
	token, err := identity.ParseJoinToken(r.Token)
	if err != nil {
		return "", err
	}
	if !workload.ValidName(r.Name) {
		return "", workload.Errorf(workload.Invalid, "%q is not a node name: use 1 to 63 lower-case letters, digits or hyphens", r.Name)
	}
	key, err := identity.KeyOf(r.Csr)
	if err != nil {
		return "", err // A bad request must not use up the token.
	}
	release, err := s.limitUnknownToken(ctx, token)
	if err != nil {
		return "", err
	}
	defer release()
	proof := token.Proof()
	spend := state.Command{Actor: "node/" + r.Name, Consume: &state.TokenConsumed{ID: proof.ID, Hash: proof.Hash, Name: r.Name, Key: key}}
	index, result, err := s.group.Propose(ctx, spend)
	if err == nil {
		err = s.group.WaitApplied(ctx, index)
	}
	return identity.Role(result.Role), err
}

// limitUnknownToken rate-limits join tokens that this server does not know, whether new or
// invented. A token that another server forwarded was counted there.
func (s *Service) limitUnknownToken(ctx context.Context, token identity.JoinToken) (release func(), err error) {
	if s.group.View().Tokens.Has(token.Proof().ID) || identity.CallerFrom(ctx).Has(identity.Server) {
		return func() {}, nil
	}
	return s.guard.Limits.Take("join "+identity.CallerAddress(ctx), identity.UnknownTokens, time.Now())
}

// maxHosts is how many names and addresses a server may have.
const maxHosts = 128

func checkHostCount(hosts []string) error {
	if len(hosts) > maxHosts {
		return workload.Errorf(workload.Invalid, "too many names and addresses for a server: the limit is %d, got %d", maxHosts, len(hosts))
	}
	return nil
}

// grant signs the requests of an authenticated machine.
func (s *Service) grant(r *sluicev1.EnrollRequest, role identity.Role, now time.Time) (*sluicev1.EnrollResponse, error) {
	authorities := s.keys.trust.Authorities()
	out := &sluicev1.EnrollResponse{Ca: authorities[0].Raw, Cluster: s.Cluster}
	for _, beside := range authorities[1:] {
		out.Authorities = append(out.Authorities, beside.Raw)
	}
	var err error
	if role != identity.Server {
		out.Certificate, err = s.keys.ca.Issue(r.Csr, role, r.Name, nil, now)
		return out, err
	}
	if err := checkHostCount(r.Hosts); err != nil {
		return nil, err
	}
	if len(r.PlanCsr) > 0 {
		if out.PlanCertificate, err = s.keys.ca.Issue(r.PlanCsr, identity.PlanSigner, "", nil, now); err != nil {
			return nil, err
		}
	}
	if len(r.Csr) > 0 || len(r.PlanCsr) == 0 {
		if out.Certificate, err = s.keys.ca.Issue(r.Csr, role, r.Name, r.Hosts, now); err != nil {
			return nil, err
		}
	}
	switch {
	case r.Token == "":
	case len(s.group.View().Authority.Keepers) == 0:
		out.CaKey, err = s.keys.ca.KeyPEM()
	default:
		out.CaKey, err = s.keys.ca.DerivedPEM()
	}
	return out, err
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// authorizeRenewal checks that a machine may trade its old certificate for a new one.
// It catches up with the log first, because the machine may have been revoked meanwhile.
func (s *Service) authorizeRenewal(ctx context.Context, id identity.Identity, issued time.Time) error {
	if id.Role == identity.Server {
		if err := s.checkMember(ctx, id.Name); err != nil {
			return err
		}
		return s.checkServerRevocation(id, issued)
	}
	if err := s.group.CatchUp(ctx); err != nil {
		return workload.Errorf(workload.Unavailable, "this server cannot check whether the access of %s was revoked: %w", id, err)
	}
	switch {
	case (tokenStore{s.group}).Revoked(id, issued):
		return workload.Errorf(workload.Denied, "the access of %s to the cluster was revoked", id).
			Hint("ask an admin for a new join token: sluice token node %s", id.Name)
	case !s.group.View().Nodes.Has(workload.NodeID(id.Name)):
		return workload.Errorf(workload.Denied, "node %s was removed from the cluster", id.Name).
			Hint("ask an admin for a new join token: sluice token node %s", id.Name)
	}
	return nil
}

func (s *Service) checkServerRevocation(id identity.Identity, issued time.Time) error {
	if (tokenStore{s.group}).Revoked(id, issued) {
		return workload.Errorf(workload.Denied, "the certificate is that of a removed server %s", id.Name).Hint("ask an admin for a new join token")
	}
	return nil
}

// extend answers a server while no leader can confirm its membership, because an election may need that server's vote.
func (s *Service) extend(r *sluicev1.EnrollRequest, id identity.Identity, issued, now time.Time) (*sluicev1.EnrollResponse, error) {
	if !s.isMember(id.Name) {
		return nil, workload.Errorf(workload.Unavailable, "server %s has no leader, and does not know %s as a member", s.Self, id.Name)
	}
	if err := cmp.Or(s.checkServerRevocation(id, issued), checkHostCount(r.Hosts)); err != nil {
		return nil, err
	}
	certificate, err := s.keys.ca.Extend(r.Csr, id.Name, r.Hosts, issued, now)
	return &sluicev1.EnrollResponse{Certificate: certificate}, err
}
