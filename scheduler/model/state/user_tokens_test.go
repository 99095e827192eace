package state

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestANewUsersSourceIsWhoVouchesForTheFirstToken(t *testing.T) {
	for name, tc := range map[string]struct {
		token BearerIssued
		want  UserSource
	}{
		"an invitation":              {BearerIssued{Name: "alex", By: "ann"}, SourceInvitation},
		"a login":                    {BearerIssued{Name: "alex", Login: true}, SourceSignOn},
		"a name of the provider":     {BearerIssued{Name: "alex", By: "ann", SignsOn: true}, SourceSignOn},
		"the installation":           {BearerIssued{Name: "alex", By: BootstrapActor}, SourceRoot},
		"a restore":                  {BearerIssued{Name: RescueUser}, SourceRoot},
		"a user who is named so":     {BearerIssued{Name: RescueUser, By: "ann"}, SourceInvitation},
		"root's link":                {BearerIssued{Name: RootLinkUser, By: "root@s1", Link: true}, SourceRoot},
		"root's lasting token":       {BearerIssued{Name: RootLinkUser, By: "root@s1"}, SourceInvitation},
		"root's link for a user":     {BearerIssued{Name: "alex", By: "root@s1", Link: true}, SourceInvitation},
		"another user's link":        {BearerIssued{Name: RootLinkUser, By: "ann", Link: true}, SourceInvitation},
		"root on a server":           {BearerIssued{Name: "root@s1", By: "ann"}, SourceRoot},
		"root on some other machine": {BearerIssued{Name: "root@s2", By: "ann"}, SourceInvitation},
	} {
		c := newUsersCluster(t)
		c.do(Command{Server: &ServerAnnounced{ID: "s1"}})
		stored := c.s.Bearers[c.issue(tc.token, "")]
		want := User{ID: workload.UserID(tc.token.Name), Name: tc.token.Name, Source: tc.want, State: UserActive, Created: c.at}
		expect.Equal(t, name, c.user(stored.Owner()), want)
		expect.Equal(t, name+": the state keeps the admin's words", stored.SignsOn || stored.User != "", false)
	}
}

func TestAnAdminCanChooseOnlyAnActiveUserOfTheTokensName(t *testing.T) {
	c := newUsersCluster(t)
	c.issue(BearerIssued{Name: "alex", Tenant: "red"}, "")
	second := c.issue(BearerIssued{Name: "alex", Tenant: "blue", NewUser: true}, "")
	expect.Equal(t, "the state keeps the admin's word", c.s.Bearers[second].NewUser, false)
	choose := func(id workload.UserID, tenant workload.TenantName) Command {
		return Command{Bearer: &BearerIssued{ID: "new", Name: "alex", User: id, Tenant: tenant}}
	}
	c.refuses(`no user named alex has the id "ann"`, choose("ann", "red"))
	c.refuses("tenant red has another user named alex", choose("alex~2", "red"))
	c.do(Command{UserRemoved: &UserRemoved{User: "alex"}})
	c.refuses("no user named alex", choose("alex", "red"))
	c.do(choose("alex~2", "red"))
	expect.Equal(t, "the tenants of the chosen user", c.user("alex~2").Tenants, []workload.TenantName{"blue", "red"})
}

func TestALoginWithAnAddressJoinsTheInvitedUserOfAnyTenant(t *testing.T) {
	for name, want := range map[string]workload.UserID{"alex@example.org": "alex@example.org", "alex": "alex~2"} {
		c := newUsersCluster(t)
		c.issue(BearerIssued{Name: name, Tenant: "red"}, "")
		expect.Equal(t, name+": a login is refused while the token lasts", c.s.CheckLogin(strings.Replace(name, "example", "EXAMPLE", 1)) != nil, true)
		c.do(Command{Revoke: &TokensRevoked{Person: name}})
		login := c.s.Bearers[c.issue(BearerIssued{Name: name, Login: true}, "")]
		expect.Equal(t, name+": its user and their source", []any{login.Owner(), c.user(want).Source}, []any{want, SourceSignOn})
		c.issue(BearerIssued{Name: name, User: want}, "")
		expect.Equal(t, name+": a later token keeps the login out", c.s.CheckLogin(name), nil)
	}
}

func TestASessionBelongsToTheUserOfItsLinkAndUsesItUp(t *testing.T) {
	c := newUsersCluster(t)
	c.issue(BearerIssued{Name: "alex", Tenant: "red"}, "")
	second := c.issue(BearerIssued{Name: "alex", Tenant: "blue"}, "")
	link := c.issue(BearerIssued{Name: "alex", Link: true}, second)
	session := c.issue(BearerIssued{Name: "alex", Tenant: "red", FromLink: link}, "")
	expect.Equal(t, "the session's user and issuer", []any{c.s.Bearers[session].Owner(), c.s.Issuers[session].Token}, []any{workload.UserID("alex~2"), link})
	for _, used := range []string{link, second} {
		c.refuses(ErrLinkUsed().Text, Command{Bearer: &BearerIssued{ID: "again", Name: "alex", FromLink: used}})
	}
}

func TestWhichNamesAreOnePerson(t *testing.T) {
	c := newUsersCluster(t)
	c.do(Command{Server: &ServerAnnounced{ID: "s1"}})
	c.issue(BearerIssued{Name: "first", By: BootstrapActor}, "")
	c.issue(BearerIssued{Name: "former", By: BootstrapActor}, "")
	c.do(Command{UserRemoved: &UserRemoved{User: "former"}})
	for pair, want := range map[[2]string]bool{
		{"a@x", "A@x"}: true, {"first", "root@s1"}: true, {"ann", "root@s1"}: false, {"root@s1", "ann"}: false, {"former", "root@s1"}: false,
	} {
		expect.Equal(t, fmt.Sprint(pair), c.s.SamePerson(pair[0], pair[1]), want)
	}
	old := upgraded(t, Version16).s
	expect.Equal(t, "two spellings and one, before users", []bool{old.SamePerson("a@x", "A@x"), old.SamePerson("ann", "ann")}, []bool{false, true})
}

func TestOnlyTokensFromTheirOwnLoginSignForAUserOfTheProvider(t *testing.T) {
	c := newUsersCluster(t)
	anns := c.s.TokensOf("ann")[0].ID
	login := c.issue(BearerIssued{Name: "dora", Login: true}, "")
	own := c.issue(BearerIssued{Name: "dora"}, login)
	grandchild := c.issue(BearerIssued{Name: "dora"}, own)
	forged := c.issue(BearerIssued{Name: "dora", By: "ann"}, anns)
	laundered := c.issue(BearerIssued{Name: "dora"}, forged)
	colleagues := c.issue(BearerIssued{Name: "dora"}, c.issue(BearerIssued{Name: "eve", Login: true}, ""))
	var refused []bool
	for _, token := range []string{"", anns, login, own, grandchild, forged, laundered, colleagues} {
		refused = append(refused, c.s.CheckSigner(token) != nil)
	}
	expect.Equal(t, "refused", refused, []bool{false, false, false, false, false, true, true, true})

	proposal := &ChangeProposed{Digest: "d", Life: workload.HourMillis}
	c.refuses("cannot propose or approve", Command{Actor: "dora", Via: Via{Token: forged}, Proposed: proposal})
	c.do(Command{Actor: "ann@example.org", Proposed: proposal})
	id := c.s.Index
	c.refuses("a second person", Command{Actor: "Ann@example.org", Judged: &ProposalDecided{ID: id, Approve: true}})
	c.refuses("cannot propose or approve", Command{Actor: "dora", Via: Via{Token: forged}, Judged: &ProposalDecided{ID: id, Approve: true}})
	c.do(Command{Actor: "dora", Via: Via{Token: forged}, Judged: &ProposalDecided{ID: id}}) // Anybody may reject.
}

func TestARevocationOvertakesWhatWouldOutlastIt(t *testing.T) {
	c := clusterWithAlex(t)
	job := c.submitAs("alex")
	c.setKey("alex", "")
	revoked := Via{Token: c.s.TokensOf("alex")[0].ID}
	c.do(Command{Revoke: &TokensRevoked{Person: "alex"}})
	for _, cmd := range []Command{
		{Submit: &JobSubmitted{}}, {Service: &ServiceApplied{}}, {Data: &DataChanged{Open: &SetName{}}}, {Secret: &SecretChanged{Sealed: []byte("x")}},
		{Bearer: &BearerIssued{}}, {Token: &TokenIssued{}}, {Proposed: &ChangeProposed{}}, {Judged: &ProposalDecided{}}, {Closed: &MonthClosed{}},
	} {
		cmd.Via = revoked
		c.refuses("has just been revoked", cmd)
	}
	c.do(Command{Via: revoked, Cancel: &JobCancelled{Job: job}})
	c.do(Command{Via: revoked, Secret: &SecretChanged{Name: "key", Person: "alex"}})
}

func TestRootGetsARecordWithItsFirstWork(t *testing.T) {
	c := newUsersCluster(t)
	c.do(Command{Server: &ServerAnnounced{ID: "s1"}})
	want := User{ID: "root@s1", Name: "root@s1", Source: SourceRoot, State: UserActive, Created: c.at}
	for _, actor := range []string{"root@s1", "root@s1", "root@elsewhere"} {
		c.submitAs(actor)
		c.pass(1)
	}
	expect.Equal(t, "users", c.s.SortedUsers(), []User{c.user("ann"), want})
}
