package scheduler

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/auth/login"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// usersCluster is one server with a login provider and three tenants. Each tenant has a group of its name.
type usersCluster struct {
	t      *testing.T
	server *Server
	admin  context.Context
}

func newUsersCluster(t *testing.T) *usersCluster {
	server, token := loginServer(t, startProvider(t))
	c := &usersCluster{t: t, server: server}
	c.admin = c.as(token)
	for _, tenant := range modelTenants {
		c.apply(fmt.Sprintf("{kind: Tenant, name: %s}\n---\n{kind: RoleBinding, name: %[1]s, role: submitter, subjects: ['group:%[1]s'], scope: {tenant: %[1]s}}", tenant))
	}
	gpu := workload.Device{ID: "n1/0", UUID: "sim-n1/0", Kind: workload.GPU, Model: "RTX 3080", Sim: true, Health: workload.Healthy}
	_, _, err := server.Propose(t.Context(), state.Command{Node: &state.NodeRegistered{Node: "n1", Site: "north", Boot: "1", Sim: true, Devices: []workload.Device{gpu}}})
	expect.NoError(t, err)
	return c
}

// as authenticates a token as the servers do.
func (c *usersCluster) as(token string) context.Context {
	c.t.Helper()
	caller, err := c.server.authority.Guard().Person(token)
	expect.NoError(c.t, err)
	return identity.WithCaller(c.t.Context(), caller)
}

func (c *usersCluster) apply(document string) {
	c.t.Helper()
	_, err := c.server.operator.ApplyPolicy(c.admin, &sluicev1.ApplyPolicyRequest{Document: document})
	awaitApplied(c.t, c.server, err)
}

func (c *usersCluster) issue(by context.Context, kind, name, role, tenant string) string {
	c.t.Helper()
	m, err := c.server.operator.IssueToken(by, &sluicev1.IssueTokenRequest{Kind: kind, Name: name, Roles: strings.Fields(role), Tenant: tenant})
	expect.NoError(c.t, err)
	return m.GetToken()
}

// member invites a submitter of tenant red.
func (c *usersCluster) member(name string) context.Context {
	c.t.Helper()
	token := c.issue(c.admin, "person", name, "submitter", "red")
	c.apply(fmt.Sprintf("{kind: RoleBinding, name: %s, role: submitter, subjects: [%[1]s], scope: {tenant: red}}", name))
	return c.as(token)
}

func (c *usersCluster) login(name string, groups ...string) context.Context {
	c.t.Helper()
	token, _, err := c.server.authority.IssueLogin(c.t.Context(), login.Person{Name: name, Groups: groups})
	expect.NoError(c.t, err)
	return c.as(token)
}

func (c *usersCluster) root(server string) context.Context {
	return identity.WithCaller(c.t.Context(), identity.Caller{Name: "root@" + server, TokenID: "signed", Roles: []identity.Role{identity.Admin}})
}

func (c *usersCluster) submit(ctx context.Context, tenant, run string) (string, error) {
	document := fmt.Sprintf("{kind: Job, name: j, tenant: %s, gang: {gpus: 1}, run: {command: [x], %s}}", tenant, run)
	m, err := c.server.operator.SubmitJob(ctx, &sluicev1.SubmitJobRequest{Document: document})
	return m.GetId(), err
}

func (c *usersCluster) setSecret(ctx context.Context, name, value string) {
	c.t.Helper()
	_, err := c.server.operator.SetSecret(ctx, &sluicev1.SetSecretRequest{Name: name, Value: []byte(value)})
	expect.NoError(c.t, err)
}

func (c *usersCluster) remove(req *sluicev1.RemoveUserRequest) *sluicev1.UserRemoval {
	c.t.Helper()
	m, err := c.server.operator.RemoveUser(c.admin, req)
	expect.NoError(c.t, err)
	return m
}

func wantError(t *testing.T, what string, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error()+"; "+workload.NextOf(err), want) {
		t.Errorf("%s: got %v (%s), want an error with %q", what, err, workload.NextOf(err), want)
	}
}

const leaversService = "{kind: Service, name: chat, tenant: red, replicas: {min: 1, max: 2, each: 4}, serve: {load: [requests], ready: /}, " +
	"job: {gang: {gpus: 1}, run: {command: [serve], secrets: [hf], user: alex}}}"

func TestAnHeirControlsAServiceAndLendsItNothing(t *testing.T) {
	t.Parallel()
	c := newUsersCluster(t)
	op := c.server.operator
	alex, kim := c.member("alex"), c.member("kim")
	c.apply("{kind: Tenant, name: red, users: [{name: alex, account: alex}, {name: kim, account: kim}]}\n---\n" +
		"{kind: RoleBinding, name: team, role: submitter, subjects: [alex, lee], users: [alex], scope: {tenant: red}}")
	c.setSecret(alex, "hf", "of alex")
	c.setSecret(kim, "hf", "of kim")
	c.addDataSet(alex, "red", "images")
	_, err := op.ApplyService(alex, &sluicev1.ApplyServiceRequest{Document: leaversService})
	expect.NoError(t, err)
	job, err := c.submit(alex, "red", "secrets: [hf]")
	expect.NoError(t, err)
	c.issue(c.admin, "person", "bea", "submitter", "blue")

	for heir, want := range map[string]string{"bea": "may not submit in the tenant of red/images", "kin": "there is no user", "alex": "who leaves"} {
		_, err := op.RemoveUser(c.admin, &sluicev1.RemoveUserRequest{Name: "alex", Heir: heir})
		wantError(t, "the heir "+heir, err, want)
	}
	trial := c.remove(&sluicev1.RemoveUserRequest{Name: "alex", Heir: "kim", DryRun: true})
	var needs []string
	for _, w := range trial.GetHad().GetDependentWork() {
		needs = append(needs, w.GetObject()+": "+w.GetNeeds())
	}
	expect.Equal(t, "dependent work", needs, []string{"job/" + job + ": the secret hf", "service/red/chat: the Linux user alex"})
	expect.Equal(t, "handed over", trial.GetHandedOver(), []string{"red/images", "red/chat"})
	expect.Equal(t, "secrets after a dry run", len(c.server.View().Secrets), 2)

	expect.Equal(t, "the state", c.remove(&sluicev1.RemoveUserRequest{Name: "alex"}).GetState(), "removed")
	_, err = op.ScaleService(kim, &sluicev1.ScaleServiceRequest{Name: "chat", Min: new(int32(2))})
	wantError(t, "a colleague before the handover", err, "belongs to alex")
	c.remove(&sluicev1.RemoveUserRequest{Name: "alex", Heir: "kim"})
	scaled, err := op.ScaleService(kim, &sluicev1.ScaleServiceRequest{Name: "chat", Min: new(int32(2))})
	expect.NoError(t, err)
	if got := strings.Join(scaled.GetWarnings(), "\n"); !strings.Contains(got, "run as alex, who was removed") {
		t.Errorf("got the warnings %q, want one about the removed user", got)
	}

	c.apply("{kind: Tenant, name: red, users: [{name: alex, account: another-alex}]}")
	successor := c.member("alex")
	c.setSecret(successor, "hf", "of the next alex")
	_, err = op.DeleteService(successor, &sluicev1.DeleteServiceRequest{Name: "chat"})
	wantError(t, "the next alex", err, "belongs to kim")
	expect.NoError(t, c.server.WaitFor(t.Context(), func(v *state.View) bool { return len(v.Services["red/chat"].Replicas) == 2 }))
	v := c.server.View()
	for _, replica := range v.Replicas(v.Services["red/chat"]) {
		if secret, found := v.SecretFor("hf", "red", replica.Owner()); found {
			t.Errorf("got the secret of %s for replica %d, want none", secret.Person, replica.ID)
		}
		mapped, _ := v.LinuxUserOf(&replica)
		expect.Equal(t, "the owner of the replica's files", mapped.Account, "alex")
		wantError(t, "the replica's start", v.CheckRemovedUser(&replica), "who was removed")
		shown, err := op.GetJob(kim, &sluicev1.GetJobRequest{Id: replica.ID.String()})
		expect.Equal(t, "the heir reads the replica", err == nil && !shown.GetWithheld(), true)
		_, err = op.SignalJob(kim, &sluicev1.SignalJobRequest{Id: replica.ID.String(), Signal: "USR1"})
		wantError(t, "the heir acts in the replica", err, "belongs to alex")
	}
	expect.Equal(t, "the data set's owner", v.Data.Sets["red/images"].Owner, "kim")
	team, err := op.ListPolicies(c.admin, &sluicev1.ListPoliciesRequest{Kind: "RoleBinding", Name: "team"})
	expect.NoError(t, err)
	if text := team.GetPolicies()[0].GetYaml(); strings.Contains(text, "alex") || !strings.Contains(text, "lee") {
		t.Errorf("got the binding\n%s\nwant only lee in it", text)
	}

	own, err := op.ApplyService(kim, &sluicev1.ApplyServiceRequest{Document: strings.Replace(leaversService, ", user: alex", "", 1)})
	expect.NoError(t, err)
	expect.Equal(t, "the author and note of the heir's revision", own.GetService().GetActor()+own.GetService().GetOwnerNote(), "kim")
}

func TestANameIsBlockedUntilItsRemovalIsApproved(t *testing.T) {
	t.Parallel()
	c := newUsersCluster(t)
	op := c.server.operator
	job, err := c.submit(c.member("alex"), "red", "")
	expect.NoError(t, err)
	second := c.as(c.issue(c.admin, "person", "bert", "admin", ""))
	c.apply("{kind: Cluster, name: default, secondApprover: [RoleBinding]}")

	m := c.remove(&sluicev1.RemoveUserRequest{Name: "alex", CancelJobs: true})
	expect.Equal(t, "the state", m.GetState(), "leaving")
	expect.Equal(t, "the tokens", len(c.server.View().TokensOf("alex")), 0)
	shown, _ := op.GetJob(c.admin, &sluicev1.GetJobRequest{Id: job})
	expect.Equal(t, "the job", shown.GetPhase(), "cancelled")
	expect.Equal(t, "the proposal of a repeat", c.remove(&sluicev1.RemoveUserRequest{Name: "alex"}).GetProposal(), m.GetProposal())
	_, err = op.IssueToken(c.admin, &sluicev1.IssueTokenRequest{Kind: "person", Name: "alex", Roles: []string{"submitter"}, Tenant: "blue"})
	wantError(t, "an invitation", err, "the policy still gives that name roles")
	_, _, err = c.server.authority.IssueLogin(t.Context(), login.Person{Name: "alex"})
	wantError(t, "a login", err, "the policy still gives that name roles")

	_, err = op.JudgeProposal(second, &sluicev1.JudgeProposalRequest{Id: m.GetProposal()})
	expect.NoError(t, err)
	next := identity.CallerFrom(c.as(c.issue(c.admin, "person", "alex", "submitter", "red")))
	expect.Equal(t, "the next id", next.UserID(), "alex~2")
	expect.Equal(t, "the next roles", len(next.Roles), 0)
}

func TestANameIsBlockedWhileThePolicyFileHasIt(t *testing.T) {
	t.Parallel()
	w := newFileWorld(t)
	c := &usersCluster{t: t, server: w.s}
	c.admin = c.root("s1")
	c.issue(c.admin, "person", "ann", "admin", "")
	c.issue(c.admin, "person", "alex", "viewer", "")
	w.write("{kind: RoleBinding, name: viewers, role: viewer, subjects: [alex, kim]}", fileServers...)

	m := c.remove(&sluicev1.RemoveUserRequest{Name: "alex"})
	expect.Equal(t, "the file's documents", m.GetHad().GetFileDocuments(), []string{"RoleBinding/viewers"})
	expect.Equal(t, "the state", m.GetState(), "leaving")
	w.write("{kind: RoleBinding, name: viewers, role: viewer, subjects: [kim]}", fileServers...)
	u, _ := w.s.View().User("alex")
	expect.Equal(t, "the state after the file's change", u.State, state.UserGone)
}

func TestARemovalIsRefusedBeforeItChangesAnything(t *testing.T) {
	t.Parallel()
	c := newUsersCluster(t)
	c.issue(c.admin, "person", "ci", "submitter", "red")
	c.issue(c.admin, "person", "ci", "submitter", "blue")
	root := c.root("s1")
	c.setSecret(root, "key", "of root")
	for _, refused := range []struct {
		by         context.Context
		name, want string
	}{
		{c.admin, "ann", "your own user"},
		{root, "ann", "no valid admin token would remain"},
		{c.admin, "root@s1", "is root on a server"},
		{c.admin, "ci", "--id ci (red) or --id 'ci~2' (blue)"},
		{c.admin, "cii", "there is no user"},
		{c.admin, "group:red", "there is no user"},
	} {
		_, err := c.server.operator.RemoveUser(refused.by, &sluicev1.RemoveUserRequest{Name: refused.name})
		wantError(t, refused.name, err, refused.want)
	}
	expect.Equal(t, "the tokens", len(c.server.View().Bearers), 3)
	m, err := c.server.operator.RevokeToken(c.admin, &sluicev1.RevokeTokenRequest{Name: "ci~2"})
	if err != nil || len(m.GetTokens()) != 1 || m.GetTokens()[0].GetTenant() != "blue" {
		t.Errorf("a revocation by a user's id: got %v, %v, want the token in blue", m, err)
	}
}

func TestAStolenTokenTakesItsDescendantsWithIt(t *testing.T) {
	t.Parallel()
	c := newUsersCluster(t)
	op := c.server.operator
	stolen := c.issue(c.admin, "person", "olga", "admin", "")
	thief := c.as(stolen)
	c.issue(c.as(c.issue(thief, "person", "colleague", "admin", "")), "person", "their-guest", "viewer", "")
	theft := c.server.View().Wall + 1
	for c.server.View().Wall < theft {
		c.setSecret(c.admin, "clock", "x")
	}

	middle := c.as(c.issue(thief, "person", "middle", "admin", ""))
	c.issue(middle, "person", "backdoor", "admin", "")
	c.issue(middle, "node", "rogue", "", "")
	_, _, err := c.server.authority.RedeemLink(t.Context(), c.issue(thief, "link", "phone", "admin", ""))
	expect.NoError(t, err)
	replacement := c.as(c.issue(thief, "person", "replacement", "admin", ""))
	for _, plain := range []context.Context{middle, thief} {
		m, err := op.RevokeToken(c.admin, &sluicev1.RevokeTokenRequest{Name: identity.CallerFrom(plain).TokenID})
		expect.NoError(t, err)
		expect.Equal(t, "the tokens of an ordinary revocation", len(m.GetTokens()), 1)
	}
	_, err = op.IssueToken(thief, &sluicev1.IssueTokenRequest{Kind: "person", Name: "late", Roles: []string{"admin"}})
	wantError(t, "a request that the revocation has overtaken", err, "has just been revoked")

	m, err := op.RevokeToken(replacement, &sluicev1.RevokeTokenRequest{Name: identity.CallerFrom(thief).TokenID, Stolen: true, SinceMs: int64(theft)})
	expect.NoError(t, err)
	expect.Equal(t, "revoked", tokenNames(m.GetTokens()), []string{"backdoor", "phone", "rogue"})
	left, _ := op.ListTokens(c.admin, &sluicev1.ListTokensRequest{})
	expect.Equal(t, "left", tokenNames(left.GetTokens()), []string{"ann", "colleague", "replacement", "their-guest"})
}

func tokenNames(tokens []*sluicev1.Token) (names []string) {
	for _, token := range tokens {
		names = append(names, token.GetName())
	}
	slices.Sort(names)
	return names
}

func TestAUsedLinksIDRevokesItsSession(t *testing.T) {
	t.Parallel()
	c := newUsersCluster(t)
	link := c.issue(c.admin, "link", "", "", "")
	phone := identity.WithCaller(t.Context(), identity.Caller{Browser: "Firefox on Android"})
	_, _, err := c.server.authority.RedeemLink(phone, link)
	expect.NoError(t, err)
	proof, _ := identity.ParseBearer(link)
	m, err := c.server.operator.RevokeToken(c.admin, &sluicev1.RevokeTokenRequest{Name: proof.ID})
	expect.NoError(t, err)
	if got := m.GetTokens(); len(got) != 1 || got[0].GetBrowser() != "Firefox on Android" || time.Since(time.UnixMilli(got[0].GetCreatedMs())) > time.Hour {
		t.Errorf("got %v, want the phone's session", got)
	}
}

func TestAnApprovalTakesTwoPeople(t *testing.T) {
	t.Parallel()
	c := newUsersCluster(t)
	op := c.server.operator
	c.apply("{kind: RoleBinding, name: admins, role: admin, subjects: ['group:admins', never@example.org]}\n---\n" +
		"{kind: Cluster, name: default, secondApprover: [Tenant]}")
	_, _, err := c.server.Propose(t.Context(), state.Command{Server: &state.ServerAnnounced{ID: "s2"}})
	expect.NoError(t, err)
	installed, err := c.server.IssueToken(t.Context(), "person", "first", []string{"admin"}, 0, state.BootstrapActor)
	expect.NoError(t, err)
	rootsBrowser, _, err := c.server.authority.RedeemLink(t.Context(), c.issue(c.root("s1"), "link", "", "", ""))
	expect.NoError(t, err)
	mallory, dora := c.login("mallory@example.org", "admins"), c.login("dora@example.org", "admins")
	forged := c.as(c.issue(mallory, "person", "Dora@example.org", "admin", ""))
	c.login("gone@example.org", "admins")
	c.remove(&sluicev1.RemoveUserRequest{Name: "gone@example.org"})

	const forgery, root = "cannot propose or approve in that name", "count as one person"
	for i, pair := range []struct {
		proposer, approver context.Context
		refusal            string
	}{
		{mallory, forged, forgery},
		{mallory, c.as(c.issue(forged, "person", "dora@example.org", "admin", "")), forgery},
		{mallory, c.as(c.issue(mallory, "person", "never@example.org", "admin", "")), forgery},
		{mallory, c.as(c.issue(mallory, "person", "gone@example.org", "admin", "")), forgery},
		{c.root("s1"), c.root("s2"), root},
		{c.as(installed), c.root("s1"), root},
		{c.root("s2"), c.as(rootsBrowser), root},
		{mallory, c.login("dora@example.org", "admins"), ""},
		{mallory, c.as(c.issue(dora, "person", "dora@example.org", "admin", "")), ""},
		{c.root("s1"), c.admin, ""},
	} {
		m, err := op.ApplyPolicy(pair.proposer, &sluicev1.ApplyPolicyRequest{Document: fmt.Sprintf("{kind: Tenant, name: t%d}", i)})
		expect.NoError(t, err)
		_, err = op.JudgeProposal(pair.approver, &sluicev1.JudgeProposalRequest{Id: m.GetProposal().GetId()})
		if pair.refusal == "" {
			expect.NoError(t, err)
		} else {
			wantError(t, fmt.Sprint("pair ", i), err, pair.refusal)
		}
	}
	_, err = op.ApplyPolicy(forged, &sluicev1.ApplyPolicyRequest{Document: "{kind: Tenant, name: forged}"})
	wantError(t, "a forged proposal", err, forgery)
}
