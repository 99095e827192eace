package planner

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestANewReplicaAvoidsTheNodeOfARunningOne(t *testing.T) {
	w := twoMiningNodes(t)
	replicas := w.serve(2, 1e6)
	p, _ := w.decide()
	p.Starts = p.Starts[:1]
	w.do(state.Command{Plan: &p})
	w.obey()
	w.run()
	w.wantOn(replicas[0], "n1")
	w.wantOn(replicas[1], "n2")
}

func TestOnlyAFreeGPUThatPaysBindsAReplica(t *testing.T) {
	for bid, want := range map[workload.Rate][][]int{30_000: nil, 30_001: {{0}, {1}, {0}, {1}}} { // Mining is worth a bid of 30,000.
		w := twoMiningNodes(t)
		w.serve(5, bid)
		b := w.composed()
		expect.Equal(t, "the nodes of five replicas", b.Inventory.Local, want)
		expect.Equal(t, "when only money counts", b.recompose(terms{ageless: true}).Inventory.Local, nil)
		expect.Equal(t, "when replicas are kept", b.recompose(terms{replicas: map[workload.JobID]bool{}}).Inventory.Local, nil)
	}
}

func TestAReplicaSpreadsOnlyOverNodesThatCanRunIt(t *testing.T) {
	w := newWorld(t)
	w.node("new", "north", "g1", 2)
	w.oldNode(state.Version4, 2)
	replicas := w.serve(2, 1e6)
	w.run()
	for _, id := range replicas {
		w.wantOn(id, "new")
	}
}

func TestAReplicaSpreadsOnlyOverNodesThatHavePower(t *testing.T) {
	w := cappedRacks(t, 1, 2, 9000, 100)
	w.serve(2, 1e6)
	expect.Equal(t, "the nodes of two replicas", w.composed().Inventory.Local, [][]int{{0}, {0}})
}

func TestAReplicaSpreadsOnlyOverNodesWhoseJobsLeaveItPower(t *testing.T) {
	w := cappedRacks(t, 1, 2, 9000, 450)
	job := w.submit("job", 1, "5")
	w.failedJustNowOn(job, "n0-1")
	w.run()
	w.wantOn(job, "n0-2")
	w.serve(2, 1e6)
	expect.Equal(t, "the nodes of the job and two replicas", w.composed().Inventory.Local, [][]int{nil, {0}, {0}})
}
