package solve

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// withMemory gives a yard's nodes their free memory, and its jobs their requests for each node. The jobs queue in their order.
func withMemory(inv *decide.Inventory, free []int64, requests ...int64) *decide.NodeResources {
	rs := &decide.NodeResources{}
	for _, amount := range free {
		rs.Free = append(rs.Free, workload.Resources{Memory: amount})
	}
	for job, amount := range requests {
		rs.Requests = append(rs.Requests, workload.Request{Memory: workload.HostShare{Amount: amount}})
		rs.Order = append(rs.Order, job)
	}
	inv.Resources = rs
	return rs
}

// byNode counts the devices of an offer on each node.
type byNode = map[int]int

func placeByNode(inv decide.Inventory, cur decide.Placement, p *decide.Problem, pl decide.Plan) (offers []byNode) {
	got, _ := Place(inv, cur, p, pl)
	for f := range p.Offers {
		offers = append(offers, nodesOf(inv, got, f))
	}
	return offers
}

func TestGangsGoOnlyToNodesWithTheirMemory(t *testing.T) {
	one, pair, wide := decide.Offer{Width: 1}, decide.Offer{Width: 2, PerNode: 2}, decide.Offer{Width: 4, PerNode: 2}
	for name, c := range map[string]struct {
		sizes, free []int64
		jobs        []decide.Offer
		requests    []int64
		want        []byNode
	}{
		"exactly enough":                   {[]int64{2, 2}, []int64{69, 70}, []decide.Offer{pair}, []int64{70}, []byNode{{1: 2}}},
		"one job on each node":             {[]int64{2, 2}, []int64{99, 99}, []decide.Offer{one, one, one}, []int64{70, 70, 70}, []byNode{{0: 1}, {1: 1}, {}}},
		"a skipped node serves the next":   {[]int64{2, 2}, []int64{10, 99}, []decide.Offer{pair, pair}, []int64{70, 10}, []byNode{{1: 2}, {0: 2}}},
		"requests choose first":            {[]int64{1, 1}, []int64{99, 10}, []decide.Offer{one, one}, []int64{0, 70}, []byNode{{1: 1}, {0: 1}}},
		"but not before a wider gang":      {[]int64{2, 3}, []int64{99, 99}, []decide.Offer{one, pair}, []int64{70, 0}, []byNode{{1: 1}, {0: 2}}},
		"the queue's order if not all fit": {[]int64{4}, []int64{99}, []decide.Offer{one, pair}, []int64{70, 70}, []byNode{{0: 1}, {}}},
		"the packing rule if that serves as well": {
			[]int64{2, 3}, []int64{99, 99}, []decide.Offer{one, pair, one}, []int64{1, 1, 100}, []byNode{{1: 1}, {0: 2}, {}}},
		"a job behind one without room": {[]int64{2, 2}, []int64{50, 50}, []decide.Offer{wide, pair}, []int64{70, 50}, []byNode{{}, {0: 2}}},
	} {
		p, inv, pl := yard(c.sizes, c.jobs...)
		withMemory(&inv, c.free, c.requests...)
		expect.Equal(t, name, placeByNode(inv, decide.Placement{}, &p, pl), c.want)
	}
}

func TestARequestForEachGPULimitsAGangsShareOfANode(t *testing.T) {
	for name, c := range map[string]struct {
		offer   decide.Offer
		local   []int
		returns bool
		want    byNode
	}{
		"any shares":           {decide.Offer{Width: 5}, nil, false, byNode{0: 1, 1: 2, 2: 2}},
		"one GPU too many":     {decide.Offer{Width: 6}, nil, false, byNode{}},
		"two on each node":     {decide.Offer{Width: 4, PerNode: 2}, nil, false, byNode{1: 2, 2: 2}},
		"on its own nodes":     {decide.Offer{Width: 3}, []int{0, 2}, false, byNode{0: 1, 2: 2}},
		"back to its last GPU": {decide.Offer{Width: 2}, []int{0, 2}, true, byNode{0: 1, 2: 1}},
	} {
		p, inv, pl := yard([]int64{4, 4, 4}, c.offer)
		withMemory(&inv, []int64{59, 60, 60}, 30).Requests[0].Memory.PerGPU = true
		inv.Local = [][]int{c.local}
		if c.returns {
			p.Jobs[0].Key = 7
			inv.Devices[0].Was = 7
		}
		expect.Equal(t, name, placeByNode(inv, decide.Placement{}, &p, pl), []byNode{c.want})
	}
}

// The first job stands on the node, and has or needs 60 of its memory. The second asks for 70.
func TestAJobThatStopsFreesItsMemoryAndOneThatStartsInPlaceTakesIt(t *testing.T) {
	for name, c := range map[string]struct {
		runs, stays bool
		free        int64
		want        []byNode
	}{
		"it stays":                      {true, true, 69, []byNode{{0: 1}, {}}},
		"it stays beside enough":        {true, true, 70, []byNode{{0: 1}, {0: 1}}},
		"it stops":                      {true, false, 10, []byNode{{}, {0: 1}}},
		"it stops, and that is too few": {true, false, 9, []byNode{{}, {}}},
		"it starts there":               {false, true, 129, []byNode{{0: 1}, {}}},
		"it starts there beside enough": {false, true, 130, []byNode{{0: 1}, {0: 1}}},
	} {
		p, inv, pl := yard([]int64{2}, decide.Offer{Width: 1}, decide.Offer{Width: 1})
		withMemory(&inv, []int64{c.free}, 60, 70)
		if c.runs {
			p.Jobs[0].Current = 0
		}
		if !c.stays {
			pl.Jobs[0] = decide.None
		}
		cur := decide.Placement{Uses: []decide.Use{{Kind: decide.UseJob}, parkedUse}}
		expect.Equal(t, name, placeByNode(inv, cur, &p, pl), c.want)
	}
}

// The node has 10 of memory free, and keeps 60 for its GPUs of class 0. Its last GPU is of class 1.
func TestKeptMemoryGoesToTheFirstJobThatStartsOnItsClass(t *testing.T) {
	for name, c := range map[string]struct {
		classes  []int
		requests []int64
		unplaced []int
	}{
		"a job on that class":         {[]int{0}, []int64{70}, nil},
		"a job on another":            {[]int{1}, []int64{11}, []int{0}},
		"only once":                   {[]int{0, 0}, []int64{70, 1}, []int{1}},
		"the rest is free afterwards": {[]int{0, 1}, []int64{30, 40}, nil},
		"still kept after a failure":  {[]int{0, 1, 0}, []int64{71, 11, 70}, []int{0, 1}},
	} {
		var offers []decide.Offer
		for _, class := range c.classes {
			offers = append(offers, decide.Offer{Class: class, Width: 1})
		}
		p, inv, pl := yard([]int64{2}, offers...)
		p.Classes = append(p.Classes, decide.Class{Devices: 1, Trainable: true})
		inv.Devices = append(inv.Devices, decide.Device{Class: 1})
		withMemory(&inv, []int64{10}, c.requests...).Kept = []decide.KeptResources{{Classes: []int{0}, Amount: workload.Resources{Memory: 60}}}
		got, _ := Place(inv, decide.Placement{}, &p, pl)
		expect.Equal(t, name, got.Unplaced, c.unplaced)
	}
}

// The first rack has two nodes, and the second three. The gang needs two of each node's GPUs, with 35 of memory for each.
func TestAGangTakesTheFirstRackWithEnoughNodesThatHaveItsMemory(t *testing.T) {
	for _, c := range []struct {
		free []int64
		want byNode
	}{
		{[]int64{70, 70, 70, 70, 70}, byNode{0: 2, 1: 2}},
		{[]int64{70, 69, 70, 70, 70}, byNode{2: 2, 3: 2}},
		{[]int64{70, 69, 69, 70, 70}, byNode{3: 2, 4: 2}},
	} {
		p, inv, pl := yard([]int64{2, 2, 2, 2, 2}, decide.Offer{Width: 4, PerNode: 2})
		for d := range inv.Devices {
			inv.Devices[d].Rack = 1 + min(inv.Devices[d].Node/2, 1)
		}
		withMemory(&inv, c.free, 35).Requests[0].Memory.PerGPU = true
		expect.Equal(t, fmt.Sprint(c.free), placeByNode(inv, decide.Placement{}, &p, pl), []byNode{c.want})
	}
}

func TestAGangWithFixedNodesNeedsItsMemoryOnEach(t *testing.T) {
	for free, want := range map[int64]byNode{70: {0: 1, 1: 1}, 69: {}} {
		p, inv, pl := yard([]int64{1, 1}, decide.Offer{Width: 2})
		p.Segments = []decide.Segment{{Width: 2, On: []decide.NodeUse{{Node: 0, Devices: 1}, {Node: 1, Devices: 1}}}}
		withMemory(&inv, []int64{70, free}, 70)
		expect.Equal(t, fmt.Sprint(free, " on the second node"), placeByNode(inv, decide.Placement{}, &p, pl), []byNode{want})
	}
}

func TestARunningGangKeepsItsDevicesBesideAWiderNewOne(t *testing.T) {
	p, inv, pl := yard([]int64{2, 2}, decide.Offer{Width: 1}, decide.Offer{Width: 2, PerNode: 2})
	p.Jobs[0].Current = 0
	cur := decide.Placement{Uses: []decide.Use{{Kind: decide.UseJob}, parkedUse, parkedUse, parkedUse}}
	expect.Equal(t, "nodes", placeByNode(inv, cur, &p, pl), []byNode{{0: 1}, {1: 2}})
}
