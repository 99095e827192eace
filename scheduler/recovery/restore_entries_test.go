package recovery

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/authority"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestOnlyANewerListRevokesTokensAndRemovesUsers(t *testing.T) {
	const backedUp = 10
	e := &firstEntries{state: stateWithTokens(), now: 100}
	e.state.Index = backedUp
	ann := state.User{ID: "ann", State: state.UserActive}
	e.state.Users = map[string]state.User{"ann": ann}
	list := authority.Admitted{Index: backedUp, Tokens: []string{"c-ann"}, RemovedUsers: []workload.UserID{"ann", "newer"}}
	revoked := func() []string {
		_, tokens := e.revokedSince(list)
		return tokens
	}
	expect.Equal(t, "the tokens by a list of the same age", revoked(), nil)
	expect.Equal(t, "the users by that list", e.removedSince(list), nil)

	list.Index++
	expect.Equal(t, "the users by a newer list", e.removedSince(list), []state.User{ann})
	e.state.Schema = 1
	expect.Equal(t, "the tokens in the first release's cluster", revoked(), []string{"a-bob"})
	e.state.Schema = state.SchemaVersion
	expect.Equal(t, "the tokens in a current cluster", revoked(), []string{"a-bob", "b-join"})
}
