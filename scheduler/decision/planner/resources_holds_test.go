package planner

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAHoldForMemoryBeginsWhenEnoughJobsHaveLeft(t *testing.T) {
	for gib, hours := range map[int64]time.Duration{20: 1, 21: 2, 50: 4, 100: 9} {
		w := newWorld(t)
		w.machine("n1", "north", 10)
		for h := range time.Duration(9) { // Job n has 10 GiB for n hours.
			w.startNow(1, "1", memory(10), limit((h+1)*time.Hour))
		}
		got := w.holdSummaryOf(w.submit("big", 1, "1", memory(gib)))
		expect.Equal(t, fmt.Sprint(gib, " GiB"), got, holdSummary{0, freeAfterHours(hours), []workload.JobID{workload.JobID(hours)}})
	}
}

func TestAHoldNamesTheJobsThatHaveItsMemoryBeforeThoseWithItsGPUs(t *testing.T) {
	w := newWorld(t)
	w.machine("n1", "north", 3)
	w.startNow(1, "1", limit(time.Hour))
	holder := w.startNow(1, "1", memory(60), limit(2*time.Hour))
	got := w.holdSummaryOf(w.submit("gang", 2, "1", memory(70)))
	expect.Equal(t, "hold", got, holdSummary{0, freeAfterHours(2), []workload.JobID{holder}})
}

func TestAHoldWaitsForTheMemoryOfAJobThatStartsNow(t *testing.T) {
	w := newWorld(t)
	w.machine("n1", "north", 3)
	w.startNow(1, "1", limit(time.Hour))
	w.startNow(1, "1", limit(2*time.Hour))
	w.submit("critical", 1, "1", memory(60), w.due(3*time.Hour), limit(3*time.Hour))
	expect.Equal(t, "start", w.holdSummaryOf(w.submit("gang", 2, "1", memory(70))).at, freeAfterHours(3))
}

func TestAHoldWithoutAKnownStartPrefersTheNodeThatLacksOnlyGPUs(t *testing.T) {
	w := newWorld(t)
	w.machine("n1", "north", 2)
	w.startNow(2, "1", memory(60))
	w.machine("n2", "north", 2)
	nearest := w.startNow(2, "1", memory(30))
	expect.Equal(t, "hold", w.holdSummaryOf(w.submit("gang", 2, "1", memory(70), gangPerNode(2))), holdSummary{0, never, []workload.JobID{nearest}})
}

func TestAHoldWithoutAKnownStartLeavesTheFreeGPUsOfItsNode(t *testing.T) {
	w := newWorld(t)
	w.machine("n1", "north", 2)
	onFirstGPU := w.startNow(1, "1")
	w.startNow(1, "1", memory(60))
	w.finish(onFirstGPU)
	w.submit("big", 1, "1", memory(70))
	small := w.submit("small", 1, "0.9")
	w.run()
	w.wantPhase(workload.Active, small)
}

// The node has 100 GiB. The running job has its part for four hours, and the gang needs its own after that.
func TestAWeakerJobOnAHeldNodeMustFitNowAndAtTheHoldsStart(t *testing.T) {
	for name, c := range map[string]struct {
		runs, holds, asks int64
		want              bool
	}{
		"fits both times":    {40, 70, 30, true},
		"too big for later":  {40, 70, 31, false},
		"too big for now":    {80, 30, 21, false},
		"just fits now":      {80, 30, 20, true},
		"a hold without any": {40, 0, 60, true},
	} {
		w := newWorld(t)
		w.machine("n1", "north", 4)
		w.startNow(2, "1", memory(c.runs), limit(4*time.Hour))
		w.submit("gang", 3, "1", memory(c.holds), gangPerNode(3))
		id := w.submit("weaker", 1, "0.9", memory(c.asks))
		expect.Equal(t, name, len(w.composed().gangHolds.opened[id]) > 0, c.want)
	}
}

// The holds need 75 GiB together. The node has 70 GiB at the start of the first, and 100 GiB at that of the second.
func TestTheTighterOfTwoHoldsLimitsAWeakerJobsMemory(t *testing.T) {
	for gib, want := range map[int64]bool{0: true, 5: false} {
		w := newWorld(t)
		w.machine("n1", "north", 8)
		w.startNow(1, "1", memory(60), limit(time.Hour))
		w.startNow(1, "1", memory(30), limit(2*time.Hour))
		w.submit("first", 1, "1", memory(50))
		w.submit("second", 1, "0.9", memory(25))
		id := w.submit("weaker", 1, "0.8", memory(gib))
		expect.Equal(t, fmt.Sprint("the node is open to ", gib, " GiB"), len(w.composed().gangHolds.opened[id]) > 0, want)
	}
}

func TestASearchBesideHoldsSkipsTheHeldNodesThatAreClosedToItsJob(t *testing.T) {
	const job = 7
	holds := &gangHolds{holds: []hold{{nodes: []int{2}}, {nodes: []int{0, 1}}, {nodes: []int{3}}},
		inTheWay: map[workload.JobID]holdSet{job: 0b011}, opened: map[workload.JobID][]int{job: {1}}}
	search := roomSearch{job: job}.on([]int{0, 1, 2, 3}).beside(holds)
	got := slices.DeleteFunc([]int{0, 1, 2, 3, 4}, func(node int) bool { return !search.allows(node) })
	expect.Equal(t, "nodes", got, []int{1, 3})
}

func TestAHoldWaitsForTheMemoryOfAJobOnAnotherModel(t *testing.T) {
	w := newWorld(t)
	w.do(state.Command{Node: &state.NodeRegistered{Node: "n1", Boot: "b1", Instance: "i1", Address: "n1:1", Site: "north", Paces: true,
		Machine: workload.Machine{Memory: 100 << 30, Processors: 16},
		Devices: []workload.Device{device("n1", 0, "g1"), device("n1", 1, "g1"), device("n1", 2, "g2")}}})
	w.startNow(1, "1", gangOfModel("g1"), limit(time.Hour))
	w.startNow(1, "1", gangOfModel("g2"), memory(60), limit(2*time.Hour))
	expect.Equal(t, "start", w.holdSummaryOf(w.submit("big", 2, "1", gangOfModel("g1"), memory(70))).at, freeAfterHours(2))
}

// The gang draws 600 W, and the third GPU 20 W.
func TestAnExchangeCountsTheIdleDrawOfAParkedGPUOnce(t *testing.T) {
	w := newWorld(t, northHaving("power: {cap: 620W}"))
	w.drop(config.KindPool, "kas")
	w.drop(config.KindPool, "rvn")
	w.machine("n1", "north", 3)
	w.startNow(1, "1", memory(70), savesOften)
	gang := w.submit("gang", 2, "9", memory(70))
	w.run()
	w.run()
	w.wantPhase(workload.Active, gang)
}
