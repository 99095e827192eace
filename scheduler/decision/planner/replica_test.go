package planner

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func replicaOf(tenant workload.TenantName) func(*workload.Spec) {
	return func(s *workload.Spec) {
		s.Tenant, s.Replica = tenant, &workload.Replica{Service: s.Name, Revision: 1}
	}
}

func TestAnOldReplicaYieldsToASlightlyBetterBid(t *testing.T) {
	w := newWorld(t)
	w.node("n1", "north", "g1", 1)
	replica := w.submit("chat", 1, "1", replicaOf("default"))
	w.run()
	w.pass(13 * time.Hour)
	job := w.submit("train", 1, "1.10")
	w.run()
	w.run()
	w.wantPhase(workload.Active, job)

	// Waiting does not raise a replica's claim.
	w.pass(72 * time.Hour)
	if got := Compose(w.s.View(), w.s.Policy, w.at, w.at).claimOf(w.s.Jobs.Ref(replica)).turn; got {
		t.Error("got a turn for the replica, want none")
	}
}

func TestABudgetStopsAReplica(t *testing.T) {
	w := newWorld(t, "kind: Tenant\nname: lab\nbudget: 10 USD/month\n")
	w.node("n1", "north", "g1", 1)
	replica := w.submit("chat", 1, "6", replicaOf("lab"))
	w.run()
	w.wantPhase(workload.Active, replica)
	for range 120 {
		w.pass(time.Minute)
		w.run()
	}
	w.wantJob(replica, workload.Queued, workload.CodeBudget)
	if got := Budgets(w.s.View(), w.s.Effective(), w.at, w.at)["lab"].Spent; got < 9_700_000 || got > 10_000_000 {
		t.Errorf("got %d spent, want just under 10 USD", got)
	}
	if got := len(w.s.Jobs.At(replica).Attempts); got != 1 {
		t.Errorf("got %d attempts, want 1", got)
	}
}

// serve adds a service of one-GPU replicas, and returns them.
func (w *world) serve(replicas int, bid workload.Rate) []workload.JobID {
	spec := workload.ServiceSpec{Replicas: workload.Scaling{Min: 1, Max: replicas, Each: 1}, Serve: &workload.Serve{Load: []string{"requests"}},
		Job: workload.Spec{Name: "chat", Gang: workload.Gang{GPUs: 1}, Run: workload.Run{Command: []string{"serve"}}, Value: workload.Value{Bid: bid}}}
	w.do(state.Command{Service: &state.ServiceApplied{Spec: spec}})
	w.do(state.Command{Scaled: &state.ServiceScaled{Service: spec.ID(), Over: w.s.Services[spec.ID()].Index, Wanted: replicas, Start: replicas}})
	return w.s.Services[spec.ID()].Replicas
}

func (w *world) stand(id workload.JobID, s state.Standing) {
	w.do(state.Command{Readiness: &state.ReadinessChanged{Standings: []state.ReplicaStanding{{Job: id, Standing: s}}}})
}

func savesOften(s *workload.Spec) { s.Checkpoint.Every = time.Minute }

func TestOnlyMoneyOutbidsANeededReplica(t *testing.T) {
	w := newWorld(t)
	w.node("n1", "north", "g1", 2)
	replica := w.serve(1, 2_000_000)[0]
	better, old := w.submit("better", 1, "3", savesOften), w.submit("old", 1, "1", savesOften)
	w.run()
	w.pass(30 * time.Hour)
	w.run()
	w.run()
	w.settled()
	w.wantPhase(workload.Active, replica, better)
	w.wantPhase(workload.Queued, old)
	if got := len(w.s.Jobs.At(replica).Attempts); got != 1 {
		t.Errorf("got %d attempts of the replica, want 1", got)
	}
}

func TestANewReplicaTakesTheGPUOfAnOldCheapJob(t *testing.T) {
	w := newWorld(t)
	w.node("n1", "north", "g1", 1)
	job := w.submit("old", 1, "1", savesOften)
	w.pass(72 * time.Hour)
	w.run()
	replica := w.serve(1, 2_000_000)[0]
	w.run()
	w.run()
	w.wantPhase(workload.Active, replica)
	w.wantPhase(workload.Queued, job)
	w.settled()
}

func TestReplicasGiveWayByTheirStanding(t *testing.T) {
	for victim := range 3 {
		for cause, press := range map[string]func(*world){
			"a better bid": func(w *world) { w.submit("better", 1, "9") },
			"a grid call": func(w *world) {
				w.set("{kind: Site, name: north, zone: UTC, tariff: flat, power: {cap: 650W, cooling: {pue: 1.0}}}")
			},
		} {
			for _, standings := range [][2]state.Standing{{{Spare: true}, {}}, {{}, {BusySince: start - workload.HourMillis}}} {
				w := newWorld(t)
				w.node("n1", "north", "g1", 3)
				replicas := w.serve(3, 2_000_000)
				w.run()
				for _, id := range replicas {
					w.stand(id, standings[1])
				}
				w.stand(replicas[victim], standings[0])
				press(w)
				w.run()
				for i, id := range replicas {
					if got, want := w.s.Jobs.At(id).Phase == workload.Queued, i == victim; got != want {
						t.Errorf("%s, with %+v among %+v: replica %d gives way: got %t, want %t", cause, standings[0], standings[1], i, got, want)
					}
				}
			}
		}
	}
}

func TestReplicasSpreadOverThreeNodesAndThenPack(t *testing.T) {
	for replicas, want := range map[int]int{2: 2, 3: 3, 9: 3} {
		w := newWorld(t)
		for i, gpus := range []int{4, 4, 4, 8, 8} {
			w.node(fmt.Sprint("n", i), "north", "g1", gpus)
		}
		ids := w.serve(replicas, 2_000_000)
		w.run()
		w.wantPhase(workload.Active, ids...)
		nodes := map[workload.NodeID]bool{}
		for _, id := range ids {
			nodes[w.s.Jobs.At(id).Attempts[0].Devices[0].Node()] = true
		}
		if got := len(nodes); got != want {
			t.Errorf("%d replicas: got the nodes %v, want %d", replicas, nodes, want)
		}
	}
}

func TestStoppingAReplicaLosesItsDrainAndItsNextStart(t *testing.T) {
	w := twoMiningNodes(t)
	j := w.s.Jobs.At(w.serve(1, 1e6)[0])
	b := w.composed()
	var a state.Attempt
	expect.Equal(t, "an unmeasured start", b.replicaStop(&j, &a), saving(&j, &a)+60_000)
	j.Standing.Spare = true
	expect.Equal(t, "a spare", b.replicaStop(&j, &a), 0)
	expect.Equal(t, "a spare is needed", needed(&j), false)
}

func TestABudgetSetsMoreAsideForAReplicaThatHasNotStarted(t *testing.T) {
	for phase, minutes := range map[workload.Phase]workload.Money{workload.Active: 1, workload.Queued: 16} {
		expect.Equal(t, string(phase), replicaCost(&state.Job{Phase: phase}, 60), budgetCost{now: minutes})
	}
}

func TestASpentBudgetStopsReplicasButNoOtherJob(t *testing.T) {
	w := twoMiningNodes(t)
	w.submit("job", 1, "1")
	replicas := w.serve(1, 1e6)
	w.run()
	w.set("{kind: Tenant, name: default, budget: 1 USD/month}")
	w.decide()
	expect.Equal(t, "stopped", w.round.StoppedJobs(), replicas)
}

func TestOnlyANeededReplicaWithoutGPUsIsMissing(t *testing.T) {
	w := twoMiningNodes(t)
	w.submit("cheap", 1, "0.001")
	replicas := w.serve(1, 1000)
	w.decide()
	expect.Equal(t, "missing", w.round.missingReplicas(w.round.Board), replicas)
	expect.Equal(t, "kept although mining pays more", w.round.Board.terms.replicas, nil)
}
