package planner

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// servingOnN1 returns a world whose only replica bids 3 USD, and is ready on a node with eight GPUs.
func servingOnN1(t *testing.T, docs ...string) (*world, workload.JobID) {
	w := newWorld(t, docs...)
	w.node("n1", "north", "g1", 8)
	id := w.serve(1, 3_000_000)[0]
	w.run()
	ready := state.ReplicaReadiness{AttemptID: workload.AttemptID{Job: id, Attempt: 1}, Ready: true}
	w.do(state.Command{Readiness: &state.ReadinessChanged{Replicas: []state.ReplicaReadiness{ready}}})
	return w, id
}

func onOneNode(s *workload.Spec) { s.Gang.PerNode = s.Gang.GPUs }

func (w *world) destinationOf(id workload.JobID) workload.NodeID {
	if r := w.s.Relocating(w.s.Jobs.Ref(id), w.at); r != nil {
		return r.To
	}
	return ""
}

func TestOnlyAHigherBidTakesAReplicaWithoutRoom(t *testing.T) {
	for bid, want := range map[string]workload.Phase{"1": workload.Active, "3": workload.Active, "3.5": workload.Queued} {
		w, replica := servingOnN1(t)
		w.submit("wide", 8, bid, onOneNode)
		w.run()
		w.pass(48 * time.Hour)
		w.run()
		w.settled()
		expect.Equal(t, "the replica against "+bid, w.s.Jobs.At(replica).Phase, want)
	}
}

func TestANewReplicaBeatsAWideJobOfAnEqualBid(t *testing.T) {
	for bid, want := range map[string]workload.Phase{"2": workload.Active, "2.1": workload.Queued} {
		w := worldOfG1(t, 8)
		w.submit("wide", 8, bid)
		w.run()
		w.pass(time.Hour)
		replicas := w.serve(3, 2_000_000)
		w.run()
		w.wantPhase(want, replicas...)
		w.settled()
	}
}

func TestARelocationWithoutASuccessorEnds(t *testing.T) {
	for bid, want := range map[string]workload.Phase{"1": workload.Queued, "9": workload.Active} {
		w, replica := servingOnN1(t)
		w.node("n2", "north", "g1", 2)
		job := w.submit("wide", 8, bid, onOneNode)
		w.run()
		w.settled()
		w.wantPhase(workload.Queued, job)
		expect.Equal(t, "the destination at "+bid, w.destinationOf(replica), "n2")
		w.pass(20 * time.Minute)
		w.run()
		w.wantPhase(want, job)
		expect.Equal(t, "the later destination at "+bid, w.destinationOf(replica), "")
	}
}

func TestAReplicaRelocatesBeforeAnAnnouncedCap(t *testing.T) {
	w, replica := servingOnN1(t, announce("{node: n1}", "100W"))
	w.node("n2", "north", "g1", 1)
	w.runAhead(10 * time.Minute)
	expect.Equal(t, "long before", w.destinationOf(replica), "")
	w.runAhead(3 * time.Minute)
	expect.Equal(t, "a start before its stop", w.destinationOf(replica), "n2")
	w.runAhead(130 * time.Second)
	expect.Equal(t, "the cap awaits no successor", w.s.Jobs.At(replica).Attempts[0].Phase, workload.Preempted)
}

func TestAReplicaRelocatesBeforeAReservedWindow(t *testing.T) {
	w, replica := servingOnN1(t)
	w.node("n2", "north", "g1", 1)
	job := w.mustReserve(8, time.Hour, time.Hour, onOneNode)
	opens := w.at.Add(time.Hour)
	var asked, stopped workload.Instant
	for w.at < opens {
		w.pass(10 * time.Second)
		w.run()
		if asked == 0 && w.destinationOf(replica) == "n2" {
			asked = w.at
		}
		if stopped == 0 && w.s.Jobs.At(replica).Attempts[0].Phase != workload.Running {
			stopped = w.at
		}
	}
	if got := time.Duration(stopped-asked) * time.Millisecond; got < state.SuccessorTimeout || got > 2*state.SuccessorTimeout {
		t.Errorf("got the relocation %s before the stop, want one or two times %s", got, state.SuccessorTimeout)
	}
	w.wantPhase(workload.Active, job)
}

// The job needs the memory of n1, so an exchange chooses its victim.
func TestTheVictimOfAnExchangeServesUntilAnotherReplicaHasLoaded(t *testing.T) {
	w := newWorld(t, tenant("lab", 1, 0))
	w.machine("n1", "north", 1)
	replicas := w.serve(3, 3_000_000)
	w.run()
	ready := state.ReplicaReadiness{AttemptID: workload.AttemptID{Job: replicas[0], Attempt: 1}, Ready: true}
	w.do(state.Command{Readiness: &state.ReadinessChanged{Replicas: []state.ReplicaReadiness{ready}}})
	w.pass(time.Hour)
	w.sizedNode("n2", "north", "g1", 1, workload.Machine{Memory: 50 << 30, Processors: 16})
	w.run()
	w.sizedNode("n3", "north", "g1", 1, workload.Machine{Memory: 50 << 30, Processors: 16})
	job := w.submit("large", 1, "1", of("lab"), memory(70))
	w.run()
	w.wantPhase(workload.Queued, job)
	expect.Equal(t, "the node whose replica it awaits", w.destinationOf(replicas[0]), "n2")
}
