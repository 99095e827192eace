package planner

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// nodeBusyFor adds a node with a protected job for each time limit in hours. All earlier nodes of the model must be full.
func (w *world) nodeBusyFor(name, model string, gpus int, hours ...time.Duration) {
	w.t.Helper()
	w.node(name, "north", model, gpus)
	for _, h := range hours {
		w.submit("runs", 1, "1", limit(h*time.Hour), protectedFor(48*time.Hour), gangOfModel(workload.ModelName(model)))
	}
	w.run()
}

// freeAfterHours is when a job with this time limit has left its GPUs.
func freeAfterHours(hours time.Duration) workload.Instant {
	return start.Add(hours*time.Hour + workload.DefaultGrace)
}

func (w *world) holdsWithoutOwners() (out []hold) {
	for _, h := range w.composed().gangHolds.holds {
		h.by = member{}
		h.blockers = nil
		h.vacant = nil
		out = append(out, h)
	}
	return out
}

func TestAGangHoldsTheGPUsThatComeFreeFirst(t *testing.T) {
	for name, c := range map[string]struct {
		gangs   []int
		perNode int
		want    []hold
	}{
		"fits now":                        {[]int{2}, 0, nil},
		"waits for one job":               {[]int{3}, 0, []hold{{width: 3, free: 2, kept: map[int]int{0: 2}, at: freeAfterHours(1)}}},
		"waits for a job without a limit": {[]int{6}, 0, []hold{{width: 6, free: 2, kept: map[int]int{0: 2}, at: never}}},
		"behind another gang": {[]int{3, 2, 1}, 0, []hold{
			{width: 3, free: 2, kept: map[int]int{0: 2}, at: freeAfterHours(1)}, {width: 2, kept: map[int]int{0: 0}, at: freeAfterHours(3)}}},
		"a whole node":         {[]int{3}, 3, []hold{{width: 3, perNode: 3, nodes: []int{1}, free: 2, kept: map[int]int{0: 2}, at: freeAfterHours(2)}}},
		"one GPU of each node": {[]int{2}, 1, []hold{{width: 2, perNode: 1, nodes: []int{0, 1}, free: 1, kept: map[int]int{0: 1}, at: freeAfterHours(1)}}},
	} {
		w := newWorld(t)
		w.nodeBusyFor("n1", "g1", 3, 0, 3, 1)
		w.nodeBusyFor("n2", "g1", 3, 2)
		for _, gpus := range c.gangs {
			w.submit("gang", gpus, "1", gangPerNode(c.perNode))
		}
		expect.Equal(t, name, w.holdsWithoutOwners(), c.want)
	}
}

func TestAGangHoldsTheClassWhereItStartsFirst(t *testing.T) {
	for name, c := range map[string]struct {
		g1, g2 []time.Duration
		models []workload.ModelName
		want   int
	}{
		"the second is sooner":     {[]time.Duration{2}, []time.Duration{1, 1}, nil, 1},
		"the first is sooner":      {[]time.Duration{1, 1}, []time.Duration{2}, nil, 0},
		"the second has more free": {[]time.Duration{1, 1}, []time.Duration{1}, nil, 1},
		"alike":                    {[]time.Duration{1}, []time.Duration{1}, nil, 0},
		"only the later suits":     {[]time.Duration{1}, []time.Duration{2}, []workload.ModelName{"g2"}, 1},
	} {
		w := newWorld(t)
		w.nodeBusyFor("n1", "g1", 2, c.g1...)
		w.nodeBusyFor("n2", "g2", 2, c.g2...)
		id := w.submit("gang", 2, "1", func(s *workload.Spec) { s.Gang.Models = c.models })
		h, held := w.composed().gangHolds.holdOf(id)
		expect.Equal(t, name+": holds", held, true)
		expect.Equal(t, name+": class", h.class, c.want)
	}
}

func TestOnlyAGangThatCouldStartHoldsGPUs(t *testing.T) {
	for name, c := range map[string]struct {
		policy, bid string
		want        int
	}{
		"outbid by a coin":        {southSite, "0.029", 0},
		"ties with a coin":        {southSite, "0.03", 1},
		"outbid, but guaranteed":  {tenant("default", 3, 0), "0.01", 1},
		"at its tenant's limit":   {tenant("default", 0, 3), "1", 1},
		"over its tenant's limit": {tenant("default", 0, 2), "1", 0},
		"at the cap":              {curtail("600W"), "1", 1},
		"over the cap":            {curtail("599W"), "1", 0},
	} {
		w := newWorld(t, c.policy)
		w.nodeBusyFor("n1", "g1", 2, 1)
		w.submit("gang", 2, c.bid)
		expect.Equal(t, name, len(w.holdsWithoutOwners()), c.want)
		expect.Equal(t, name+": GPUs of another tenant", w.composed().devicesOf("lab"), 0)
	}
}

func TestAJobWhoseTurnHasComeHoldsEvenFreeGPUs(t *testing.T) {
	w := worldOfG1(t, 2)
	w.submit("old", 1, "1")
	w.overtake(2)
	w.pass(turnAfter - time.Minute)
	expect.Equal(t, "before its turn", w.holdsWithoutOwners(), nil)
	w.pass(time.Minute)
	expect.Equal(t, "at its turn", w.holdsWithoutOwners(), []hold{{width: 1, free: 1, kept: map[int]int{0: 1}, at: w.at}})
	w.submit("critical", 1, "1", w.due(time.Minute), limit(time.Minute))
	expect.Equal(t, "holds with a critical job", len(w.holdsWithoutOwners()), 2)
}

func TestOnlyTheStrongestKindsMayHoldGPUs(t *testing.T) {
	w := newWorld(t)
	w.nodeBusyFor("n1", "g1", 2, 1)
	w.submit("gang", 2, "1")
	for i := range maxLooks - 1 {
		w.submit("single", 1, fmt.Sprint(2+i))
	}
	expect.Equal(t, "holds of the last kind in view", len(w.holdsWithoutOwners()), 1)
	w.submit("single", 1, "100")
	expect.Equal(t, "holds of the next kind", w.holdsWithoutOwners(), nil)
}

func TestTheGPUsOfAJobThatEndsNowCountAsFree(t *testing.T) {
	w := newWorld(t)
	w.nodeBusyFor("n1", "g1", 3, 1, 2)
	w.pass(time.Hour)
	w.submit("gang", 3, "2")
	expect.Equal(t, "holds", w.holdsWithoutOwners(), []hold{{width: 3, free: 2, kept: map[int]int{0: 2}, at: freeAfterHours(2)}})
	b := w.composed()
	expect.Equal(t, "free in the class", b.inventory.freeDevices(b.excluded), []int{2})
	expect.Equal(t, "free on the node", b.dwell.room([]int{0}, []workload.NodeID{"n1"}, 0), 2)
}

func TestABoundGangHoldsTheNodesOfItsCheckpoint(t *testing.T) {
	w := newWorld(t)
	w.nodeBusyFor("n1", "g1", 2, 2, 3)
	w.nodeBusyFor("n2", "g1", 2, 1)
	w.submitBound(2, "1", "n1")
	expect.Equal(t, "holds", w.holdsWithoutOwners(), []hold{{width: 2, kept: map[int]int{0: 0}, at: freeAfterHours(3)}})
}

func TestAGangOfSmallSharesLeavesTheRestOfItsNodes(t *testing.T) {
	for _, perNode := range []int{0, 1} {
		w := worldOfG1(t, 8)
		w.submit("full", 8, "1", onOneNode)
		w.run()
		w.node("n2", "north", "g1", 8)
		gang := w.submit("gang", 2, "1", gangPerNode(1))
		w.pass(time.Minute)
		w.submitSingles(8, "1", gangPerNode(perNode))
		expect.Equal(t, "small jobs that start", len(w.run().Starts), 7)
		w.settled()
		w.finishOldest()
		w.run()
		w.wantPhase(workload.Active, gang)
	}
}

func TestAJobThatWouldPayOnlyOnHeldGPUsNamesTheHold(t *testing.T) {
	w := newWorld(t, "{kind: Tariff, name: dear, currency: USD, bands: [{price: 1 USD/kWh}]}", "{kind: Site, name: south, zone: UTC, tariff: dear, power: {cooling: {pue: 1}}}")
	w.nodeBusyFor("n1", "g1", 2, 1)
	w.node("s1", "south", "g1", 1)
	w.submit("gang", 2, "1")
	pays, loses := w.submit("pays", 1, "0.1"), w.submit("loses", 1, "0.001")
	w.run()
	expect.Equal(t, "the job that would pay there", w.s.Jobs.At(pays).Reason.Code, workload.CodeReserved)
	expect.Equal(t, "the job that pays nowhere", w.s.Jobs.At(loses).Reason.Code, workload.CodePrice)
}
