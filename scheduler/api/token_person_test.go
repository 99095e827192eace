package api

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// tokenIssuer records the requests for tokens, and refuses the name "refused".
type tokenIssuer struct {
	*fake
	requests []part.TokenRequest
}

func (i *tokenIssuer) IssueToken(_ context.Context, r part.TokenRequest) (string, error) {
	if r.Name == "refused" {
		return "", workload.Errorf(workload.Conflict, "the log has refused it")
	}
	i.requests = append(i.requests, r)
	return "secret", nil
}

func issuing(f *fake) (*tokenIssuer, sluicev1.OperatorServer) {
	issuer, core := &tokenIssuer{fake: f}, f.core()
	core.Keys = issuer
	return issuer, NewOperator(core, quiet())
}

func TestWhoseTokenAnAdminAsksFor(t *testing.T) {
	type request = sluicev1.IssueTokenRequest
	yes, no := new(true), new(false)
	for name, tc := range map[string]struct {
		request *request
		want    string // the user, whether it is a new one, the namesakes, and a part of the warning or the refusal
		says    string
	}{
		"a new name":             {&request{Name: "new", Ask: true}, `"" false 0`, ""},
		"a known user":           {&request{Name: "bob", Tenant: "research", Ask: true}, `"" false 0`, ""},
		"a namesake":             {&request{Name: "kim", Tenant: "research"}, `"" false 1`, "a user of that name exists in tenant default, so"},
		"a question about that":  {&request{Name: "kim", Tenant: "research", Ask: true}, "1", ""},
		"the same person":        {&request{Name: "kim", SamePerson: yes}, `"kim" false 0`, ""},
		"the same as nobody":     {&request{Name: "new", SamePerson: yes}, `"" false 0`, ""},
		"the same as one of two": {&request{Name: "bob", SamePerson: yes}, "0", "2 users are named bob"},
		"the one with an id":     {&request{Name: "bob", SamePerson: yes, UserId: "bob~2"}, `"bob~2" false 0`, ""},
		"an id alone":            {&request{Name: "bob", UserId: "bob~2"}, "0", "user_id: needs same_person"},
		"another person":         {&request{Name: "kim", SamePerson: no}, `"" true 0`, ""},
		"a leaver with secrets":  {&request{Name: "left"}, `"" false 0`, "gets the secrets of the earlier user"},
		"a refusal of the log":   {&request{Name: "refused"}, "0", "the log has refused it"},
	} {
		f, _ := withTwoBobs(t)
		f.must(state.Command{Bearer: &state.BearerIssued{ID: "left-1", Name: "left"}})
		f.must(state.Command{Secret: &state.SecretChanged{Name: "key", Person: "left", Sealed: []byte("x")}})
		f.must(state.Command{Revoke: &state.TokensRevoked{Person: "left"}})
		issuer, op := issuing(f)
		ctx, warnings := withHeaders(as(t, "ada", identity.Admin))
		tc.request.Kind = "person"
		tc.request.Roles = []string{"submitter"}
		m, err := op.IssueToken(ctx, tc.request)
		got := ""
		for _, r := range issuer.requests {
			got = fmt.Sprintf("%q %t ", r.User, r.NewUser)
		}
		expect.Equal(t, name, fmt.Sprint(got, len(m.GetNamesakes())), tc.want)
		if says := warnings() + refusal(err); (says == "") != (tc.says == "") || !strings.Contains(says, tc.says) {
			t.Errorf("%s: got the words %q, want %q", name, says, tc.says)
		}
	}
}

func TestTheWarningOfANamesakeListsEachTenantOnce(t *testing.T) {
	wantParts(t, namesakeWarning([]*sluicev1.User{{Tenants: []string{"red"}}, {Tenants: []string{"blue", "red"}}}), "exists in tenant blue, red, so")
	wantParts(t, namesakeWarning([]*sluicev1.User{{}}), "exists from before the upgrade, so")
}

func TestATokenWithoutABindingSaysThatItHasNoRight(t *testing.T) {
	c := newSharedCluster(t, config.LimitsEnforced, "")
	for name, want := range map[string]string{"rita": "", "new": "this token has no right until a RoleBinding names new"} {
		m, err := c.op.IssueToken(as(t, "ada", identity.Admin), &sluicev1.IssueTokenRequest{Kind: "person", Name: name, Roles: []string{"submitter"}})
		expect.NoError(t, err)
		expect.Equal(t, name, m.GetNote(), want)
	}
}
