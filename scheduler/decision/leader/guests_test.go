package leader

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// guestOn returns a cluster whose nodes n1, n2 and so on offer so many of their four GPUs to Slurm.
func guestOn(offers ...int) *state.State {
	s := state.New()
	for i, offer := range offers {
		node := workload.NodeID(fmt.Sprint("n", i+1))
		reg := &state.NodeRegistered{Node: node, Site: "s", Boot: "b", Instance: "i", Drivers: []workload.DriverStatus{{Driver: "slurm", State: workload.DriverOK, Devices: offer}}}
		for slot := range 4 {
			id := workload.NewDeviceID(node, slot)
			reg.Devices = append(reg.Devices, workload.Device{ID: id, UUID: string(id), Kind: workload.GPU, Model: "g", Health: workload.Healthy})
		}
		s.Apply(s.Index+1, state.Command{At: 1, Wall: 1, Node: reg})
	}
	return s
}

var slurmService = workload.ServiceSpec{Job: workload.Spec{Name: "guest", Gang: workload.Gang{GPUs: 4}}, Replicas: workload.Scaling{Max: 3}, Lend: &workload.Lend{To: workload.GuestSlurm}}

// waits returns a report of requests such as a:1x4, which asks for one node with four GPUs.
func waits(requests string) (r workload.GuestReport) {
	for text := range strings.FieldsSeq(requests) {
		id, size, _ := strings.Cut(text, ":")
		r.Waiting = append(r.Waiting, workload.GuestRequest{ID: id, Nodes: int(size[0] - '0'), GPUs: int(size[2] - '0')})
	}
	return r
}

func TestGuestDemandNamesTheNodesThatTheWorkCanUse(t *testing.T) {
	type reports = [3]workload.GuestReport
	all := func(requests string) reports { return reports{waits(requests), waits(requests), waits(requests)} }
	with := func(r workload.GuestReport, edit workload.GuestReport) workload.GuestReport {
		edit.Waiting = r.Waiting
		return edit
	}
	silent := workload.GuestReport{Error: "no answer"}
	for name, c := range map[string]struct {
		reports reports
		drained bool // The guest's administrator has drained n3.
		want    string
	}{
		"nothing":                    {want: "0 []"},
		"small jobs share a node":    {reports: all("a:1x1 b:1x3"), want: "4 [[n1 n2 n3]]"},
		"jobs without GPUs too":      {reports: all("a:1x0 b:1x0 c:1x0 d:1x0 e:1x0"), want: "4 [[n1 n2 n3]]"},
		"ranks need different nodes": {reports: all("a:2x1"), want: "8 [[n1 n2 n3] [n1 n2 n3]]"},
		"wider than the maximum":     {reports: all("a:4x1"), want: "0 []"},
		"two partitions":             {reports: reports{waits("a:1x1"), waits("b:1x1"), waits("b:1x1")}, want: "8 [[n1] [n2 n3]]"},
		"a shared node suits both":   {reports: reports{waits("a:1x1"), waits("a:1x1 b:1x1"), waits("a:1x1")}, want: "4 [[n2]]"},
		"a partition of one node":    {reports: reports{waits("a:1x4 b:1x4")}, want: "4 [[n1]]"},
		"it has started since":       {reports: reports{waits("a:1x1"), {Running: []string{"a"}}}, want: "0 []"},
		"an open node has room":      {reports: reports{waits("a:1x4"), with(waits("a:1x4"), workload.GuestReport{Open: true, Free: 4})}, want: "0 []"},
		"work without a loan":        {reports: reports{waits("a:1x3"), with(waits("a:1x3"), workload.GuestReport{Occupied: true, Running: []string{"b"}, Free: 3})}, want: "4 [[n2]]"},
		"and too little room there":  {reports: reports{waits("a:1x4"), with(waits("a:1x4"), workload.GuestReport{Occupied: true, Running: []string{"b"}, Free: 3})}, want: "8 [[n1] [n2]]"},
		"a drain leaves too few":     {reports: reports{waits("a:3x1"), waits("a:3x1")}, drained: true, want: "0 []"},
		"one cannot read":            {reports: reports{waits("a:1x1"), silent}, want: "4 [[n1]]"},
		"none can read":              {reports: reports{silent, silent, silent}, want: "unknown"},
	} {
		s := guestOn(4, 4, 4)
		if c.drained {
			s = guestOn(4, 4, 0)
		}
		needs, err := GuestDemand(s.View(), slurmService, func(id workload.NodeID) (workload.GuestReport, bool) { return c.reports[id[1]-'1'], true })
		got := fmt.Sprint(needs.GPUs, needs.Missing)
		if workload.KindOf(err) == workload.Unavailable {
			got = "unknown"
		}
		expect.Equal(t, name, got, c.want)
	}
}

// fixedNeeds is a guest whose loans are all empty.
type fixedNeeds GuestNeeds

func (fixedNeeds) Replica(workload.AttemptID) (workload.ReplicaStatus, bool) {
	return workload.ReplicaStatus{Ready: true}, true
}

func (n fixedNeeds) GuestDemand(workload.ServiceSpec) (GuestNeeds, error) { return GuestNeeds(n), nil }

func TestLoansAreBoundToTheNodesThatAreMissing(t *testing.T) {
	type nodes = [][]workload.NodeID
	s := guestOn(4, 4, 4)
	apply := func(c state.Command) {
		t.Helper()
		c.At, c.Wall = 1, 1
		expect.NoError(t, s.Apply(s.Index+1, c).Err())
	}
	apply(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	apply(state.Command{Service: &state.ServiceApplied{Spec: slurmService}})
	var rules Services
	bindingsAfter := func(needs fixedNeeds) string {
		for _, c := range rules.Due(s.View(), needs, Now{}) {
			apply(c)
		}
		return fmt.Sprint(s.Services[slurmService.ID()].Bindings)
	}
	expect.Equal(t, "two partitions", bindingsAfter(fixedNeeds{GPUs: 8, Missing: nodes{{"n1"}, {"n3", "n2"}}}), "[{[1] [n1]} {[2] [n2 n3]}]")
	expect.Equal(t, "job 1 may lend n1 and n2", fmt.Sprint(s.MayLend(s.Jobs.Ref(1), "n1"), s.MayLend(s.Jobs.Ref(1), "n2")), "true false")
	expect.Equal(t, "too few replicas", bindingsAfter(fixedNeeds{GPUs: 8, Missing: nodes{{"n1"}, {"n2"}, {"n3"}}}), "[{[1 2] [n1 n2 n3]}]")
	expect.Equal(t, "changes", len(s.Services[slurmService.ID()].Changes), 1)

	j := s.Jobs.At(1)
	j.Phase, j.Attempts = workload.Active, []state.Attempt{{Number: 1, Phase: workload.Running, Devices: []workload.DeviceID{"n1/0"}, Done: []bool{false}}}
	s.Jobs.Put(1, j)
	expect.Equal(t, "an empty loan beside one that waits", bindingsAfter(fixedNeeds{GPUs: 4, Missing: nodes{{"n2"}}, Unused: []workload.JobID{1}}), "[{[2] [n2]}]")
	expect.Equal(t, "an empty loan in the way", bindingsAfter(fixedNeeds{GPUs: 8, Missing: nodes{{"n2"}, {"n3"}}, Unused: []workload.JobID{1}}), "[{[2] [n2]} {[3] [n3]}]")
	expect.Equal(t, "that loan", s.Jobs.At(1).Phase, workload.Cancelled)
}

// oneLoan is the report of every replica.
type oneLoan struct {
	fixedNeeds
	status workload.ReplicaStatus
}

func (l oneLoan) Replica(workload.AttemptID) (workload.ReplicaStatus, bool) { return l.status, true }

func TestALoanIsBusySinceTheWorkThatAStopWouldLose(t *testing.T) {
	const hour = workload.HourMillis
	now := Now{Market: 100 * hour, Real: 50 * hour, Speed: 1}
	for name, c := range map[string]struct {
		load                  int64
		started, logged, want workload.Instant
	}{
		"all GPUs for eight hours":   {4, 42 * hour, 0, 92 * hour},
		"one GPU for eight hours":    {1, 42 * hour, 0, 98 * hour},
		"a young job after old ones": {4, 49 * hour, 20 * hour, 99 * hour},
		"nearly as logged":           {4, 30 * hour, 81 * hour, 81 * hour},
		"an earlier release":         {4, 0, 20 * hour, 20 * hour},
	} {
		j := state.Job{Spec: slurmService.ReplicaSpec(1), Attempts: []state.Attempt{{Phase: workload.Running}}, Standing: state.Standing{BusySince: c.logged}}
		expect.Equal(t, name, busySince(j, oneLoan{status: workload.ReplicaStatus{Load: c.load, WorkStarted: c.started}}, now), c.want)
	}
}

func TestWhatAGuestNeedsOfALoanAndTwoFreeNodes(t *testing.T) {
	type reports = [3]workload.GuestReport
	type nodes = [][]workload.NodeID
	var v *state.State
	unchanged, loan := func() {}, []workload.JobID{1}
	first, both := waits("a:1x4"), waits("a:1x2 b:1x1")
	open, busy := first, workload.GuestReport{Running: []string{"r"}, Occupied: true}
	open.Open = true
	for name, c := range map[string]struct {
		change  func()
		reports reports
		want    GuestNeeds
	}{
		"no work":                  {unchanged, reports{}, GuestNeeds{Unused: loan}},
		"work for the loan":        {unchanged, reports{open, first}, GuestNeeds{GPUs: 4}},
		"work too large":           {unchanged, reports{1: waits("a:1x5")}, GuestNeeds{Unused: loan}},
		"a full open node":         {unchanged, reports{busy, open, first}, GuestNeeds{GPUs: 8, Missing: nodes{{"n3"}}}},
		"partners in the guest":    {unchanged, reports{busy, waits("a:2x4")}, GuestNeeds{GPUs: 8, Missing: nodes{{"n2"}}}},
		"a drained loan":           {func() { v.Nodes.Ref("n1").Drivers[0].Text = "drained" }, reports{}, GuestNeeds{Unusable: loan}},
		"a drained loan at work":   {func() { v.Nodes.Ref("n1").Drivers[0].Text = "drained" }, reports{busy}, GuestNeeds{GPUs: 4}},
		"a loan no longer offered": {func() { v.Nodes.Ref("n1").Drivers[0].Devices = 0 }, reports{}, GuestNeeds{Unused: loan}},
		"a node not offered":       {func() { v.Nodes.Ref("n2").Drivers[0].Devices = 0 }, reports{busy, first}, GuestNeeds{GPUs: 4}},
		"a node of another guest":  {func() { v.Nodes.Ref("n2").Drivers[0].Driver = "kubernetes" }, reports{busy, first}, GuestNeeds{GPUs: 4}},
		"a node with three GPUs":   {func() { v.Devices.Ref("n2/0").Kind = workload.ASIC }, reports{busy, first}, GuestNeeds{GPUs: 4}},
		"another service's loan":   {func() { v.Jobs.Ref(1).Spec.Replica.Service = "other" }, reports{first}, GuestNeeds{}},
		"two partitions overlap": {
			func() { v.Jobs.Ref(1).Spec.Replica = nil },
			reports{both, waits("a:1x2"), waits("b:1x1")}, GuestNeeds{GPUs: 4, Missing: nodes{{"n1"}}},
		},
	} {
		v = guestOn(4, 4, 4)
		v.Jobs.Put(1, state.Job{ID: 1, Spec: slurmService.ReplicaSpec(1).Default()})
		v.Devices.Ref("n1/0").Assigned.Job = 1
		c.change()
		got, err := GuestDemand(v, slurmService, func(id workload.NodeID) (workload.GuestReport, bool) { return c.reports[id[1]-'1'], true })
		expect.NoError(t, err)
		expect.Equal(t, name, got, c.want)
	}
}
