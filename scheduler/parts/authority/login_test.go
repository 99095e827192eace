package authority

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/auth/login"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// newLoginCluster lets ann and the group staff sign on by their addresses.
func newLoginCluster(t *testing.T, nameClaim string) *loneLog {
	g := newLoneLog(t, &login.Provider{Name: nameClaim, Life: time.Hour})
	docs, err := config.Parse("p.yaml", []byte(`{kind: RoleBinding, name: all, role: viewer, subjects: [ann@example.org, robot, "group:staff"]}`))
	expect.NoError(t, err)
	expect.NoError(t, g.state.Apply(2, state.Command{Policy: &state.PolicyChanged{Revision: 1, Documents: config.NewSet(docs...)}}).Err())
	return g
}

func (g *loneLog) bearerOf(t *testing.T, token string) state.BearerIssued {
	proof, err := identity.ParseBearer(token)
	expect.NoError(t, err)
	return g.View().Bearers[proof.ID]
}

func TestALoginKeepsTheKnownSpellingTheBrowserAndTheBoundGroups(t *testing.T) {
	g := newLoginCluster(t, "email")
	ctx := identity.WithCaller(t.Context(), identity.Caller{Browser: "Firefox on Linux"})
	for _, name := range []string{"Bob@example.org", "bob@example.org"} {
		token, _, err := g.service.IssueLogin(ctx, login.Person{Name: name, Groups: append(manyNames(manyGroups), "staff")})
		expect.NoError(t, err)
		b := g.bearerOf(t, token)
		expect.Equal(t, "token of "+name, []any{b.Name, b.Browser, b.Groups}, []any{"Bob@example.org", "Firefox on Linux", []string{"staff"}})
	}
}

func TestALinkGivesItsBrowserATokenOfTheInvitedUser(t *testing.T) {
	g := newLoginCluster(t, "email")
	link, err := g.service.IssueToken(t.Context(), part.TokenRequest{Kind: "link", Name: "cy@example.org", Roles: []string{"viewer"}, NewUser: true})
	expect.NoError(t, err)
	token, _, err := g.service.RedeemLink(identity.WithCaller(t.Context(), identity.Caller{Browser: "Safari"}), link)
	expect.NoError(t, err)
	b := g.bearerOf(t, token)
	record, _ := tokenStore{g}.Bearer(b.ID)
	expect.Equal(t, "browser and user", []any{b.Browser, record.User}, []any{"Safari", workload.UserID("cy@example.org")})
	_, _, err = g.service.IssueLogin(t.Context(), login.Person{Name: "cy@example.org", Groups: []string{"staff"}})
	expect.Equal(t, "a login under the invited user's name", workload.KindOf(err), workload.Denied)
}

func TestOnlyAKnownAddressAwaitsALoginByMail(t *testing.T) {
	for _, c := range []struct {
		claim, name string
		want        bool
	}{
		{"email", "ann@example.org", true},
		{"email", "upgraded@example.org", true},
		{"email", "new@example.org", false},
		{"email", "robot", false},
		{"sub", "ann@example.org", false},
	} {
		g := newLoginCluster(t, c.claim)
		g.state.Users = map[string]state.User{"upgraded@example.org": {ID: "upgraded@example.org", Name: "upgraded@example.org", Source: state.SourceUnknown,
			State: state.UserActive}}
		_, err := g.service.IssueToken(t.Context(), part.TokenRequest{Kind: "person", Name: c.name, Roles: []string{"viewer"}})
		expect.NoError(t, err)
		expect.Equal(t, c.name+" signs on by "+c.claim, g.View().UsersNamed(c.name)[0].Source == state.SourceSignOn, c.want)
	}
}
