package authority

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestTheAdmittedListChangesWithTokensNodesAndRemovedUsers(t *testing.T) {
	v := state.New()
	v.Users = map[string]state.User{"ann": {ID: "ann", State: state.UserActive}}
	for _, id := range []workload.UserID{"dora", "bob", "cy"} {
		v.Users[string(id)] = state.User{ID: id, State: state.UserGone}
	}
	removed := []workload.UserID{"bob", "cy", "dora"}
	a := admittedBy(v)
	expect.Equal(t, "removed users", a.RemovedUsers, removed)
	expect.Equal(t, "the same at another index", a.listsTheSame(Admitted{Index: 9, RemovedUsers: removed}), true)
	for _, other := range []Admitted{
		{RemovedUsers: removed[1:]},
		{RemovedUsers: removed, Tokens: []string{"t"}},
		{RemovedUsers: removed, Shut: map[workload.NodeID]workload.Instant{"n1": 1}},
	} {
		expect.Equal(t, fmt.Sprintf("the same as %+v", other), a.listsTheSame(other), false)
	}
}
