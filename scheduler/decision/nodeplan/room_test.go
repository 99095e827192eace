package nodeplan

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestRoomsDifferInEachOfTheirParts(t *testing.T) {
	rooms := func() []Room {
		return []Room{
			{}, {curfews: []workload.Curfew{{Job: 1}}}, {guest: &workload.GuestOrder{}}, {guest: &workload.GuestOrder{Grace: 1}},
			{guest: &workload.GuestOrder{ClosedWhileMining: []workload.Window{always}}}, {guest: &workload.GuestOrder{Draining: true}},
			{guest: &workload.GuestOrder{Closed: []workload.Window{always}}}, {guest: &workload.GuestOrder{Evict: []workload.Window{always}}},
		}
	}
	for i, a := range rooms() {
		for j, b := range rooms() {
			expect.Equal(t, fmt.Sprint("rooms ", i, " and ", j), a.Equal(b), i == j)
		}
	}
}

var slurmDriver = []workload.DriverStatus{{Driver: "slurm", State: workload.DriverOK, Devices: 2}}

func TestAGuestGetsNothingThatThePlannerHasDenied(t *testing.T) {
	var v *state.View
	var loan *state.Job
	var svc state.Service
	bind := func(why workload.Code, nodes ...workload.NodeID) {
		loan.Reason.Code, svc.Bindings = why, []state.Binding{{Jobs: []workload.JobID{2}, Nodes: nodes}}
	}
	for name, c := range map[string]struct {
		change        func()
		closed, evict int
	}{
		"a loan that only waits":     {func() {}, 0, 0},
		"no budget":                  {func() { bind(workload.CodeBudget, "n1") }, 1, 0},
		"a loan of another node":     {func() { bind(workload.CodeBudget, "n2") }, 0, 0},
		"a loan that has ended":      {func() { loan.Reason.Code, loan.Phase = workload.CodeBudget, workload.Cancelled }, 0, 0},
		"a cap":                      {func() { bind(workload.CodeCap, "n1", "n2") }, 1, 0},
		"a cap on this node's work":  {func() { bind(workload.CodeCap, "n1") }, 1, 1},
		"a drain":                    {func() { v.Nodes.Ref("n1").Drain = &state.Drain{Step: "drained"} }, 1, 0},
		"a GPU parked by an order":   {func() { v.Devices.Ref("n1/1").Reason.Code = workload.CodeOverride }, 1, 0},
		"one that mines by an order": {func() { v.Devices.Ref("n1/0").Reason.Code = workload.CodeOverride }, 0, 0},
		"an ASIC parked by an order": {func() { leaveAsFound(v).Reason.Code = workload.CodeOverride }, 0, 0},
	} {
		v = busyNodes(t)
		v.Nodes.Ref("n1").Drivers = slurmDriver
		spec := workload.ServiceSpec{Job: workload.Spec{Name: "g", Tenant: "red", Gang: workload.Gang{GPUs: 2}}}
		spec.Lend = &workload.Lend{To: workload.GuestSlurm}
		v.Jobs.Put(2, state.Job{ID: 2, Phase: workload.Queued, Spec: spec.ReplicaSpec(1)})
		loan, svc = v.Jobs.Ref(2), state.Service{Spec: spec, Replicas: []workload.JobID{2, 99}}
		c.change()
		v.Services = map[workload.ServiceID]state.Service{spec.ID(): svc}
		got := planFor(v, "n1").Guest
		expect.Equal(t, name+": closed and evicting", [2]int{len(got.Closed), len(got.Evict)}, [2]int{c.closed, c.evict})
	}
}

func TestANodeStaysOpenWhileItsGuestsFullDrawFits(t *testing.T) {
	// The site draws 820 W, and the guest could add 280 W on the GPU that rests.
	for _, c := range []struct {
		limit  int
		site   workload.SiteName
		closed int
	}{{1100, "north", 0}, {1099, "north", 1}, {0, "north", 1}, {800, "south", 0}} {
		v := busyNodes(t, callTo(c.limit))
		v.Nodes.Ref("n1").Drivers, v.Devices.Ref("n1/1").Site = slurmDriver, c.site
		expect.Equal(t, fmt.Sprint(c), len(planFor(v, "n1").Guest.Closed), c.closed)
	}
}

func TestAMiningNodeStaysOpenWhileItsGuestsFullDrawFits(t *testing.T) {
	// The guest could draw 100 W more than the miner, beside the 1,100 W of the test above.
	for limit, closed := range map[int]int{1200: 0, 1199: 1} {
		v := busyNodes(t, callTo(limit))
		v.Nodes.Ref("n1").Drivers = slurmDriver
		expect.Equal(t, fmt.Sprint(limit), len(planFor(v, "n1").Guest.ClosedWhileMining), closed)
	}
}

func TestOnlyAReplicaThatDoesNotFitHasACurfew(t *testing.T) {
	for _, c := range []struct {
		limit   int
		replica *workload.Replica
		want    int
	}{{640, &workload.Replica{}, 0}, {639, &workload.Replica{}, 1}, {639, nil, 0}} {
		v := busyNodes(t, callTo(c.limit))
		v.Services, v.Jobs.Ref(1).Spec.Replica = map[workload.ServiceID]state.Service{"red/chat": {}}, c.replica
		expect.Equal(t, fmt.Sprint(c), len(planFor(v, "n2").Curfews), c.want)
	}
}

func TestWindowsAreJoinedIfTheyTouchOrAreTooMany(t *testing.T) {
	next := workload.Window{From: 2, Until: 3}
	expect.Equal(t, "touching", withWindow([]workload.Window{{From: 1, Until: 2}}, next), []workload.Window{{From: 1, Until: 3}})
	expect.Equal(t, "too many", withWindow(make([]workload.Window, maxWindows), next)[maxWindows-1:], []workload.Window{{Until: 3}})
}
