package recovery

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
)

// stateWithTokens has, at the instant 100, two tokens of users and one join token that still let somebody in.
func stateWithTokens() *state.State {
	s := state.New()
	s.Bearers = map[string]state.BearerIssued{
		"c-ann":   {Name: "ann", Roles: []string{"operator", "reader"}},
		"a-bob":   {Name: "bob", Expires: 101},
		"expired": {Expires: 100},
	}
	for id, usedBy := range map[string]string{"b-join": "", "spent": "n1"} {
		s.Tokens.Put(id, state.Token{Role: "node", Expires: 101, UsedBy: usedBy})
	}
	s.Tokens.Put("late", state.Token{Expires: 100})
	return s
}

func TestARestoreNamesTheTokensThatStillWork(t *testing.T) {
	s := stateWithTokens()
	expect.Equal(t, "the tokens", describeTokens(s, append(validTokens(s, 100), "revoked")),
		[]string{"a-bob (bob)", "b-join (join token, node)", "c-ann (ann, operator, reader)"})
}
