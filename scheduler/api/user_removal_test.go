package api

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// withLeaver has the users of newSharedCluster, and the admin ada. rita has a binding, a Linux user and a service that runs as her.
func withLeaver(t *testing.T) (*sharedCluster, context.Context) {
	c := newSharedCluster(t, config.LimitsEnforced, "users: [{name: rita, account: r1}]")
	c.apply("{kind: RoleBinding, name: ada, role: admin, subjects: [ada]}")
	for name, role := range map[string]string{"ada": "admin", "rita": "submitter", "lea": "operator", "bob": "submitter"} {
		c.must(state.Command{Bearer: &state.BearerIssued{ID: name, Name: name, Roles: []string{role}}})
	}
	_, err := c.op.ApplyService(c.rita, &sluicev1.ApplyServiceRequest{Document: ritasService})
	expect.NoError(t, err)
	return c, as(t, "ada", identity.Admin)
}

const ritasService = "{kind: Service, name: chat, tenant: red, job: {gang: {gpus: 1}, run: {command: [x], user: rita}}, serve: {}}"

func TestARemovalHandsOverAndTakesTheNameOutOfThePolicy(t *testing.T) {
	c, ada := withLeaver(t)
	c.must(state.Command{Data: &state.DataChanged{Placed: &state.StorePlaced{Prefix: "p"}}})
	c.state.Data.Sets = map[string]state.DataSet{"red/images": {SetName: state.SetName{Tenant: "red", Name: "images"}, Owner: "rita"}}
	for _, dryRun := range []bool{true, false} {
		m, err := c.op.RemoveUser(ada, &sluicev1.RemoveUserRequest{Name: "rita", Heir: "lea", DryRun: dryRun})
		expect.NoError(t, err)
		had, v := m.GetHad(), c.View()
		expect.Equal(t, "what she had", [][]string{had.GetDataSets(), had.GetServices(), had.GetLinuxUsers(), had.GetBindings()},
			[][]string{{"red/images"}, {"red/chat"}, {"red/r1"}, {"RoleBinding/rita"}})
		work := had.GetDependentWork()[0]
		expect.Equal(t, "dependent work", work.GetObject()+" needs "+work.GetNeeds(), "service/red/chat needs the Linux user r1")
		expect.Equal(t, "handed over", m.GetHandedOver(), []string{"red/images", "red/chat"})
		expect.Equal(t, "notes", len(m.GetNotes()), 0)
		want := map[bool]string{true: "active rita 1", false: "removed lea 0"}[dryRun]
		got := fmt.Sprint(m.GetState(), " ", v.Services["red/chat"].Owner(), " ", len(v.Policy.Tenant("red").Users))
		expect.Equal(t, "her state, the service's owner, and the tenant's Linux users", got, want)
	}
}

func TestRefusalsOfARemovalChangeNothing(t *testing.T) {
	c, ada := withLeaver(t)
	before := c.View().Index
	for req, want := range map[*sluicev1.RemoveUserRequest]string{
		{Name: "ada"}:                                           "ada is your own user",
		{Name: "rita", Heir: "rita"}:                            "rita is the user who leaves",
		{Name: "rita", Heir: "nobody"}:                          `there is no user "nobody"`,
		{Name: "rita", Heir: "bob"}:                             "bob may not submit in the tenant of red/chat",
		{Name: "rita", Comment: strings.Repeat("x", maxNote+1)}: "comment: is longer",
	} {
		_, err := c.op.RemoveUser(ada, req)
		wantParts(t, refusal(err), want)
	}
	_, err := c.op.RemoveUser(as(t, "root@s1", identity.Admin), &sluicev1.RemoveUserRequest{Name: "ada", DryRun: true})
	wantParts(t, refusal(err), "no valid admin token would remain")
	expect.Equal(t, "the log", c.View().Index, before)
}

func TestAccessEndsBeforeASecondPersonApprovesTheRemoval(t *testing.T) {
	c, ada := withLeaver(t)
	c.apply("{kind: Cluster, name: default, bindings: required, secondApprover: [Tenant]}")
	var proposals []string
	for range 2 {
		m, err := c.op.RemoveUser(ada, &sluicev1.RemoveUserRequest{Name: "rita"})
		expect.NoError(t, err)
		expect.Equal(t, "her state and her tokens", []any{m.GetState(), len(c.View().TokensOf("rita"))}, []any{"leaving", 0})
		proposals = append(proposals, m.GetProposal())
	}
	id := fmt.Sprint(c.View().Proposals[0].ID)
	expect.Equal(t, "the proposal of the call and of its repeat", proposals, []string{id, id})
	expect.Equal(t, "ada's proposals", userNamed(t, c.op, "ada").GetProposals(), []string{id})
	expect.Equal(t, "lea's", userNamed(t, c.op, "lea").GetProposals(), nil)
}

func TestARemovalNamesTheLoginProviderAndNamesakes(t *testing.T) {
	_, op := withTwoBobs(t)
	for req, want := range map[*sluicev1.RemoveUserRequest]string{
		{Name: "eve"}:            "remove eve at the login provider too",
		{Name: "bob", Id: "bob"}: "another user named bob stays, with the id bob~2",
	} {
		m, err := op.RemoveUser(as(t, "ada", identity.Admin), req)
		expect.NoError(t, err)
		wantParts(t, strings.Join(m.GetNotes(), "\n"), want)
	}
}

func TestAnHeirWithoutATokenCountsOnlyIfTheyCanSignIn(t *testing.T) {
	red := []workload.TenantName{"red"}
	for source, want := range map[state.UserSource][]workload.TenantName{state.SourceSignOn: red, state.SourceInvitation: nil} {
		expect.Equal(t, string(source), tenantsOfHeir(state.New(), state.User{ID: "kim", Source: source, Tenants: red}), want)
	}
}

func TestAServiceOfARemovedUserWarnsUntilItsJobChanges(t *testing.T) {
	c, ada := withLeaver(t)
	document := strings.Replace(ritasService, ", user: rita", "", 1)
	_, err := c.op.ApplyService(c.rita, &sluicev1.ApplyServiceRequest{Document: document})
	expect.NoError(t, err)
	_, err = c.op.RemoveUser(ada, &sluicev1.RemoveUserRequest{Name: "rita", Heir: "lea"})
	expect.NoError(t, err)
	for text, want := range map[string]bool{document: true, strings.Replace(document, "[x]", "[y]", 1): false} {
		m, err := c.op.ApplyService(c.lea, &sluicev1.ApplyServiceRequest{Document: text, DryRun: true})
		expect.NoError(t, err)
		expect.Equal(t, text, strings.Contains(strings.Join(m.GetWarnings(), "\n"), "run as rita, who was removed"), want)
	}
}

func TestARemovalNeedsAFinalizedClusterAndAnAdminWhoStaysOne(t *testing.T) {
	_, op := working(t)
	_, err := op.RemoveUser(as(t, "ada", identity.Admin), &sluicev1.RemoveUserRequest{Name: "alice", DryRun: true})
	wantParts(t, refusal(err), "needs cluster version")

	c, ada := withLeaver(t)
	_, err = c.op.RemoveUser(c.olga, &sluicev1.RemoveUserRequest{Name: "rita", DryRun: true})
	wantParts(t, refusal(err), "requires the role admin")
	_, err = c.op.RemoveUser(ada, &sluicev1.RemoveUserRequest{Name: "rita", DryRun: true, Comment: strings.Repeat("x", maxNote)})
	expect.NoError(t, err)
}

func TestAnHeirsTenantsAreThoseOfAllTheirTokens(t *testing.T) {
	f, _ := withUsers(t)
	f.apply("{kind: Tenant, name: art}")
	for i, tenant := range []workload.TenantName{"research", "art", "research"} {
		f.must(state.Command{Bearer: &state.BearerIssued{ID: fmt.Sprint("zoe-", i), Name: "zoe", User: map[bool]workload.UserID{true: "zoe"}[i > 0],
			Roles: []string{"submitter"}, Tenant: tenant}})
	}
	zoe, _ := f.View().User("zoe")
	zoe.Source = state.SourceSignOn
	zoe.Tenants = []workload.TenantName{"former"}
	expect.Equal(t, "tenants", tenantsOfHeir(f.View(), zoe), []workload.TenantName{"art", "research"})
}

func TestARemovalMakesItsOwnProposalBesideAnother(t *testing.T) {
	c, ada := withLeaver(t)
	c.apply("{kind: Cluster, name: default, bindings: required, secondApprover: [Tenant]}")
	other, err := c.op.ApplyPolicy(ada, &sluicev1.ApplyPolicyRequest{Document: "{kind: Tenant, name: green}"})
	expect.NoError(t, err)
	m, err := c.op.RemoveUser(ada, &sluicev1.RemoveUserRequest{Name: "rita"})
	expect.NoError(t, err)
	expect.Equal(t, "ada's proposals", userNamed(t, c.op, "ada").GetProposals(), []string{other.GetProposal().GetId(), m.GetProposal()})
}

func TestOnlyARemovedAuthorGetsAWarning(t *testing.T) {
	c, _ := withLeaver(t)
	svc := c.View().Services["red/chat"]
	expect.Equal(t, "an active author", warnOfRemovedAuthor(c.View(), svc), nil)
	expect.Equal(t, "an author without a record", warnOfRemovedAuthor(state.New(), svc), nil)
}

// The first bob may submit in every tenant, and the second in research.
func TestAnHeirIsTheOnlyNamesakeWhoSharesATenant(t *testing.T) {
	f, _ := withTwoBobs(t)
	for name, c := range map[string]struct {
		leaver   string
		services []string
		want     string
	}{
		"a namesake of the leaver":    {"bob", []string{"research/chat"}, "bob~2 [research/chat]"},
		"one who could take over":     {"kim", []string{"default/chat"}, "bob [default/chat]"},
		"two who could":               {"kim", []string{"research/chat"}, "several users named bob could take over > choose a colleague with another name"},
		"a leaver who leaves nothing": {"kim", nil, " []"},
	} {
		removed := state.UserRemoved{User: workload.UserID(c.leaver)}
		gets, err := chooseHeir(f.View(), "bob", &sluicev1.UserDetails{User: &sluicev1.User{Name: c.leaver}, Services: c.services}, &removed)
		expect.Equal(t, name, cmp.Or(refusal(err), fmt.Sprint(removed.Heir, " ", gets)), c.want)
	}
}
