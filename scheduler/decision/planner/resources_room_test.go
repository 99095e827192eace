package planner

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// gibFreeAfter returns the free memory of each node once some exchanges are done.
func gibFreeAfter(rs *resources, done exchanges) (gib []int64) {
	for _, free := range rs.after(done) {
		gib = append(gib, free.Memory>>30)
	}
	return gib
}

func TestABoardCountsMemoryOnlyIfAWaitingJobAsksForSome(t *testing.T) {
	w := newWorld(t)
	w.machine("n1", "north", 2)
	w.startNow(1, "1", memory(60))
	w.submit("plain", 1, "1")
	expect.Equal(t, "counts memory", w.composed().resources != nil, false)
}

func TestAJobOutsideTheDecisionKeepsItsMemory(t *testing.T) {
	w := newWorld(t)
	w.machine("n0", "north", 1)
	w.startNow(1, "1", memory(30))
	w.machine("n1", "north", 3)
	id := w.startNow(1, "1", memory(60))
	plain := w.startNow(1, "1")
	w.set(overrideNamed("freeze-node", "scope: {node: n0}, freeze: true"),
		overrideNamed("freeze-gpu", "scope: {device: "+string(w.current(id).Devices[0])+"}, freeze: true"))
	waits := w.submit("waits", 1, "1", memory(70))
	b := w.composed()
	node := b.inventory.nodeAt["n1"]
	expect.Equal(t, "users of n1", b.resources.users[node], []nodeUser{{entry: b.entryOf(id), gpus: 1, device: decide.None}})
	expect.Equal(t, "free memory of n1", gibFreeAfter(b.resources, nil)[node], 40)
	w.run()
	w.wantPhase(workload.Active, plain)
	w.wantJob(waits, workload.Queued, workload.CodeNodeResources)
}

func TestAnExchangeMovesMemoryFromItsVictimsToItsJob(t *testing.T) {
	w := newWorld(t)
	w.machine("n1", "north", 3)
	victim := w.startNow(1, "1", memory(60))
	w.startNow(1, "1", memory(10))
	w.machine("n2", "north", 1)
	id := w.submit("next", 2, "1", memoryPerGPU(35))
	rs := w.composed().resources
	expect.Equal(t, "before", gibFreeAfter(rs, nil), []int64{30, 100})
	expect.Equal(t, "after", gibFreeAfter(rs, exchanges{{job: id, devices: []int{0, 2}, victims: []workload.JobID{victim}}}), []int64{20, 100})
}

// twoClassesWithDwell has two nodes, each with one GPU in each of two classes. The GPUs have just begun to mine.
func twoClassesWithDwell(t *testing.T) *world {
	w := newWorld(t)
	for _, node := range []string{"n1", "n2"} {
		w.machine(node, "north", 2)
		w.judge(workload.DeviceID(node+"/1"), func(d *workload.Device) { d.PowerRange.Min = 100 })
	}
	w.run()
	return w
}

// submitAnswered queues a job that a round has already made wait, so that it ends no dwell.
func (w *world) submitAnswered(gpus int, bid string, edits ...func(*workload.Spec)) workload.JobID {
	id := w.submit("waits", gpus, bid, edits...)
	w.patchJob(id, func(j *state.Job) { j.Reason = workload.Why(workload.CodePrice) })
	return id
}

func TestASearchForRoomCountsGPUsInTheirDwellOnlyOnRequest(t *testing.T) {
	w := twoClassesWithDwell(t)
	id := w.submitAnswered(1, "1", memory(70))
	rs, j := w.composed().resources, w.s.Jobs.Ref(id)
	for _, c := range []struct {
		width, perNode int
		classes        []int
		inDwell, want  bool
	}{
		{1, 0, []int{0}, false, false}, {1, 0, []int{0}, true, true},
		{1, 0, []int{0, 1}, false, false}, {4, 2, []int{0, 1}, true, true}, {2, 2, []int{0}, true, false},
	} {
		q := rs.searchFor(j, c.width)
		q.perNode = c.perNode
		q.inDwell = c.inDwell
		expect.Equal(t, fmt.Sprintf("%+v", c), rs.hasRoom(q, c.classes...), c.want)
	}
}

func TestAJobWithRoomBehindADwellWaitsOnlyForThatDwell(t *testing.T) {
	w := twoClassesWithDwell(t)
	id := w.submitAnswered(1, "1", memory(70))
	b := w.composed()
	e, c := b.entryOf(id), b.filter.candidate(b.filter.request(w.s.Jobs.Ref(id)), 0)
	reserve := gangHoldBuilder{filter: b.filter, inventory: b.inventory, gangHolds: b.gangHolds}
	offers := offerBuilder{base: b.base, filter: b.filter, inventory: b.inventory}
	match := exchangeBuilder{base: b.base, filter: b.filter}
	expect.Equal(t, "has room", b.resources.hasRoomFor(c), true)
	expect.Equal(t, "fits without stops", b.resources.fitsWithoutStops(e, new(c.offer())), true)
	expect.Equal(t, "uses up what holds leave", reserve.findsResources(b.queue.memberOf(id), 0), true)
	expect.Equal(t, "has room outside n1", offers.hasResourcesElsewhere(e.job, 0, []int{0}), true)
	expect.Equal(t, "needs victims", match.needsVictims(b.queue.memberOf(id), startRequest{job: e.job, bound: true}), false)
	expect.Equal(t, "reason", b.filter.whyNoResources([]candidate{c}).Code, workload.CodeDwell)
}

func TestAJobLacksOnlyMemoryIfSuitableGPUsAreVacant(t *testing.T) {
	for name, c := range map[string]struct {
		gpus int
		gib  int64
		want bool
	}{"room": {1, 40, false}, "too little memory": {1, 41, true}, "too few GPUs": {2, 41, false}} {
		w := newWorld(t)
		w.machine("n1", "north", 2)
		w.startNow(1, "1", memory(60))
		w.sizedNode("other", "north", "g2", 2, workload.Machine{})
		j := w.s.Jobs.Ref(w.submit("waits", c.gpus, "1", memory(c.gib), gangOfModel("g1")))
		rs := w.composed().resources
		expect.Equal(t, name, rs.lacksOnlyResources(j, rs.searchFor(j, c.gpus)), c.want)
	}
}

func TestAnOfferFitsWithoutStopsUpToTheLastByte(t *testing.T) {
	for gib, want := range map[int64]bool{0: true, 20: true, 21: false} {
		w := newWorld(t)
		w.machine("n1", "north", 3)
		w.startNow(1, "1", memory(60))
		w.machine("n2", "north", 2)
		w.submit("counts", 1, "0.001", memory(1))
		id := w.submit("waits", 2, "1", memoryPerGPU(gib))
		b := w.composed()
		onN1 := b.filter.candidateOn(b.filter.request(w.s.Jobs.Ref(id)), []int{1, 2})
		expect.Equal(t, fmt.Sprint(gib, " GiB for each GPU of n1"), b.resources.fitsWithoutStops(b.entryOf(id), new(onN1.offer())), want)
	}
}

func TestOnlyNodesThatCouldBeLargeEnoughAreWorthAVictim(t *testing.T) {
	for gib, want := range map[int64]bool{100: true, 101: false} {
		w := newWorld(t)
		w.machine("n1", "north", 1)
		w.startNow(1, "1")
		id := w.submit("waits", 1, "1", memoryPerGPU(gib))
		b := w.composed()
		expect.Equal(t, fmt.Sprint(gib, " GiB"), b.resources.needsVictim(b.filter.candidate(b.filter.request(w.s.Jobs.Ref(id)), 0)), want)
	}
}

// The replica keeps 60 of n1's 100 GiB with one of its GPUs. n2 has one GPU and 50 GiB.
func TestARestartingReplicasMemoryComesOnlyWithItsGPU(t *testing.T) {
	w := newWorld(t, "{kind: Tenant, name: default, billing: internal}")
	w.machine("n1", "north", 2)
	replica := w.serveModel(model{name: "chat", gpus: 1, min: 1, replicas: 1, memory: 60})[0]
	own := w.current(replica).Devices[0]
	w.crash(replica)
	w.sizedNode("n2", "north", "g1", 1, workload.Machine{Memory: 50 << 30})
	j := w.s.Jobs.Ref(w.submit("waits", 1, "0", memory(70)))
	b := w.composed()
	rs, classes := b.resources, b.inventory.groups[0].classes
	for _, id := range w.s.DeviceIDs() {
		i, _ := b.inventory.place(id)
		expect.Equal(t, "the job fits on "+string(id), rs.fitsOn(j, []int{i}), id == own)
	}
	for name, c := range map[string]struct {
		job       workload.JobID
		displaces func(workload.JobID) bool
		node      int
		want      int64
	}{
		"the replica":                 {replica, nil, 0, 60},
		"the replica on another node": {replica, nil, 1, 0},
		"another job":                 {j.ID, nil, 0, 0},
		"a job that may displace it":  {j.ID, func(workload.JobID) bool { return true }, 0, 60},
		"a job that may not":          {j.ID, func(workload.JobID) bool { return false }, 0, 0},
	} {
		expect.Equal(t, "GiB for "+name, rs.keptFor(&roomSearch{job: c.job, displaces: c.displaces}, c.node, classes).Memory>>30, c.want)
	}
}

func TestAJobThatLacksResourcesNamesTheNearestNode(t *testing.T) {
	type node struct{ gpus, gib, cpus int }
	for name, c := range map[string]struct {
		nodes      []node
		lacks, has string
	}{
		"more memory, but far too few CPUs": {[]node{{2, 100, 1}, {2, 60, 16}, {2, 50, 16}}, "80.0 GiB of memory", "60.0 GiB"},
		"less memory, and far too few CPUs": {[]node{{2, 70, 16}, {2, 75, 1}, {2, 72, 2}}, "80.0 GiB of memory", "70.0 GiB"},
		"two equally near":                  {[]node{{2, 100, 4}, {2, 90, 4}, {2, 40, 16}}, "8 CPUs", "4 CPUs"},
		"exactly its memory":                {[]node{{2, 80, 4}}, "8 CPUs", "4 CPUs"},
		"exactly its CPUs":                  {[]node{{2, 60, 8}}, "80.0 GiB of memory", "60.0 GiB"},
		"a nearer node has too few GPUs":    {[]node{{1, 70, 16}, {2, 60, 16}}, "80.0 GiB of memory", "60.0 GiB"},
		"one of its two nodes has enough":   {[]node{{2, 100, 16}, {2, 60, 16}}, "80.0 GiB of memory", "60.0 GiB"},
	} {
		w := newWorld(t)
		for i, n := range c.nodes {
			w.sizedNode(fmt.Sprint("n", i), "north", "g1", n.gpus, workload.Machine{Memory: int64(n.gib) << 30, Processors: n.cpus})
		}
		j := w.s.Jobs.Ref(w.submit("waits", 2, "1", memory(80), cpus(8), gangPerNode(2)))
		b := w.composed()
		var classes []int
		for ci := range b.inventory.classes {
			classes = append(classes, ci)
		}
		got := b.resources.lackingFigures(j, b.resources.searchFor(j, 2), classes)
		expect.Equal(t, name, got, []workload.Figure{workload.FigLacks.Of(c.lacks), workload.FigNearestNodeHas.Of(c.has)})
	}
}

func TestAJobWhoseObstacleIsGoneCountsAsArrived(t *testing.T) {
	for name, c := range map[string]struct {
		why  workload.Reason
		gib  int64
		want bool
	}{
		"memory that has come free":    {workload.Why(workload.CodeNodeResources), 100, true},
		"a price":                      {workload.Why(workload.CodePrice), 100, false},
		"a hold that is gone":          {workload.Why(workload.CodeReserved, workload.FigFreeOfIt.Of(1)), 0, true},
		"memory that it needs no more": {workload.Why(workload.CodeNodeResources), 0, false},
		"nothing yet":                  {workload.Why(workload.CodeNew), 0, true},
	} {
		w := newWorld(t)
		w.machine("n1", "north", 1)
		id := w.submit("waits", 1, "1", memory(c.gib))
		w.patchJob(id, func(j *state.Job) { j.Reason = c.why })
		b := w.composed()
		expect.Equal(t, "counts as arrived after "+name, b.Problem.Jobs[b.offering.jobAt[id]].Arrived, c.want)
	}
}

func TestAnImmediateStartMayTakeTheLastMemoryOfANode(t *testing.T) {
	for gib, want := range map[int64]int{40: 1, 41: 0} {
		w := newWorld(t)
		w.machine("n1", "north", 2)
		w.startNow(1, "1", memory(60))
		openings := w.leaves()
		expect.Equal(t, fmt.Sprint("starts with ", gib, " GiB"), len(w.insert(openings, w.submit("next", 1, "1", memoryPerGPU(gib)))), want)
	}
}

func TestAWindowNeedsItsMemoryBesideTheJobsThatCannotLeaveInTime(t *testing.T) {
	for protection, want := range map[time.Duration]workload.NodeID{9 * time.Hour: "n2", time.Minute: "n1"} {
		w := newWorld(t)
		w.machine("n1", "north", 2)
		w.startNow(1, "1", memory(60), protectedFor(protection))
		w.machine("n2", "north", 2)
		w.startNow(2, "1", gangPerNode(2))
		id := w.mustReserve(1, time.Hour, time.Hour, memory(70))
		expect.Equal(t, fmt.Sprint("the node beside a protection of ", protection), w.s.Jobs.At(id).Reserved[0].Node(), want)
	}
}

func TestASpreadServiceSkipsANodeWithoutItsMemory(t *testing.T) {
	for gib, want := range map[int64]workload.NodeID{40: "n2", 39: "n1"} {
		w := newWorld(t, "{kind: Tenant, name: default, billing: internal}")
		w.machine("n1", "north", 2)
		first := w.serveModel(model{name: "chat", gpus: 1, min: 1, replicas: 1, memory: 40})[0]
		w.sizedNode("n2", "north", "g1", 2, workload.Machine{Memory: gib << 30})
		second := w.addSibling(first)
		w.run()
		w.wantOn(second, want)
	}
}
