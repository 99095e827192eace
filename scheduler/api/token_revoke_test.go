package api

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"

	"google.golang.org/grpc"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
)

// withHeaders returns a context whose answers' headers are recorded, and a function that lists their warnings.
func withHeaders(ctx context.Context) (context.Context, func() string) {
	r := &headerRecorder{}
	return grpc.NewContextWithServerTransportStream(ctx, r), func() string { return strings.Join(r.header.Get(wire.WarningHeader), "\n") }
}

// withTwoBobs is withUsers with a second bob, who has issued a join token. The first bob has a session from a link.
func withTwoBobs(t *testing.T) (*fake, sluicev1.OperatorServer) {
	f, op := withUsers(t)
	f.must(state.Command{Bearer: &state.BearerIssued{ID: "link", Name: "bob", User: "bob", Link: true}})
	f.must(state.Command{Bearer: &state.BearerIssued{ID: "session", Name: "bob", FromLink: "link"}})
	f.must(state.Command{Bearer: &state.BearerIssued{ID: "bob-2", Name: "bob", Roles: []string{"submitter"}, Tenant: "research", NewUser: true}})
	f.must(state.Command{Actor: "bob", Via: state.Via{Token: "bob-2"}, Token: &state.TokenIssued{ID: "join", Role: "node"}})
	return f, op
}

func TestWhichTokensARevocationEnds(t *testing.T) {
	type request = sluicev1.RevokeTokenRequest
	for name, tc := range map[string]struct {
		request *request
		want    string
		warns   bool
	}{
		"an id":                   {&request{Name: "bob-1"}, "bob-1", false},
		"a join token":            {&request{Name: "join"}, "join", false},
		"a used link":             {&request{Name: "link"}, "session", false},
		"a name":                  {&request{Name: "kim"}, "kim-1", false},
		"an address in any case":  {&request{Name: "DORA@example.org"}, "Dora@example.org dora@example.org", false},
		"a name of two users":     {&request{Name: "bob"}, "bob-1 bob-2 session", true},
		"one of them":             {&request{Name: "bob", UserId: "bob"}, "bob-1 session", false},
		"the other's id":          {&request{Name: "bob~2"}, "bob-2", false},
		"a theft":                 {&request{Name: "bob-2", Stolen: true}, "bob-2 join", false},
		"a theft after the issue": {&request{Name: "bob-2", Stolen: true, SinceMs: math.MaxInt64}, "bob-2", false},
		"a dry run":               {&request{Name: "bob-2", Stolen: true, DryRun: true}, "bob-2 join", false},
	} {
		f, op := withTwoBobs(t)
		for _, spelling := range []string{"dora@example.org", "Dora@example.org"} {
			f.must(state.Command{Bearer: &state.BearerIssued{ID: spelling, Name: spelling}})
		}
		ctx, warnings := withHeaders(as(t, "ada", identity.Admin))
		m, err := op.RevokeToken(ctx, tc.request)
		expect.NoError(t, err)
		var ids []string
		for _, token := range m.GetTokens() {
			ids = append(ids, token.GetId())
			stored := f.View().Tokens.Has(token.GetId()) || f.View().Bearers[token.GetId()].ID != ""
			expect.Equal(t, name+": revoked, stored", []bool{token.GetState() == "revoked", stored}, []bool{!tc.request.DryRun, tc.request.DryRun})
		}
		slices.Sort(ids)
		expect.Equal(t, name, strings.Join(ids, " "), tc.want)
		expect.Equal(t, name+": it warns", warnings() != "", tc.warns)
	}
}

func TestATheftSparesTheCallersOwnToken(t *testing.T) {
	f, op := withUsers(t)
	f.must(state.Command{Via: state.Via{Token: "ada-1"}, Bearer: &state.BearerIssued{ID: "new", Name: "ada", Roles: []string{"admin"}}})
	ada := identity.WithCaller(t.Context(), identity.Caller{Name: "ada", Roles: []identity.Role{identity.Admin}, TokenID: "new"})
	_, err := op.RevokeToken(ada, &sluicev1.RevokeTokenRequest{Name: "ada-1", Stolen: true})
	expect.NoError(t, err)
	expect.Equal(t, "her tokens", len(f.View().TokensOf("ada")), 2)
}

func TestRefusalsOfARevocation(t *testing.T) {
	f, op := withUsers(t)
	f.must(state.Command{Revoke: &state.TokensRevoked{Person: "kim"}})
	ada := as(t, "ada", identity.Admin)
	for req, want := range map[*sluicev1.RevokeTokenRequest]string{
		{}:                           "no token specified",
		{Name: "bob", DryRun: true}:  "need stolen",
		{Name: "bob", SinceMs: 1}:    "need stolen",
		{Name: "nobody"}:             "there is no such token",
		{Name: "ada"}:                "no valid admin token would remain",
		{Name: "kim", UserId: "kim"}: "the user kim has no token",
		{Name: "bob", UserId: "kim"}: "no user named",
	} {
		_, err := op.RevokeToken(ada, req)
		wantParts(t, refusal(err), want)
	}
	_, old := working(t)
	_, err := old.RevokeToken(ada, &sluicev1.RevokeTokenRequest{Name: "bob", Stolen: true})
	wantParts(t, refusal(err), "sluice cluster raise")
}

func TestARepeatedRevocationGetsItsFirstAnswerAlsoBeforeTheRaise(t *testing.T) {
	f, op := working(t)
	for name, role := range map[string]string{"ada": "admin", "kim": "viewer"} {
		f.must(state.Command{Bearer: &state.BearerIssued{ID: name + "-1", Name: name, Roles: []string{role}}})
	}
	for range 2 {
		_, err := op.RevokeToken(as(t, "ada", identity.Admin), &sluicev1.RevokeTokenRequest{Name: "kim", RequestId: "once"})
		expect.NoError(t, err)
	}
	expect.Equal(t, "tokens", slices.Collect(maps.Keys(f.View().Bearers)), []string{"ada-1"})
}

func TestAnIDRevokesOneTokenAndANameEachOfItsSpellings(t *testing.T) {
	f := newFake(t)
	f.must(state.Command{Token: &state.TokenIssued{ID: "join", Role: "node"}})
	for i, name := range []string{"kim@lab.example", "Kim@lab.example", "KIM@lab.example", "Kim@lab.example"} {
		f.must(state.Command{Bearer: &state.BearerIssued{ID: fmt.Sprint("kim-", i), Name: name, Roles: []string{"submitter"}}})
	}
	for name, want := range map[string][]state.TokensRevoked{
		"kim-1":           {{ID: "kim-1"}},
		"join":            {{ID: "join"}},
		"kim@lab.example": {{Person: "KIM@lab.example"}, {Person: "Kim@lab.example"}, {Person: "kim@lab.example"}},
	} {
		expect.Equal(t, name, revocations(f.View(), name), want)
	}
}
