package audit

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestATheftNamesEveryTokenThatItRevokes(t *testing.T) {
	w := newWorld(t)
	w.do(state.Command{Bearer: &state.BearerIssued{ID: "b", Name: "bob"}})
	w.do(state.Command{Actor: "bob", Via: state.Via{Token: "b"}, Token: &state.TokenIssued{ID: "j", Name: "n2"}})
	w.tells(state.Command{Revoke: &state.TokensRevoked{ID: "b", Stolen: true}},
		"revoked token/bob [id: b -> ] [expires: never -> ] because a token was stolen", "revoked token/n2 [id: j -> ] because a token was stolen")
}

func TestEntriesNameAUserAndNotTheirId(t *testing.T) {
	w := newWorld(t)
	w.do(state.Command{Bearer: &state.BearerIssued{ID: "1", Name: "bob", Tenant: "blue"}})
	w.do(state.Command{Bearer: &state.BearerIssued{ID: "2", Name: "bob", Tenant: "red"}})
	w.do(state.Command{Revoke: &state.TokensRevoked{ID: "2"}})
	w.tells(state.Command{Secret: &state.SecretChanged{Name: "key", Person: "bob~2", Sealed: []byte("x")}}, "set secret/key [person:  -> bob] [version:  -> 1]")
	w.tells(state.Command{TenantRemoved: &state.TenantRemoved{Tenant: "red", People: []workload.UserID{"bob~2"}}},
		Emptied+" Tenant/red [jobs: 0 -> ] [of them open: 0 -> ] [services: 0 -> ] [secrets: 1 -> ] [people: bob -> ]")
}

func TestOnlyAnotherIssuerOfATokenIsNamed(t *testing.T) {
	w := newWorld(t)
	for by, want := range map[string]string{"bob": "", "root": "root"} {
		w.do(state.Command{Bearer: &state.BearerIssued{ID: by + "'s", Name: "bob", By: by}})
		expect.Equal(t, "issued by "+by, otherIssuer(w.s, state.Command{Actor: "bob", Via: state.Via{Token: by + "'s"}}), want)
	}
}
