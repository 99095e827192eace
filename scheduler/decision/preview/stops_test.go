package preview

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/planner"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// cluster applies commands at noon. Each of its nodes has one GPU.
type cluster struct {
	t *testing.T
	*state.State
}

func newCluster(t *testing.T, nodes ...workload.NodeID) cluster {
	c := cluster{t, state.New()}
	c.do(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion, New: true}})
	c.do(state.Command{Policy: &state.PolicyChanged{Revision: 1, Documents: withDocuments(t, config.NewSet(), hallPolicy)}})
	c.do(state.Command{Quotes: &state.QuotesObserved{Energy: map[workload.SiteName][]ledger.Step{"north": {{MicroPerKWh: 50_000, Known: true}}}}})
	for _, node := range nodes {
		gpu := workload.Device{ID: workload.NewDeviceID(node, 0), Kind: workload.GPU, Model: "g1", Driver: "sim", Sim: true, Health: workload.Healthy}
		c.do(state.Command{Node: &state.NodeRegistered{Node: node, Site: "north", Boot: "b", Devices: []workload.Device{gpu}}})
	}
	return c
}

func (c cluster) do(cmd state.Command) state.Result {
	c.t.Helper()
	cmd.At = noon
	cmd.Wall = noon
	r := c.Apply(c.Index+1, cmd)
	expect.NoError(c.t, r.Err())
	return r
}

func jobSpec() workload.Spec {
	return workload.Spec{Name: "j", Gang: workload.Gang{GPUs: 1}, Run: workload.Run{Command: []string{"v1"}}, Value: workload.Value{Bid: 1e6},
		Checkpoint: workload.Checkpoint{Grace: time.Minute}}
}

// run starts a job on a node.
func (c cluster) run(id workload.JobID, node workload.NodeID) workload.JobID {
	c.t.Helper()
	device := workload.NewDeviceID(node, 0)
	seat := state.Seat{Device: device, Epoch: c.Devices.At(device).Epoch, Work: state.Work{Watts: 300}}
	c.do(state.Command{Plan: &state.Plan{Basis: c.Index, Starts: []state.Start{{Job: id, Devices: []state.Seat{seat}}}}})
	epoch := workload.Epoch(c.Index)
	c.do(state.Command{Events: &state.WorkloadsReported{Node: node, Events: []state.WorkloadEvent{
		{Seq: 1, Kind: state.EventFreed, Device: device, Epoch: epoch},
		{Seq: 2, Kind: state.EventStarted, Device: device, Epoch: epoch, Job: id, Attempt: 1},
	}}})
	return id
}

func (c cluster) runJob(spec workload.Spec, node workload.NodeID) workload.JobID {
	return c.run(c.do(state.Command{Submit: &state.JobSubmitted{Spec: spec}}).Job, node)
}

// follow returns the stops of an order, once the planner has been asked.
func (c cluster) follow(commands ...state.Command) []StoppedJob {
	c.t.Helper()
	a, err := TryAction(c.View(), noon, noon, commands...)
	expect.NoError(c.t, err)
	last, _ := planner.ComposeLongRun(c.View(), c.Policy, noon, noon).Decide(nil, decide.Budget{})
	a.Follow(last)
	return a.Jobs
}

func TestABatchStopsTheJobsOfItsAcceptedMembers(t *testing.T) {
	c := newCluster(t, "a", "b")
	refused, cancelled := c.runJob(jobSpec(), "a"), c.runJob(jobSpec(), "b")
	d := state.NewDraft(c.View(), "ann")
	d.Refuse(refused, workload.Errorf(workload.Denied, "not yours"))
	expect.NoError(t, d.Add(cancelled, state.Command{Cancel: &state.JobCancelled{Job: cancelled}}, false))
	expect.Equal(t, "stops", c.follow(state.Command{Batch: &d.Batch}),
		[]StoppedJob{{Job: c.Jobs.Ref(cancelled), GPUs: 1, Timing: Now, Grace: time.Minute, Outcome: Ends}})
}

func TestAJobOfALostNodeGetsNoGraceAndGoesBackToItsRestorePoint(t *testing.T) {
	for timing, order := range map[Timing]state.Command{
		Now:        {Fence: &state.NodeFenced{Node: "a", Boot: "b"}},
		AtLeaseEnd: {Remove: &state.NodeRemoved{Node: "a", Revoke: true}},
	} {
		for _, hasCopy := range []bool{false, true} {
			c := newCluster(t, "a")
			j := c.Jobs.Ref(c.runJob(jobSpec(), "a"))
			want := []any{timing, time.Duration(0), Restarts, false, time.Duration(0)}
			if hasCopy {
				j.Folder = true
				j.FolderNodes = []workload.NodeID{"a"}
				j.Blank = false
				j.Copies = &state.Copies{Safe: map[workload.CopyKind]state.Copy{workload.CopyFolder: {At: noon.Add(-time.Hour)}}}
				want = []any{timing, time.Duration(0), Resumes, true, time.Hour}
			}
			c.do(state.Command{Silent: &state.NodesSilent{Nodes: []workload.NodeID{"a"}}})
			got := c.follow(order)[0]
			expect.Equal(t, "timing, grace, outcome, from the store, unsaved", []any{got.Timing, got.Grace, got.Outcome, got.FromStore, got.Unsaved}, want)
		}
	}
}
