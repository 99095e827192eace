package audit

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// newWorld is a cluster of the newest version with one GPU and the admin root.
func newWorld(t *testing.T) world {
	w := world{t, state.New()}
	w.do(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	w.do(state.Command{Node: &state.NodeRegistered{Node: "n1", Devices: []workload.Device{{ID: "n1/0", Kind: workload.GPU, Health: workload.Healthy}}}})
	w.do(state.Command{Bearer: &state.BearerIssued{ID: "root", Name: "root", Roles: []string{"admin"}}})
	return w
}

// tells compares the entries of a command of ann, without who has sent it.
func (w world) tells(c state.Command, want ...string) {
	w.t.Helper()
	expect.Equal(w.t, "entries", strings.Split(strings.ReplaceAll(w.do(c), "ann@192.0.2.7/cli ", ""), "\n"), want)
}

func plainJob() workload.Spec {
	return workload.Spec{Name: "a", Tenant: "red", Gang: workload.Gang{GPUs: 1}, Run: workload.Run{Command: []string{"true"}}}
}

func TestEachAcceptedMemberOfABatchHasItsOwnEntry(t *testing.T) {
	w := newWorld(t)
	for range 3 {
		w.do(state.Command{Submit: &state.JobSubmitted{Spec: plainJob()}})
	}
	d := state.NewDraft(w.s.View(), "ann")
	for _, name := range []string{"b", "c"} {
		j := d.View.Jobs.At(1)
		j.Spec.Name = name
		expect.NoError(t, d.Add(1, state.Command{Changed: &state.JobChanged{Job: 1, Over: j.Changes, Spec: j.Spec}}, false))
	}
	d.Refuse(2, workload.Errorf(workload.Denied, "not yours"))
	expect.NoError(t, d.Add(2, state.Command{Steer: &state.JobSteered{Job: 2, Hold: true}}, false))
	expect.NoError(t, d.Add(3, state.Command{Cancel: &state.JobCancelled{Job: 3}}, false))
	expect.NoError(t, d.Add(3, state.Command{Steer: &state.JobSteered{Job: 3, Requeue: true, Ended: true}}, false))
	expect.NoError(t, d.Add(2, state.Command{Steer: &state.JobSteered{Job: 2, Hold: true}}, false))
	w.tells(state.Command{Batch: &d.Batch}, "changed job/1 [name: a -> b]", "changed job/1 [name: b -> c]", "held job/2 [phase: queued -> held]",
		"cancelled job/3 [phase: queued -> cancelled]", "requeued job/3 [phase: cancelled -> queued]", "held job/2")
}

func TestAJobThatItsBatchMakesTheStateForgetKeepsItsTenant(t *testing.T) {
	w := newWorld(t)
	w.s.Policy = config.NewSet(config.Document{Kind: config.KindCluster, Name: config.ClusterName, Cluster: &config.Cluster{KeepJobs: 1}})
	batch := &state.JobBatch{Jobs: []workload.JobID{1, 2}, Picks: []int{0, 0}, Changes: []state.JobChange{{Cancel: &state.JobCancelled{}}}}
	for range batch.Jobs {
		w.do(state.Command{Submit: &state.JobSubmitted{Spec: plainJob()}})
	}
	c := state.Command{Actor: "ann", Batch: batch}
	tell := Watch(w.s, c)
	var tenants []workload.TenantName
	for _, e := range tell(w.s.Apply(w.s.Index+1, c)) {
		tenants = append(tenants, e.Tenant)
	}
	expect.Equal(t, "jobs that are kept", w.s.JobIDs(), []workload.JobID{2})
	expect.Equal(t, "tenants", tenants, []workload.TenantName{"red", "red"})
}
