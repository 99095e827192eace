package planner

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// gangsAcrossRacks has two racks with wide caps, so that they form two classes. Each has two nodes of two GPUs and 100 GiB.
func gangsAcrossRacks(t *testing.T) *world {
	w := newWorld(t, northWith("power: {halls: [{name: a, racks: [{name: r1, cap: 90kW}, {name: r2, cap: 90kW}]}]}"))
	for n := range 4 {
		w.machine(fmt.Sprint("n", n+1), fmt.Sprint("north/a/r", n/2+1), 2)
	}
	return w
}

func TestAGangAcrossClassesTakesOnlyAsManyGPUsOfANodeAsItsMemoryAllows(t *testing.T) {
	w := gangsAcrossRacks(t)
	expect.Equal(t, "nodes", w.nodesOf(w.startNow(4, "1", memoryPerGPU(60))), "[n1 n2 n3 n4]")
}

func TestAProposalLeavesTheMemoryOfAStrongerGangsProposal(t *testing.T) {
	w := gangsAcrossRacks(t)
	w.submit("first", 3, "2", memory(60), gangPerNode(1))
	id := w.submit("second", 3, "1", memory(40), gangPerNode(1))
	b := w.composed()
	free := (&offerBuilder{base: b.base, filter: b.filter, excluded: b.excluded, inventory: b.inventory, paces: b.paces, dwell: b.dwell,
		values: b.values, headroom: b.headroom, proposers: map[int]*proposer{}}).proposerFor(0)
	free.propose(b.filter.request(w.s.Jobs.Ref(id-1)), []int{3}, nil)
	var gib []int64
	for node := range 4 {
		gib = append(gib, free.unclaimed.freeOn(node).Memory>>30)
	}
	slices.Sort(gib)
	expect.Equal(t, "GiB left", gib, []int64{40, 40, 40, 100})
}

func TestAGangAcrossClassesAvoidsTheNodeThatLacksItsMemory(t *testing.T) {
	w := gangsAcrossRacks(t)
	w.wantOn(w.startNow(1, "9", memory(60)), "n1")
	expect.Equal(t, "nodes", w.nodesOf(w.startNow(3, "1", memory(70), gangPerNode(1))), "[n2 n3 n4]")
}

// Every GPU has a job. Those on n1 are the cheapest, but a protected one keeps most of that node's memory.
func TestAGangAcrossClassesCountsTheMemoryThatItsVictimsLeave(t *testing.T) {
	w := gangsAcrossRacks(t)
	w.startNow(1, "1", memory(60), protectedFor(9*time.Hour))
	w.startNow(1, "0.1", memory(10))
	for range 3 {
		w.startNow(2, "1", memory(60), gangPerNode(2))
	}
	w.pass(11 * time.Minute)
	id := w.submit("gang", 3, "9", memory(70), gangPerNode(1))
	b := w.composed()
	var proposed []string
	for _, o := range b.offering.offers {
		if len(o.pinned) > 1 {
			var nodes []int
			for _, s := range o.pinned {
				for _, on := range s.on {
					nodes = append(nodes, on.Node)
				}
			}
			proposed = append(proposed, fmt.Sprint(nodes))
		}
	}
	expect.Equal(t, "proposed nodes", slices.Compact(proposed), []string{"[1 2 3]"})
	w.run()
	expect.Equal(t, "nodes", w.nodesOf(id), "[n2 n3 n4]")
}

func TestGangsWithOtherRequestsShareNoSearch(t *testing.T) {
	seen := map[string]workload.Request{}
	for _, request := range []workload.Request{{}, {Memory: workload.HostShare{Amount: 8}}, {Memory: workload.HostShare{Amount: 8, PerGPU: true}},
		{Memory: workload.HostShare{Amount: 16}}, {CPUs: workload.HostShare{Amount: 8}}} {
		key := gangSearch{request: request}.key()
		if other, known := seen[key]; known {
			t.Errorf("got one key for %+v and %+v, want two", request, other)
		}
		seen[key] = request
	}
}

func TestAGangAcrossClassesReturnsToItsOtherNodesAfterALoss(t *testing.T) {
	w := gangsAcrossRacks(t)
	id := w.submit("gang", 3, "1", gangPerNode(1))
	w.patchJob(id, func(j *state.Job) {
		j.Attempts = []state.Attempt{{Number: 1, Phase: workload.Lost, Devices: []workload.DeviceID{"gone/0", "n3/1", "n4/1"}}}
	})
	w.run()
	expect.Equal(t, "its last two nodes", w.current(id).Devices[1].Node()+" "+w.current(id).Devices[2].Node(), "n3 n4")
}

// The stronger gang has claimed three GPUs in its proposal, so the weaker one must contest them.
func TestAContestedProposalAvoidsTheNodeThatLacksItsMemory(t *testing.T) {
	w := gangsAcrossRacks(t)
	w.wantOn(w.startNow(1, "9", memory(60)), "n1")
	w.submit("stronger", 6, "2", gangPerNode(2))
	id := w.submit("weaker", 3, "1", memory(70), gangPerNode(1))
	b := w.composed()
	_, offered := b.offering.jobAt[id]
	expect.Equal(t, "the weaker gang has an offer", offered, true)
}
