package api

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
)

func TestAJoinTokenNamesItsIssuerAndItsMachines(t *testing.T) {
	f, op := withTwoBobs(t)
	tokens := op.(*operator).tokens(t.Context(), f.View(), func(token *sluicev1.Token) bool { return token.GetId() == "join" })
	expect.Equal(t, "issued with, and when", []any{tokens[0].GetIssuedWith(), tokens[0].GetCreatedMs()}, []any{"bob-2", int64(f.View().Issuers["join"].At)})
	expect.Equal(t, "a token for one machine", joinToken(state.Token{UsedBy: "n1"}, 0).GetAdmitted(), []string{"n1"})
	f.must(state.Command{Token: &state.TokenIssued{ID: "shared", Hash: "h", Role: "node", Uses: 3, Expires: f.Wall().Add(time.Hour)}})
	for _, name := range []string{"n1", "n2"} {
		f.must(state.Command{Consume: &state.TokenConsumed{ID: "shared", Hash: "h", Name: name}})
	}
	expect.Equal(t, "a shared token", joinToken(f.View().Tokens.At("shared"), 0).GetAdmitted(), []string{"n1", "n2"})
}

func TestOnlyTheCallersOwnTokenIsCurrent(t *testing.T) {
	f, op := withUsers(t)
	ctx := identity.WithCaller(t.Context(), identity.Caller{Name: "ada", TokenID: "ada-2"})
	current := op.(*operator).tokens(ctx, f.View(), (*sluicev1.Token).GetCurrent)
	expect.Equal(t, "how many, and which", []any{len(current), current[0].GetId()}, []any{1, "ada-2"})
}

func TestTheListHasEveryPersonsTokenAndOnlyTheGoodOnesOfMachines(t *testing.T) {
	f, op := withUsers(t)
	f.apply("{kind: RoleBinding, name: eve, role: operator, subjects: [eve]}")
	f.must(state.Command{Bearer: &state.BearerIssued{ID: "tab", Name: "kim", User: "kim", Browser: "Firefox"}})
	f.must(state.Command{Token: &state.TokenIssued{ID: "join", Role: "node", Expires: f.Wall().Add(time.Hour)}})
	f.must(state.Command{Token: &state.TokenIssued{ID: "expired-join", Role: "node", Expires: 1}})
	m, err := op.ListTokens(as(t, "ada", identity.Admin), &sluicev1.ListTokensRequest{})
	expect.NoError(t, err)
	byID := map[string]*sluicev1.Token{}
	for _, token := range m.GetTokens() {
		byID[token.GetId()] = token
	}
	expect.Equal(t, "tokens", slices.Sorted(maps.Keys(byID)), []string{"ada-1", "ada-2", "bob-1", "eve-1", "join", "kim-1", "old-1", "tab"})
	expect.Equal(t, "a browser", byID["tab"].GetBrowser(), "Firefox")
	expect.Equal(t, "the roles of a login", byID["eve-1"].GetRoles(), []string{"operator", "submitter", "viewer"})
}
