package planner

import (
	"testing"
	"time"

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
	if got := Compose(w.s.View(), w.s.Policy, w.at, w.at).claimOf(w.s.Jobs.Ref(replica)).age; got != 0 {
		t.Errorf("got the age %d, want 0", got)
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
