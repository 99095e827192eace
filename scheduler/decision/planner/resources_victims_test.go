package planner

import (
	"fmt"
	"path"
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// runningWithMemory is a job of one GPU on a given node.
type runningWithMemory struct {
	node, bid string
	gib       int64
}

// nodesRunning adds a node with four GPUs for each "name" or "hall/name", and lets the jobs run there beyond their dwell.
// Own work has a low priority.
func nodesRunning(t *testing.T, jobs []runningWithMemory, policy ...string) *world {
	w := newWorld(t, policy...)
	for _, j := range jobs {
		hall, name := path.Split(j.node)
		if !w.s.Nodes.Has(workload.NodeID(name)) {
			w.machine(name, "north/"+hall, 4)
		}
		id := w.submit("runs", 1, j.bid, memory(j.gib), ckpt("/data/ck"))
		if j.bid == "0" {
			w.patchJob(id, func(j *state.Job) { low(&j.Spec) })
		}
		w.patchJob(id, func(j *state.Job) { j.CheckpointNodes = []workload.NodeID{workload.NodeID(name)} })
		w.run()
		w.wantOn(id, workload.NodeID(name))
	}
	w.pass(11 * time.Minute)
	return w
}

func (w *world) victimsFor(id workload.JobID) []workload.JobID {
	if x := w.composed().exchanges.of(id); x != nil {
		return slices.Sorted(slices.Values(x.victims))
	}
	return nil
}

func TestAJobThatLacksMemoryStopsTheJobsThatLoseLeast(t *testing.T) {
	type on = runningWithMemory
	for name, c := range map[string]struct {
		running []on
		gpus    int
		bid     string
		want    []workload.JobID
	}{
		"the cheaper node":                      {[]on{{"n1", "2", 60}, {"n2", "1", 60}}, 1, "9", []workload.JobID{2}},
		"the cheaper hall":                      {[]on{{"a/n1", "2", 60}, {"b/n2", "1", 60}}, 1, "9", []workload.JobID{2}},
		"two cheap jobs before a dear one":      {[]on{{"n1", "3", 80}, {"n2", "1", 40}, {"n2", "1", 40}}, 1, "9", []workload.JobID{2, 3}},
		"one job before two that lose more":     {[]on{{"n1", "2", 40}, {"n1", "2", 40}, {"n2", "3", 80}}, 1, "9", []workload.JobID{3}},
		"victims that lose too much together":   {[]on{{"n1", "2", 40}, {"n1", "2", 40}}, 1, "3", nil},
		"an equal bid, however wide":            {[]on{{"n1", "2", 60}}, 3, "2", nil},
		"a bid that does not repay the loss":    {[]on{{"n1", "2", 60}}, 1, "2.01", nil},
		"a stronger job has too much":           {[]on{{"n1", "20", 40}, {"n1", "1", 40}}, 1, "9", nil},
		"own work":                              {[]on{{"n1", "0", 60}}, 1, "0.04", []workload.JobID{1}},
		"own work, for a bid that a coin beats": {[]on{{"n1", "0", 60}}, 1, "0.01", nil},
		"a gang across two nodes":               {[]on{{"n1", "1", 60}, {"n2", "1", 60}, {"n3", "2", 60}}, 6, "9", []workload.JobID{1, 2}},
		"a gang beside a node that never fits":  {[]on{{"n1", "90", 60}, {"n2", "1", 60}}, 2, "9", []workload.JobID{2}},
	} {
		w := nodesRunning(t, c.running)
		expect.Equal(t, name, w.victimsFor(w.submit("big", c.gpus, c.bid, memory(70))), c.want)
	}
}

func TestAGuaranteeTakesMemoryFromAnyBid(t *testing.T) {
	w := nodesRunning(t, []runningWithMemory{{"n1", "9", 60}}, tenant("lab", 1, 0))
	expect.Equal(t, "victims", w.victimsFor(w.submit("big", 1, "0.01", memory(70), of("lab"))), []workload.JobID{1})
}

func TestNoJobStopsForMemoryWhereItsSuccessorMayNotStart(t *testing.T) {
	w := nodesRunning(t, []runningWithMemory{{"n1", "1", 60}}, "{kind: Tenant, name: lab, budget: 1 USD/month}")
	w.sizedNode("other", "north", "g2", 2, workload.Machine{Memory: 10 << 30})
	expect.Equal(t, "victims of a job for another model", w.victimsFor(w.submit("big", 1, "9", memory(70), gangOfModel("g2"))), nil)
	expect.Equal(t, "victims of a job over its budget", w.victimsFor(w.submit("big", 1, "9", memory(70), of("lab"))), nil)
}

func TestOfJobsThatDifferOnlyInTheirLimitsOneSeeksVictimsInARound(t *testing.T) {
	w := nodesRunning(t, []runningWithMemory{{"n1", "1", 60}, {"n2", "1", 60}, {"n3", "1", 60}})
	short, long := w.submit("short", 1, "9", memory(70), limit(time.Hour)), w.submit("long", 1, "9", memory(70), limit(2*time.Hour))
	other := w.submit("other", 1, "9", memory(71))
	expect.Equal(t, "victims", []int{len(w.victimsFor(short)), len(w.victimsFor(long)), len(w.victimsFor(other))}, []int{1, 0, 1})
}

func TestARoundSeeksVictimsForALimitedNumberOfKinds(t *testing.T) {
	for hopeless, want := range map[int][]workload.JobID{maxVictimSearches - 1: {1}, maxVictimSearches: nil} {
		w := nodesRunning(t, []runningWithMemory{{"n1", "1", 60}})
		for n := range hopeless {
			w.submit("too-big", 1, "10", memory(101+int64(n)))
		}
		expect.Equal(t, fmt.Sprint("victims behind ", hopeless, " kinds"), w.victimsFor(w.submit("big", 1, "9", memory(70))), want)
	}
}

func TestTheCheapestJobOfARankDecidesWhetherASearchForVictimsPays(t *testing.T) {
	w := nodesRunning(t, []runningWithMemory{{"n1", "1", 60}})
	w.pass(20 * time.Hour)
	w.machine("n2", "north", 4)
	w.startNow(1, "1", memory(60))
	w.pass(time.Hour)
	w.machine("n3", "north", 4)
	cheapest := w.startNow(1, "1", memory(60))
	w.pass(11 * time.Minute)
	expect.Equal(t, "victims", w.victimsFor(w.submit("big", 1, "1.5", memory(70))), []workload.JobID{cheapest})
}

func TestAVictimOnTwoNodesCountsOnce(t *testing.T) {
	w := newWorld(t)
	w.machine("n1", "north", 4)
	w.machine("n2", "north", 4)
	victim := w.startNow(4, "1", memory(60), gangPerNode(2))
	w.pass(11 * time.Minute)
	id := w.submit("big", 4, "2", memory(70), gangPerNode(2))
	var own []int
	for _, dev := range w.current(victim).Devices {
		i, _ := w.composed().inventory.place(dev)
		own = append(own, i)
	}
	expect.Equal(t, "exchanges", w.composed().exchanges, exchanges{{job: id, devices: own, victims: []workload.JobID{victim}}})
}

// The job needs 600 W, its victim gives up 300 W and the miner beside it 200 W. Two more miners work on n2.
func TestAnExchangeTakesMinersPowerOnlyIfItRepaysThem(t *testing.T) {
	for name, c := range map[string]struct {
		cap, bid, tenant string
		want             bool
	}{
		"unused power":                {"1000W", "0.033", "default", true},
		"miners that it repays":       {"999W", "1", "default", true},
		"miners that it cannot repay": {"900W", "0.033", "default", false},
		"a guarantee":                 {"900W", "0.001", "lab", true},
	} {
		w := newWorld(t, tenant("lab", 2, 0), northWith("power: {cap: "+c.cap+"}"))
		w.machine("n1", "north", 2)
		w.startNow(1, "0.032", memory(60))
		w.sizedNode("n2", "north", "g1", 2, workload.Machine{Memory: 10 << 30})
		w.run()
		w.pass(time.Hour)
		expect.Equal(t, name, w.victimsFor(w.submit("wide", 2, c.bid, memory(70), of(c.tenant))) != nil, c.want)
	}
}

// Each exchange adds 280 W for a parked GPU to the 680 W of two nodes.
func TestExchangesShareTheUnusedPower(t *testing.T) {
	for watts, want := range map[string]int{"1300W": 2, "1239W": 1} {
		w := newWorld(t, noMining, northWith("power: {cap: "+watts+"}"))
		for _, node := range []string{"n1", "n2"} {
			w.machine(node, "north", 3)
			w.startNow(1, "1", memory(60))
		}
		w.pass(11 * time.Minute)
		w.submit("first", 2, "9", memory(70), gangPerNode(2))
		w.submit("second", 2, "8", memory(70), gangPerNode(2))
		expect.Equal(t, "exchanges under "+watts, len(w.composed().exchanges), want)
	}
}

func TestOnlyTheHostsMinersBeyondTheirDwellGiveUpPowerForAnExchange(t *testing.T) {
	w := newWorld(t, customer("acme", "energy: 0.08 USD/kWh"))
	w.node("acme", "north", "a1", 1)
	w.node("old", "north", "g1", 2)
	w.startNow(1, "1")
	w.pass(time.Hour)
	w.node("young", "north", "g1", 1)
	w.run()
	b := w.composed()
	match := exchangeBuilder{base: b.base, inventory: b.inventory, dwell: b.dwell}
	got := map[workload.NodeID]int64{}
	for i, id := range b.inventory.devices {
		got[id.Node()] += match.yieldingWatts(i)
	}
	expect.Equal(t, "watts", got, map[workload.NodeID]int64{"acme": 0, "old": 200 - 20, "young": 0})
}

func TestABoundJobTakesNoPlaceThatItDoesNotRepay(t *testing.T) {
	for bid, want := range map[string]int{"9": 1, "0.21": 0} {
		w, _, _, _ := exchangeable(t, bid)
		expect.Equal(t, "exchanges at a bid of "+bid, len(w.composed().exchanges), want)
		expect.Equal(t, "exchanges that a target has refused", w.composedOn(terms{noExchanges: true}).exchanges, nil)
	}
}

func TestAJobThatLackedMemoryStopsNobodyOnceANodeHasRoom(t *testing.T) {
	w := nodesRunning(t, []runningWithMemory{{"n1", "1", 60}})
	big := w.submit("big", 1, "9", memory(70))
	w.patchJob(big, func(j *state.Job) { j.Reason = workload.Why(workload.CodeNodeResources) })
	w.machine("n2", "north/", 4)
	w.run()
	w.wantOn(big, "n2")
	w.wantOn(1, "n1")
}
