package planner

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// machine registers a node with 100 GiB of memory and 16 CPUs.
func (w *world) machine(name, place string, gpus int) {
	w.t.Helper()
	w.sizedNode(name, place, "g1", gpus, workload.Machine{Memory: 100 << 30, Processors: 16})
}

func (w *world) sizedNode(name, place, model string, gpus int, m workload.Machine) {
	w.t.Helper()
	reg := &state.NodeRegistered{Node: workload.NodeID(name), Boot: "b1", Instance: "i1", Address: name + ":1", Paces: true, Machine: m}
	parts := append(strings.Split(place, "/"), "", "")
	reg.Site, reg.Hall, reg.Rack = workload.SiteName(parts[0]), workload.HallName(parts[1]), workload.RackName(parts[2])
	for i := range gpus {
		reg.Devices = append(reg.Devices, device(name, i, model))
	}
	w.do(state.Command{Node: reg})
}

func memory(gib int64) func(*workload.Spec) {
	return func(s *workload.Spec) { s.Run.Memory = workload.HostShare{Amount: gib << 30} }
}

func memoryPerGPU(gib int64) func(*workload.Spec) {
	return func(s *workload.Spec) { s.Run.Memory = workload.HostShare{Amount: gib << 30, PerGPU: true} }
}

func cpus(n int64) func(*workload.Spec) {
	return func(s *workload.Spec) { s.Run.CPUs = workload.HostShare{Amount: n * 1000} }
}

// startNow submits a job, and fails unless a round starts it.
func (w *world) startNow(gpus int, bid string, edits ...func(*workload.Spec)) workload.JobID {
	w.t.Helper()
	id := w.submit("job", gpus, bid, edits...)
	w.run()
	w.wantPhase(workload.Active, id)
	return id
}

func (w *world) wantSentence(id workload.JobID, want string) {
	w.t.Helper()
	if got := w.s.Jobs.At(id).Reason.Sentence("USD"); !strings.HasPrefix(got, want) {
		w.t.Fatalf("job %d: got the reason %q, want it to begin with %q", id, got, want)
	}
}

func TestJobsThatWouldOverfillANodeGoToDifferentNodes(t *testing.T) {
	for name, request := range map[string]func(*workload.Spec){"memory": memory(70), "memory for each GPU": memoryPerGPU(70), "CPUs": cpus(10)} {
		for _, together := range []bool{true, false} {
			t.Run(fmt.Sprint(name, ", in one round: ", together), func(t *testing.T) {
				w := newWorld(t)
				w.machine("n1", "north", 2)
				w.machine("n2", "north", 2)
				var ids []workload.JobID
				for range 3 {
					ids = append(ids, w.submit("big", 1, "1", request))
					if !together {
						w.run()
					}
				}
				plain := w.submit("plain", 1, "0.9")
				w.run()
				w.wantOn(ids[0], "n1")
				w.wantOn(ids[1], "n2")
				w.wantJob(ids[2], workload.Queued, workload.CodeNodeResources)
				w.wantPhase(workload.Active, plain)
				w.settled()
			})
		}
	}
}

func TestAWaitingJobSaysWhatItLacks(t *testing.T) {
	for want, request := range map[string][]func(*workload.Spec){
		"It needs 70.0 GiB of memory on a node, and the best node with free GPUs has only 40.0 GiB left. It waits for the end of job 1.": {memory(70), cpus(1)},
		"It needs 10 CPUs on a node, and the best node with free GPUs has only 1 CPU left.":                                              {memory(1), cpus(10)},
		"It needs 70.0 GiB of memory and 10 CPUs on a node, and the best node with free GPUs has only 40.0 GiB and 1 CPU left.":          {memory(70), cpus(10)},
	} {
		w := newWorld(t)
		w.machine("n1", "north", 2)
		w.startNow(1, "1", memory(60), cpus(15), limit(time.Hour))
		id := w.submit("waits", 1, "1", request...)
		w.run()
		w.wantSentence(id, want)
	}
}

func TestUnknownCapacityAndKeptBehaviourReserveNothing(t *testing.T) {
	unknown := newWorld(t)
	unknown.node("n1", "north", "g1", 2)
	kept := newWorld(t, "{kind: Cluster, name: default, currency: USD, behaveAs: preview-8}")
	kept.machine("n1", "north", 2)
	for _, w := range []*world{unknown, kept} {
		w.startNow(1, "1", memory(70))
		w.startNow(1, "1", memory(70))
	}
}

func TestTheSwitchStopsNoRunningJob(t *testing.T) {
	w := newWorld(t, "{kind: Cluster, name: default, currency: USD, behaveAs: preview-8}")
	w.machine("n1", "north", 4)
	first, second := w.startNow(1, "1", memory(70)), w.startNow(1, "1", memory(70))
	w.set("{kind: Cluster, name: default, currency: USD, behaveAs: preview-8, retire: [unreserved-requests]}")
	small, onlyCPUs := w.submit("small", 1, "1", memory(1)), w.submit("cpus", 1, "1", cpus(2))
	w.run()
	w.wantPhase(workload.Active, first, second, onlyCPUs)
	w.wantJob(small, workload.Queued, workload.CodeNodeResources)
	w.settled()
}

func TestAnImmediateStartFindsANodeWithRoom(t *testing.T) {
	w := newWorld(t)
	w.machine("n1", "north", 4)
	w.machine("n2", "north", 4)
	w.run()
	openings := w.leaves()
	a, b, c := w.submit("a", 1, "1", memory(70)), w.submit("b", 1, "1", memory(70)), w.submit("c", 1, "1", memory(70))
	expect.Equal(t, "the immediate starts", fmt.Sprint(w.insert(openings, a, b, c)), fmt.Sprint([]workload.JobID{a, b}))
	if w.nodesOf(a) == w.nodesOf(b) {
		t.Errorf("got both jobs on %s, want one on each node", w.nodesOf(a))
	}
}

func TestTheStrongerJobGetsTheMemoryWhateverItsWidth(t *testing.T) {
	w := newWorld(t)
	w.machine("n1", "north", 8)
	wide, strong := w.submit("wide", 4, "1", memory(70), onOneNode), w.submit("strong", 1, "2", memory(70))
	w.run()
	w.wantPhase(workload.Active, strong)
	w.wantJob(wide, workload.Queued, workload.CodeNodeResources)
}

func TestAJobThatFindsNoMemoryInOneHallStartsInAnother(t *testing.T) {
	w := newWorld(t)
	w.machine("n1", "north/a", 8)
	w.machine("n2", "north/b", 2)
	first, second := w.submit("first", 1, "2", memory(70)), w.submit("second", 1, "2", memory(70))
	w.submit("weaker", 1, "1", memory(60))
	w.run()
	w.wantPhase(workload.Active, first, second)
}

func TestAnElasticJobIsAsWideAsTheMemoryAllows(t *testing.T) {
	w := newWorld(t)
	w.machine("n1", "north", 8)
	id := w.startNow(2, "1", memoryPerGPU(30), func(s *workload.Spec) { s.Gang.Elastic = &workload.Elastic{Min: 1, Max: 8, Step: 1} })
	expect.Equal(t, "GPUs", len(w.current(id).Devices), 3)
}

func TestSmallJobsDoNotStarveOneThatNeedsMuchMemory(t *testing.T) {
	for name, length := range map[string]time.Duration{"with time limits": 5 * time.Hour, "without": 0} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.machine("n1", "north", 8)
			var running []workload.JobID
			for range 4 {
				running = append(running, w.startNow(1, "1", memory(25), limit(length)))
				w.pass(time.Hour)
			}
			big := w.submit("big", 1, "1", memory(70), limit(length))
			w.run()
			for _, id := range running[:3] {
				w.pass(20 * time.Minute)
				w.submit("later", 1, "1", memory(25), limit(length))
				w.wantPhase(workload.Queued, big)
				w.finish(id)
				w.run()
			}
			w.wantPhase(workload.Active, big)
		})
	}
}

func TestJobsBackfillBesideAHoldForMemory(t *testing.T) {
	w := newWorld(t)
	w.machine("n1", "north", 8)
	w.startNow(1, "1", memory(40), limit(4*time.Hour))
	big := w.submit("big", 1, "1", memory(70))
	w.run()
	w.pass(time.Minute)
	beside, tooBig := w.submit("beside", 1, "0.9", memory(20)), w.submit("too-big", 1, "0.8", memory(20))
	short, plain := w.submit("short", 1, "0.7", memory(35), limit(time.Hour)), w.submit("plain", 1, "0.6")
	w.run()
	w.wantPhase(workload.Active, beside, short, plain)
	w.wantPhase(workload.Queued, big, tooBig)
	if why := w.s.Jobs.At(big).Reason; !has(why, workload.FigStartsBy) {
		t.Errorf("got the reason %q, want one with a start", why.Sentence("USD"))
	}
	w.settled()
}

func TestAGangHoldsNodesThatWillHaveItsMemory(t *testing.T) {
	w := newWorld(t)
	w.machine("n1", "north", 4)
	w.startNow(1, "1", memory(80), limit(9*time.Hour))
	w.startNow(3, "1", limit(time.Hour))
	w.machine("n2", "north", 4)
	later := w.startNow(4, "1", limit(3*time.Hour))
	gang := w.submit("gang", 2, "1", memory(50), onOneNode)
	w.run()
	h, _ := w.round.Board.gangHolds.holdOf(gang)
	expect.Equal(t, "the jobs that the gang waits for", fmt.Sprint(h.blockers), fmt.Sprint([]workload.JobID{later}))
}

func TestPreemptionStopsTheJobThatHasTheMemory(t *testing.T) {
	for name, gpus := range map[string]int{"beside a vacant GPU": 3, "on a full node": 2} {
		for _, bids := range [][3]string{{"1", "0.9", "9"}, {"0", "0", "0"}} {
			t.Run(fmt.Sprint(name, bids), func(t *testing.T) {
				w := newWorld(t, "{kind: Tenant, name: default, billing: internal}")
				w.machine("n1", "north", gpus)
				low := func(s *workload.Spec) { s.Value.Priority = workload.Low }
				big := w.startNow(1, bids[0], memory(60), low)
				w.pass(time.Minute)
				cheap := w.startNow(1, bids[1], memory(10), low)
				w.pass(11 * time.Minute)
				urgent := w.submit("urgent", 1, bids[2], memory(70))
				w.run()
				w.wantPhase(workload.Active, urgent, cheap)
				w.wantPhase(workload.Queued, big)
				expect.Equal(t, "attempts of the other job", len(w.s.Jobs.At(cheap).Attempts), 1)
				w.settled()
			})
		}
	}
}

func TestNoJobStopsForOneThatCouldNotStart(t *testing.T) {
	w := newWorld(t)
	w.machine("n1", "north", 2)
	protected := w.startNow(1, "1", memory(60), func(s *workload.Spec) { s.Limits.Protected = 5 * time.Hour })
	cheap := w.startNow(1, "0.9", memory(10))
	w.pass(11 * time.Minute)
	urgent := w.submit("urgent", 1, "9", memory(70))
	expect.Equal(t, "stops", len(w.run().Stops), 0)
	w.wantPhase(workload.Active, protected, cheap)
	w.wantPhase(workload.Queued, urgent)
	w.settled()
}

func TestAGangAcrossCappedRacksCountsMemory(t *testing.T) {
	w := newWorld(t, "{kind: Site, name: north, zone: UTC, tariff: flat, power: {halls: [{name: a, racks: [{name: r1, cap: 90kW}, {name: r2, cap: 90kW}]}]}}")
	w.machine("n1", "north/a/r1", 4)
	blocker := w.startNow(1, "1", memory(60))
	w.machine("n2", "north/a/r2", 4)
	w.pass(11 * time.Minute)
	perNode := func(s *workload.Spec) { s.Gang.PerNode = 2 }
	equal := w.submit("equal", 4, "1", memory(70), perNode)
	w.run()
	w.wantJob(equal, workload.Queued, workload.CodeNodeResources)
	higher := w.submit("higher", 4, "9", memory(70), perNode)
	w.run()
	w.wantPhase(workload.Active, higher)
	w.wantPhase(workload.Queued, blocker, equal)
}

func TestAStartWaitsForTheMemoryOfAJobThatIsSaving(t *testing.T) {
	w := newWorld(t)
	w.machine("n1", "north", 2)
	old := w.startNow(1, "1", memory(60))
	left := w.current(old).Devices[0]
	w.do(state.Command{Cancel: &state.JobCancelled{Job: old}})
	next := w.submit("next", 1, "1", memory(60))
	w.step()
	a := w.current(next)
	if a.Devices[0] == left {
		t.Fatalf("got the GPU %s that is being left, want the other one", left)
	}
	w.report(state.WorkloadEvent{Kind: state.EventFreed, Device: a.Devices[0], Epoch: a.Epoch})
	expect.Equal(t, "the attempt while the other job saves", w.current(next).Phase, workload.Reserved)
	w.report(state.WorkloadEvent{Kind: state.EventExited, Device: left, Epoch: w.current(old).Epoch, Job: old, Attempt: 1})
	expect.Equal(t, "the attempt after that job's exit", w.current(next).Phase, workload.Starting)
}

func TestTheStateRefusesAStartThatOverfillsANode(t *testing.T) {
	w := newWorld(t)
	w.machine("n1", "north", 2)
	plan := state.Plan{Basis: w.s.Index + 2}
	for _, dev := range []workload.DeviceID{"n1/0", "n1/1"} {
		seat := state.Seat{Device: dev, Epoch: w.s.Devices.At(dev).Epoch}
		plan.Starts = append(plan.Starts, state.Start{Job: w.submit("big", 1, "1", memory(70)), Devices: []state.Seat{seat}})
	}
	got := w.s.Apply(w.s.Index+1, state.Command{Version: state.SchemaVersion, Request: state.NewRequestID(w.at, "plan"), At: w.at, Wall: w.at, Plan: &plan})
	expect.Equal(t, "refusals", fmt.Sprint(got.Refused), fmt.Sprint([]state.Refusal{{Job: 2, Text: "a node no longer has the memory or the CPUs for it"}}))
}

func TestAReservationGoesToANodeWithItsMemory(t *testing.T) {
	w := newWorld(t)
	w.machine("n1", "north", 4)
	w.sizedNode("n2", "north", "g1", 4, workload.Machine{Memory: 200 << 30, Processors: 16})
	w.run()
	id := w.mustReserve(2, time.Hour, time.Hour, memory(150), onOneNode)
	w.pass(time.Hour)
	w.run()
	w.wantOn(id, "n2")
}

func TestARestartingReplicaKeepsItsMemory(t *testing.T) {
	for _, gpus := range []int{1, 2} {
		w := newWorld(t, "{kind: Tenant, name: default, billing: internal}")
		w.machine("n1", "north", 4)
		replica := w.serveModel(model{name: "chat", gpus: gpus, min: 1, replicas: 1, memory: 60})[0]
		devices := w.current(replica).Devices
		w.run()
		openings := w.leaves()
		w.crash(replica)
		big, small := w.submit("big", 1, "0", memory(70)), w.submit("small", 1, "0", memory(30))
		expect.Equal(t, "the big job starts at once", slices.Contains(w.insert(openings, big), big), false)
		w.backOff(replica)
		w.wantDevices(replica, devices)
		w.wantPhase(workload.Active, small)
		w.wantJob(big, workload.Queued, workload.CodeNodeResources)
		w.wantNoPreemption()
	}
}

func TestAJobThatMayTakeARestartingReplicasGPUGetsItsMemoryToo(t *testing.T) {
	w := newWorld(t)
	w.machine("n1", "north", 2)
	replica := w.serveModel(model{name: "chat", gpus: 1, min: 1, replicas: 1, memory: 60, value: workload.Value{Bid: 1_000_000}})[0]
	w.pass(time.Hour)
	w.crash(replica)
	w.startNow(1, "9", memory(70))
}

func TestAReplicaPreemptsForMemory(t *testing.T) {
	w := newWorld(t, "{kind: Tenant, name: default, billing: internal}")
	w.machine("n1", "north", 4)
	big, small := w.startNow(1, "0", memory(60)), w.startNow(1, "0", memory(10))
	w.pass(time.Hour)
	w.serveModel(model{name: "chat", gpus: 1, min: 1, replicas: 1, memory: 60})
	w.wantPhase(workload.Queued, big)
	w.wantPhase(workload.Active, small)
	w.rest()
}

func TestAMinimumTakesTheMemoryOfAnotherServicesExtraReplica(t *testing.T) {
	w := newWorld(t, "{kind: Tenant, name: default, billing: internal}")
	w.machine("n1", "north", 4)
	chat := w.serveModel(model{name: "chat", gpus: 1, min: 1, replicas: 2, memory: 45})
	w.serveModel(model{name: "embed", gpus: 1, min: 1, replicas: 1, memory: 45})
	w.wantPhase(workload.Active, chat[0])
	w.wantPhase(workload.Queued, chat[1])
	w.rest()
}

func TestAJobReturnsToTheNodeThatFailedItIfNoOtherHasItsMemory(t *testing.T) {
	w := newWorld(t)
	w.machine("n1", "north", 2)
	w.startNow(1, "1", memory(60))
	w.machine("n2", "north", 2)
	id := w.submit("again", 1, "1", memory(70))
	w.failedJustNowOn(id, "n2")
	w.run()
	w.wantOn(id, "n2")
}

func TestAJobBehindAHoldSaysWhatTheOtherNodesHaveLeft(t *testing.T) {
	w := newWorld(t)
	w.machine("n1", "north", 2)
	w.startNow(1, "1", memory(60))
	w.machine("n2", "north", 2)
	w.startNow(1, "1", memory(50))
	first, second := w.submit("first", 1, "1", memory(70)), w.submit("second", 1, "0.9", memory(70))
	w.run()
	w.wantSentence(first, "It needs 70.0 GiB of memory on a node, and the best node with free GPUs has only 50.0 GiB left.")
	w.wantSentence(second, "It needs 70.0 GiB of memory on a node, and the best node with free GPUs has only 40.0 GiB left.")
}

func TestABoundJobSaysWhatItsOwnNodeHasLeft(t *testing.T) {
	w := newWorld(t)
	w.machine("n1", "north", 2)
	w.startNow(1, "1", memory(60))
	w.machine("n2", "north", 2)
	id := w.submit("bound", 1, "1", memory(70), ckpt("/data/ck"))
	w.patchJob(id, func(j *state.Job) { j.CheckpointNodes = []workload.NodeID{"n1"} })
	w.run()
	w.wantSentence(id, "It needs 70.0 GiB of memory on a node, and the best node with free GPUs has only 40.0 GiB left.")
}

// besideAFullNode has a replica that has crashed twice, while the other node has a vacant GPU but too little memory.
func besideAFullNode(t *testing.T, gpus int) (w *world, replica workload.JobID, devices []workload.DeviceID) {
	w = newWorld(t, "{kind: Tenant, name: default, billing: internal}")
	w.machine("n1", "north", 4)
	w.machine("n2", "north", 4)
	w.startNow(1, "0", memory(70))
	replica = w.serveModel(model{name: "chat", gpus: gpus, min: 1, replicas: 1, memory: 60})[0]
	devices = w.current(replica).Devices
	w.submit("big", 1, "0", memory(70))
	w.crash(replica)
	w.backOff(replica)
	w.becomeReady(replica)
	w.crash(replica)
	return w, replica, devices
}

func TestAReplicaThatKeepsFailingReturnsToItsGPUsIfNoOtherNodeHasItsMemory(t *testing.T) {
	for _, gpus := range []int{1, 2} {
		w, replica, devices := besideAFullNode(t, gpus)
		w.backOff(replica)
		w.wantDevices(replica, devices)
		w.wantNoPreemption()
	}
}

func TestANewRevisionTakesTheMemoryOfAFailingReplicaBeforeThatOfAJob(t *testing.T) {
	for _, gpus := range []int{1, 2} {
		w, replica, devices := besideAFullNode(t, gpus)
		id := w.s.Jobs.Ref(replica).Spec.Service()
		w.do(state.Command{ServiceRestarted: &state.ServiceRestarted{Service: id, Over: w.s.Services[id].Applied}})
		w.do(state.Command{Scaled: &state.ServiceScaled{Service: id, Over: w.s.Services[id].Index, Wanted: 1, Canary: true,
			Reason: workload.Why(workload.CodeNew)}})
		w.run()
		w.wantDevices(w.s.NextJob-1, devices)
		w.wantNoPreemption()
	}
}

func TestPreemptionForMemoryStopsTheJobThatLosesLeast(t *testing.T) {
	for _, bids := range [][2]string{{"0.9", "2"}, {"2", "0.9"}} {
		w := newWorld(t)
		w.machine("n1", "north", 3)
		byBid := map[string]workload.JobID{}
		for _, bid := range bids {
			byBid[bid] = w.startNow(1, bid, memory(40))
		}
		w.pass(11 * time.Minute)
		urgent := w.submit("urgent", 1, "9", memory(50))
		w.run()
		w.wantPhase(workload.Active, urgent, byBid["2"])
		w.wantPhase(workload.Queued, byBid["0.9"])
	}
}

func TestAGangTakesTheRackWhoseNodesAllHaveItsMemory(t *testing.T) {
	w := newWorld(t)
	for _, name := range []string{"n1", "n2", "n3", "n4"} {
		rack := map[string]string{"n1": "r1", "n2": "r1", "n3": "r2", "n4": "r2"}[name]
		size := workload.Machine{Memory: 100 << 30, Processors: 16}
		if name == "n2" {
			size.Memory = 50 << 30
		}
		w.sizedNode(name, "north/a/"+rack, "g1", 2, size)
	}
	gang := w.startNow(4, "1", memory(70), func(s *workload.Spec) { s.Gang.PerNode = 2 })
	var nodes []workload.NodeID
	for _, id := range w.current(gang).Devices {
		nodes = append(nodes, w.s.Devices.At(id).Node)
	}
	expect.Equal(t, "the gang's nodes", fmt.Sprint(nodes), "[n3 n3 n4 n4]")
}

func TestAJobPreemptsForExactlyItsNodesMemory(t *testing.T) {
	w := newWorld(t)
	w.machine("n1", "north", 2)
	small := w.startNow(1, "1", memory(10))
	w.pass(11 * time.Minute)
	whole := w.submit("whole", 1, "9", memoryPerGPU(100))
	w.run()
	w.wantPhase(workload.Active, whole)
	w.wantPhase(workload.Queued, small)
}

func TestAReplicaRelocatesForAJobThatNeedsItsMemory(t *testing.T) {
	for jobBid, replicaBid := range map[string]workload.Rate{"1": 3e6, "0": 0} {
		for otherGiB, want := range map[int64]workload.NodeID{50: "small", 30: ""} {
			w := newWorld(t, "{kind: Tenant, name: default, billing: internal}")
			w.machine("big", "north", 2)
			replica := w.serveModel(model{name: "chat", gpus: 1, min: 1, replicas: 1, value: bidOf(replicaBid), memory: 40})[0]
			large := w.submit("large", 1, jobBid, memory(90))
			w.run()
			w.wantJob(large, workload.Queued, workload.CodeNodeResources)
			w.sizedNode("small", "north", "g1", 1, workload.Machine{Memory: otherGiB << 30, Processors: 16})
			w.run()
			w.run()
			expect.Equal(t, fmt.Sprintf("the destination at the bid %s beside %d GiB", jobBid, otherGiB), w.destinationOf(replica), want)
			w.wantNoPreemption()
		}
	}
}

// Each rack's cap has room for one GPU in a job.
func TestVictimsForMemoryLieWhereTheCapsCanSupplyTheGang(t *testing.T) {
	w := newWorld(t, northHaving("power: {halls: [{name: h, racks: [{name: r1, cap: 500W}, {name: r2, cap: 500W}]}]}"))
	w.machine("n1", "north/h/r1", 2)
	w.machine("n2", "north/h/r2", 2)
	cheap := w.startNow(1, "1", memory(70), savesOften)
	gang := w.submit("gang", 2, "9", memoryPerGPU(35))
	w.run()
	w.run()
	w.wantPhase(workload.Active, gang)
	w.wantPhase(workload.Queued, cheap)
}

func TestAGuaranteedJobNamesTheMemoryAlthoughItsBidIsLow(t *testing.T) {
	w := newWorld(t, tenant("lab", 3, 0))
	w.machine("n1", "north", 2)
	w.startNow(1, "1", of("lab"), memory(70), limit(time.Hour))
	id := w.submit("covered", 1, "0.001", of("lab"), memory(70), stretching(1, 2))
	w.run()
	w.wantJob(id, workload.Queued, workload.CodeNodeResources)
}

// The job runs only on new agents, whose free GPUs lie in two classes.
func TestABoundGangNamesTheMemoryThatItLacksAcrossClasses(t *testing.T) {
	w := newWorld(t, northHaving("power: {halls: [{name: h, racks: [{name: r1, cap: 9kW}, {name: r2, cap: 9kW}]}]}"))
	w.machine("n1", "north/h/r1", 2)
	w.machine("n2", "north/h/r2", 2)
	w.startNow(2, "9", memory(70), limit(time.Hour), func(s *workload.Spec) { s.Gang.PerNode = 1 })
	w.oldNode(state.Version10, 1)
	id := w.submit("gang", 2, "1", memory(70), func(s *workload.Spec) { s.Run.Setup = "true" })
	w.run()
	w.wantJob(id, workload.Queued, workload.CodeNodeResources)
}
