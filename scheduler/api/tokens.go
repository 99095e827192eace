package api

import (
	"context"
	"strings"
	"time"
	"unicode"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/workload"
)

const (
	defaultTokenLife = time.Hour
	maxTokenLife     = 30 * 24 * time.Hour       // of a join token
	maxPersonLife    = 10 * 365 * 24 * time.Hour // longer is a typing error: without a life it never ends
)

func (o *operator) IssueToken(ctx context.Context, req *sluicev1.IssueTokenRequest) (*sluicev1.IssueTokenResponse, error) {
	text, err := o.issueToken(ctx, req)
	if err != nil {
		return nil, err
	}
	m := &sluicev1.IssueTokenResponse{Token: text}
	switch req.GetKind() {
	case "node":
		m.JoinCommand = o.joinCommand(ctx, req, text)
	case "person":
		m.Note = o.unbound(req)
	}
	return m, nil
}

// unbound says so where a person's token has no right yet.
func (o *operator) unbound(req *sluicev1.IssueTokenRequest) string {
	c := identity.Caller{Name: req.GetName(), TokenID: "new", Tenant: workload.TenantName(req.GetTenant())}
	for _, role := range req.GetRoles() {
		c.Roles = append(c.Roles, identity.Role(role))
	}
	if len(identity.RightsOf(c, o.core.View().Rules()).Roles) > 0 {
		return ""
	}
	return "this token has no right until a RoleBinding names " + req.GetName()
}

// joinCommand is what a person types on a node to have it join.
func (o *operator) joinCommand(ctx context.Context, req *sluicev1.IssueTokenRequest, token string) string {
	var servers []string
	for _, s := range o.core.Group(ctx).Servers {
		if s.Address != "" {
			servers = append(servers, s.Address)
		}
	}
	words := []string{"sluice", "agent", "--servers", strings.Join(servers, ",")}
	for _, f := range [...][2]string{{"--node", req.GetName()}, {"--site", req.GetSite()}, {"--hall", req.GetHall()}, {"--rack", req.GetRack()}, {"--join-token", token}} {
		if f[1] != "" {
			words = append(words, f[0], shellWord(f[1]))
		}
	}
	return strings.Join(words, " ")
}

// shellWord quotes what a shell would not take as it stands.
func shellWord(s string) string {
	plain := func(r rune) bool {
		return r == '-' || r == '.' || r == '_' || r == ':' || r == '/' || '0' <= r && r <= '9' || 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z'
	}
	if !strings.ContainsFunc(s, func(r rune) bool { return !plain(r) }) {
		return s
	}
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}

func (o *operator) issueToken(ctx context.Context, req *sluicev1.IssueTokenRequest) (string, error) {
	kind, person := req.GetKind(), req.GetKind() == "person"
	life := time.Duration(req.GetLifeMs()) * time.Millisecond
	switch {
	case kind != "node" && kind != "server" && !person:
		return "", workload.Errorf(workload.Invalid, "kind: %.40q is not one of node, server, person", kind)
	case person && req.GetName() == "":
		return "", workload.Errorf(workload.Invalid, "name: a person's token needs a name")
	case person && len(req.GetRoles()) == 0:
		return "", workload.Errorf(workload.Invalid, "roles: a person's token needs a role").Hint("roles are %v", identity.PeopleRoles())
	case !person && len(req.GetRoles()) > 0:
		return "", workload.Errorf(workload.Invalid, "roles: a %s has no roles", kind)
	case !person && req.GetTenant() != "":
		return "", workload.Errorf(workload.Invalid, "tenant: a %s has no tenant", kind)
	case req.GetTenant() != "" && !o.knowsTenant(req.GetTenant()):
		return "", workload.Errorf(workload.NotFound, "tenant: there is no tenant %.80q", req.GetTenant()).Hint("sluice policy get tenant")
	case person && (req.GetLifeMs() < 0 || req.GetLifeMs() > maxPersonLife.Milliseconds()):
		return "", workload.Errorf(workload.Invalid, "life_ms: must be between 1 and %d (10 years), or left out: the token then ends when it is revoked", maxPersonLife.Milliseconds())
	case !person && (req.GetLifeMs() < 0 || req.GetLifeMs() > maxTokenLife.Milliseconds()):
		return "", workload.Errorf(workload.Invalid, "life_ms: must be between 1 and %d (30 days)", maxTokenLife.Milliseconds())
	case strings.ContainsFunc(req.GetSite()+req.GetHall()+req.GetRack(), unicode.IsControl):
		return "", workload.Errorf(workload.Invalid, "site, hall, rack: contain a control character")
	case life == 0 && !person:
		life = defaultTokenLife
	}
	if kind == "node" && req.GetName() != "" && req.GetSite() != "" && o.core.View().Has(state.FeatureNodePlaces) {
		place := &state.NodePlaced{Node: workload.NodeID(req.GetName()), Site: workload.SiteName(req.GetSite()), Hall: workload.HallName(req.GetHall())}
		if _, _, err := o.commit(ctx, state.Command{Request: part.RequestID(ctx, "", "place"), Placed: place}); err != nil {
			return "", err
		}
	}
	return o.core.IssueToken(ctx, kind, req.GetName(), req.GetRoles(), workload.TenantName(req.GetTenant()), life, identity.CallerFrom(ctx).Actor())
}

// knowsTenant reports whether there is a tenant; the one of jobs that name none always is.
func (o *operator) knowsTenant(name string) bool {
	t := workload.TenantName(name)
	return o.core.View().Policy.Tenant(t) != nil || t == (workload.Spec{}).Default().Tenant
}
