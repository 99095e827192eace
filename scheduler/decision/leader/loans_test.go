package leader

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/decision/scaling"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestWhichEmptyLoansEndEarly(t *testing.T) {
	type ids = []workload.JobID
	v, _ := fiveReplicas(t)
	replicas := []scaling.Replica{{ID: 1}, {ID: 2}, {ID: 3, Load: workload.MaxLoad}, {ID: 5}}
	expect.Equal(t, "unused ones", uselessLoans(v, GuestNeeds{Unused: ids{1, 2}}, 4, replicas), nil)
	expect.Equal(t, "unusable ones", uselessLoans(v, GuestNeeds{Unusable: ids{2, 3, 5}}, 4, replicas), ids{2})
	needs := GuestNeeds{Unused: ids{1, 2}, Missing: [][]workload.NodeID{{"m"}}}
	expect.Equal(t, "one for a missing loan", uselessLoans(v, needs, 4, replicas), ids{1})
	v.Schema = state.Version12
	expect.Equal(t, "beside older servers", uselessLoans(v, needs, 4, replicas), nil)
}

func TestLoansOfTheSameNodesShareABinding(t *testing.T) {
	v, missing := currentView(t), [][]workload.NodeID{{"a", "b"}, {"b", "a"}}
	want := []state.Binding{{Jobs: []workload.JobID{0, 0}, Nodes: missing[0]}}
	expect.Equal(t, "two new loans", bindLoans(v, missing, nil, scaling.Moves{Start: 2}), want)
	expect.Equal(t, "no loan waits", bindLoans(v, missing, nil, scaling.Moves{}), nil)
	expect.Equal(t, "equal with other nodes", sameBindings(want, []state.Binding{{Jobs: want[0].Jobs}}), false)
	expect.Equal(t, "equal with other jobs", sameBindings(want, []state.Binding{{Nodes: want[0].Nodes}}), false)
	v.Schema = state.Version12
	expect.Equal(t, "beside older servers", bindLoans(v, missing, nil, scaling.Moves{Start: 2}), nil)
}
