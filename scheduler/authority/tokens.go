package authority

import (
	"context"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/identity"
	"github.com/sluice-project/sluice/scheduler/part"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// IssueToken makes a join token ("node", "server") or a person's token ("person"), which may be
// good in one tenant alone. The log keeps a digest.
func (s *Service) IssueToken(ctx context.Context, kind, name string, roles []string, tenant workload.TenantName, life time.Duration, by string) (string, error) {
	now := part.Wall()
	switch kind {
	case "person":
		var rs []identity.Role
		roles = slices.Clone(roles)
		for i, r := range roles {
			rs = append(rs, identity.RoleNamed(r))
			roles[i] = string(rs[i])
		}
		token, rec, err := identity.NewBearer(name, rs, int64(now))
		if err != nil {
			return "", err
		}
		issued := state.Command{Actor: by, Via: part.Via(ctx), Bearer: &state.BearerIssued{ID: rec.ID, Hash: rec.HashSHA256, Name: name, Roles: roles, Created: now, Tenant: tenant, By: by}}
		if life > 0 {
			issued.Bearer.Expires = now.Add(life)
		}
		if s.group.View().AtVersion4() {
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
		token, rec, err := identity.NewJoinToken(s.keys.trust, role, name, by, int64(now), int64(now.Add(life)))
		if err != nil {
			return "", err
		}
		issued := state.Command{Actor: by, Via: part.Via(ctx), Token: &state.TokenIssued{ID: rec.ID, Hash: rec.Hash, Role: string(role), Name: name, Expires: workload.Instant(rec.Expires), By: by}}
		if s.group.View().AtVersion4() {
			issued.Token.By = ""
		}
		return s.token(ctx, issued, token.Text())
	}
	return "", workload.Errorf(workload.Invalid, "kind %q is not one of node, server, person", kind)
}

// token gives out a token's text once this server knows it too.
func (s *Service) token(ctx context.Context, issued state.Command, text string) (string, error) {
	index, _, err := s.group.Propose(ctx, issued)
	if err == nil {
		err = s.group.WaitApplied(ctx, index)
	}
	if err != nil {
		return "", err
	}
	return text, nil
}

// tokenStore looks people's tokens up in the state.
type tokenStore struct{ group Group }

// Waiting is why a token may not be known here yet.
func (t tokenStore) Waiting() error {
	if t.group.View().Index == 0 {
		return workload.Errorf(workload.Unavailable, "this server has no state yet: it is not in the group, or was not sent anything").
			Hint("ask another server")
	}
	if !t.group.Started() {
		return workload.Errorf(workload.Unavailable, "this server has just started and does not know the newest state yet").
			Hint("try again, or another server; while no server leads: docs/rescue.md")
	}
	return nil
}

// Bearer returns the record of a token's id.
func (t tokenStore) Bearer(id string) (identity.BearerRecord, bool) {
	b, ok := t.group.View().Bearers[id]
	rec := identity.BearerRecord{ID: b.ID, HashSHA256: b.Hash, Name: b.Name, CreatedAt: int64(b.Created), ExpiresAt: int64(b.Expires), Tenant: b.Tenant, Login: b.Login, Groups: b.Groups}
	for _, r := range b.Roles {
		rec.Roles = append(rec.Roles, identity.Role(r))
	}
	return rec, ok
}

// Policy is the one in force, with its bindings of people to roles.
func (t tokenStore) Policy() *config.Set { return t.group.View().Rules() }

// Revoked reports whether a machine's certificate is from before it was shut out.
func (t tokenStore) Revoked(id identity.Identity, issued time.Time) bool {
	if id.Role != identity.Agent {
		return false
	}
	shut := t.group.View().ShutOut(workload.NodeID(id.Name))
	return shut != 0 && workload.InstantOf(issued) <= shut
}

var _ identity.Revoker = tokenStore{}
