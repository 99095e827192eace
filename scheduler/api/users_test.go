package api

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// withUsers has the admin ada, who has invited bob, eve and, long ago, old. The operator olga has invited kim.
func withUsers(t *testing.T) (*fake, sluicev1.OperatorServer) {
	f, op := working(t)
	f.must(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	for _, b := range []state.BearerIssued{
		{ID: "ada-1", Name: "ada", Roles: []string{"admin"}},
		{ID: "ada-2", Name: "ada", Roles: []string{"admin"}, By: "ada"},
		{ID: "bob-1", Name: "bob", Roles: []string{"submitter"}, By: "ada"},
		{ID: "eve-1", Name: "eve", Login: true, By: "ada"},
		{ID: "kim-1", Name: "kim", Roles: []string{"submitter"}, By: "olga"},
		{ID: "old-1", Name: "old", Roles: []string{"submitter"}, By: "ada", Expires: 1},
	} {
		f.must(state.Command{Bearer: &b})
	}
	return f, op
}

func userNamed(t *testing.T, op sluicev1.OperatorServer, name string) *sluicev1.UserDetails {
	t.Helper()
	m, err := op.GetUser(as(t, "ada", identity.Admin), &sluicev1.GetUserRequest{Name: name})
	expect.NoError(t, err)
	return m
}

func TestAUserHasOwnTokensAndOpenInvitations(t *testing.T) {
	_, op := withUsers(t)
	ids := func(tokens []*sluicev1.Token) (list []string) {
		for _, token := range tokens {
			list = append(list, token.GetId())
		}
		return list
	}
	ada := userNamed(t, op, "ada")
	expect.Equal(t, "her own tokens", ids(ada.GetTokens()), []string{"ada-1", "ada-2"})
	expect.Equal(t, "her invitations", ids(ada.GetIssuedTokens()), []string{"bob-1"})
	expect.Equal(t, "her logins and roles", []any{ada.GetUser().GetLogins(), ada.GetUser().GetRoles()}, []any{int32(2), []string{"admin"}})
	expect.Equal(t, "logins with an expired token", userNamed(t, op, "old").GetUser().GetLogins(), 0)
}

func TestAUsersDetailsNameWhatARemovalWouldTouch(t *testing.T) {
	f, op := withUsers(t)
	f.apply("{kind: RoleBinding, name: team, role: user, subjects: [bob, guest], scope: {tenant: research}}")
	bob := as(t, "bob", identity.Submitter)
	_, err := op.SetSecret(bob, &sluicev1.SetSecretRequest{Name: "key", Value: []byte("x")})
	expect.NoError(t, err)
	f.must2(op.SubmitJob(bob, &sluicev1.SubmitJobRequest{
		Document: "{kind: Job, name: j, tenant: research, gang: {gpus: 1}, run: {command: [x], secrets: [key]}, value: {bid: 2 USD/GPU-h}}"}))
	m := userNamed(t, op, "bob")
	expect.Equal(t, "secrets, jobs and bindings", [][]string{m.GetSecrets(), m.GetOpenJobs(), m.GetBindings()},
		[][]string{{"key"}, {"1"}, {"RoleBinding/team"}})
	var work []string
	for _, w := range m.GetDependentWork() {
		work = append(work, w.GetObject()+" needs "+w.GetNeeds())
	}
	expect.Equal(t, "dependent work", work, []string{"job/1 needs the secret key"})
	expect.Equal(t, "bindings of a name that only the policy has", userNamed(t, op, "guest").GetBindings(), []string{"RoleBinding/team"})
}

func TestAUserIsFoundByNameOrID(t *testing.T) {
	f, op := withUsers(t)
	ada := as(t, "ada", identity.Admin)
	f.must(state.Command{Bearer: &state.BearerIssued{ID: "bob-2", Name: "bob", Roles: []string{"submitter"}, Tenant: "research", NewUser: true}})
	second := string(f.View().Bearers["bob-2"].Owner())
	expectUser := func(name, id, want string) {
		t.Helper()
		m, err := op.GetUser(ada, &sluicev1.GetUserRequest{Name: name, Id: id})
		got := m.GetUser().GetId()
		if err != nil {
			got = err.Error()
		}
		expect.Equal(t, fmt.Sprintf("the name %s with the id %q", name, id), got, want)
	}
	expectUser("bob", "", "2 users are named bob")
	expectUser("bob", second, second)
	expectUser(second, "", second)
	expectUser("bob", "kim", `no user named "bob" has the id "kim"`)
	expectUser("nobody", "", `there is no user "nobody"`)

	_, err := op.RemoveUser(ada, &sluicev1.RemoveUserRequest{Name: "bob", Id: second})
	expect.NoError(t, err)
	expectUser("bob", "", "bob")
	expectUser("bob", second, second)
	for _, all := range []bool{false, true} {
		m, err := op.ListUsers(ada, &sluicev1.ListUsersRequest{All: all})
		expect.NoError(t, err)
		listed := slices.ContainsFunc(m.GetUsers(), func(u *sluicev1.User) bool { return u.GetId() == second })
		expect.Equal(t, fmt.Sprint("the removed user is listed, with all = ", all), listed, all)
	}
}

// Each user has a binding of their own, as --bind makes it.
func BenchmarkListUsers(b *testing.B) {
	for _, users := range []int{500, 5000} {
		b.Run(fmt.Sprint(users), func(b *testing.B) {
			f := newFake(b)
			f.must(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
			var edits []config.Edit
			for i := range users {
				name := fmt.Sprint("user-", i)
				f.must(state.Command{Bearer: &state.BearerIssued{ID: name, Name: name, Roles: []string{"submitter"}}})
				binding := &config.RoleBinding{Role: "submitter", Subjects: []string{name}}
				edits = append(edits, config.Edit{Put: &config.Document{Kind: config.KindRoleBinding, Name: name, RoleBinding: binding}})
			}
			_, err := f.source.Apply(b.Context(), config.Batch{Edits: edits}, config.AnyRevision)
			expect.NoError(b, err)
			op := NewOperator(f.core(), quiet())
			for b.Loop() {
				m, _ := op.ListUsers(as(b, "ada", identity.Admin), &sluicev1.ListUsersRequest{})
				expect.Equal(b, "users", len(m.GetUsers()), users)
			}
		})
	}
}

func TestTheListOfUsersHasEachOnesLoginsRolesAndNamesakes(t *testing.T) {
	f, op := withUsers(t)
	f.must(state.Command{Bearer: &state.BearerIssued{ID: "bob-2", Name: "bob", Roles: []string{"viewer"}, Tenant: "research", NewUser: true}})
	m, err := op.ListUsers(as(t, "ada", identity.Admin), &sluicev1.ListUsersRequest{})
	expect.NoError(t, err)
	got := map[string]string{}
	for _, u := range m.GetUsers() {
		got[u.GetId()] = fmt.Sprint(u.GetLogins(), " ", u.GetRoles(), " ", u.GetSharesName())
	}
	expect.Equal(t, "logins, roles and a shared name", got, map[string]string{"ada": "2 [admin] false", "bob": "1 [submitter] true",
		"bob~2": "1 [viewer] true", "eve": "1 [] false", "kim": "1 [submitter] false", "old": "0 [] false"})
}

func TestAnUnclearNameGetsTheChoicesAsAHint(t *testing.T) {
	f, op := withTwoBobs(t)
	f.apply("{kind: RoleBinding, name: team, role: user, subjects: ['" + workload.GroupPrefix + "lab']}")
	ada := as(t, "ada", identity.Admin)
	hint := func(name string) string {
		_, err := op.GetUser(ada, &sluicev1.GetUserRequest{Name: name})
		return refusal(err)
	}
	wantParts(t, hint("bob"), "--id bob (", "--id 'bob~2' (research)")
	wantParts(t, hint(workload.GroupPrefix+"lab"), "there is no user")
	expect.Equal(t, "a typo suggests kim", strings.Contains(hint("kiim"), "kim"), true)
	_, err := op.RemoveUser(ada, &sluicev1.RemoveUserRequest{Name: "kim"})
	expect.NoError(t, err)
	expect.Equal(t, "it does so after the removal", strings.Contains(hint("kiim"), "kim"), false)
}
