package scheduler

import (
	"fmt"
	"strings"
	"testing"

	"google.golang.org/grpc/metadata"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/auth/login"
)

// Each provider with the habits that it has as it comes.
func TestProvidersThatPeopleHave(t *testing.T) {
	t.Parallel()
	p := startProvider(t)
	s, admin := loginServer(t, p)
	op := sluicev1.NewOperatorClient(connectClient(t, s))
	asAdmin := metadata.AppendToOutgoingContext(t.Context(), "authorization", "Bearer "+admin)
	if _, err := op.ApplyPolicy(asAdmin, &sluicev1.ApplyPolicyRequest{Document: "kind: RoleBinding\nname: devs\nrole: submitter\nsubjects: [bob@EXAMPLE.org]\n"}); err != nil {
		t.Fatal(err)
	}
	type claims = map[string]any
	many := []string{"staff"}
	for i := range 900 {
		many = append(many, fmt.Sprint("group-", i))
	}
	entra := claims{"msgraph_host": "graph.microsoft.com"}
	overage := claims{"tid": "t", "preferred_username": "Lea@example.org", "_claim_names": claims{"groups": "src1"},
		"_claim_sources": claims{"src1": claims{"endpoint": p.URL + "/retired"}}}
	for _, c := range []struct {
		name          string
		says, claims  claims
		scopes, graph []string
		set           func(*login.Config)
		want          string
	}{
		{name: "Keycloak and Google", claims: claims{"email": "Bob@Example.org", "email_verified": true}, want: `"name":"bob@example.org"`},
		{name: "Dex", says: claims{"scopes_supported": []string{"openid", "groups"}}, scopes: []string{"groups"}, claims: claims{"email": "o'hara@example.org", "groups": many}, want: "viewer"},
		{name: "Entra ID", says: entra, scopes: []string{"User.Read"}, graph: many, claims: overage, want: `"name":"lea@example.org"`},
		{name: "Entra ID without Graph", says: entra, scopes: []string{"User.Read"}, claims: overage, want: "User.Read"},
		{name: "Authentik", claims: claims{"email": "bob@example.org", "email_verified": false}, want: "--oidc-unverified"},
		{name: "Authentik, trusted", says: claims{"issuer": p.URL + "/"}, claims: claims{"iss": p.URL + "/", "email": "bob@example.org", "email_verified": false},
			set: func(c *login.Config) { c.Unverified = true }, want: "submitter"},
		{name: "a no as text", claims: claims{"email": "bob@example.org", "email_verified": "false"}, want: "is not verified"},
		{name: "a yes as text", claims: claims{"email": "bob@example.org", "email_verified": "true"}, want: "submitter"},
		{name: "a scope that is not listed", scopes: []string{"teams"}, want: "--oidc-scopes"},
		{name: "chosen scopes", scopes: []string{"teams"}, claims: claims{"email": "bob@example.org"}, set: func(c *login.Config) { c.Scopes = []string{"profile email", "teams"} }, want: "submitter"},
	} {
		p.says, p.scopes, p.graph = c.says, c.scopes, c.graph
		p.is(c.claims)
		provider := s.authority.Login()
		provider.Scopes, provider.Unverified = nil, false // Only requests read these; the server's loops read other settings.
		if c.set != nil {
			c.set(&provider.Config)
		}
		provider.Forget()
		b := newBrowser(t, s)
		code, text := b.do("GET", "/login", "none")
		if code == 200 {
			_, text = b.do("GET", "/api/v1/caller", "same-origin")
		}
		if !strings.Contains(strings.ReplaceAll(text, `": "`, `":"`), c.want) {
			t.Errorf("%s: no %s in %d %.600s", c.name, c.want, code, text)
		}
	}
	if r, err := op.RevokeToken(asAdmin, &sluicev1.RevokeTokenRequest{Name: "BOB@example.org"}); err != nil || len(r.GetTokens()) != 4 {
		t.Errorf("revoking by another spelling: %v, %v", r, err)
	}
	token, err := s.IssueToken(t.Context(), "person", "carol", []string{"user"}, 0, "test")
	proof, _ := identity.ParseBearer(token) // err tells
	if roles := s.cluster.View().Bearers[proof.ID].Roles; err != nil || len(roles) != 1 || roles[0] != "submitter" {
		t.Errorf("the older name of a role gives %v, %v", roles, err)
	}
}
