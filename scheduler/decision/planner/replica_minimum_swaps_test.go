package planner

import (
	"cmp"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// servingOnNodes adds a service with one ready replica on each of the listed nodes, the oldest first.
func (w *world) servingOnNodes(m model, nodes ...workload.NodeID) []workload.JobID {
	m.gpus = 1
	m.replicas = len(nodes)
	ids := w.queueModel(m)
	for i, id := range ids {
		devices := w.s.Nodes.At(nodes[i]).Devices
		free := devices[slices.IndexFunc(devices, func(d workload.DeviceID) bool { return w.s.Devices.At(d).Assigned.Kind != workload.Training })]
		seat := state.Seat{Device: free, Epoch: w.s.Devices.At(free).Epoch}
		w.do(state.Command{Plan: &state.Plan{Basis: w.s.Index, Starts: []state.Start{{Job: id, Devices: []state.Seat{seat}}}}})
	}
	w.obey()
	w.becomeReady(ids...)
	return ids
}

func markedJobs(set map[workload.JobID]bool) (ids []workload.JobID) {
	for _, id := range slices.Sorted(maps.Keys(set)) {
		if set[id] {
			ids = append(ids, id)
		}
	}
	return ids
}

// Each node has two GPUs. The replicas of chat are the jobs from 1 on, and a replica of embed waits for a whole node.
func TestTheExtraReplicasAreThoseThatClearANodeForAMinimum(t *testing.T) {
	type ids = []workload.JobID
	type nodes = []workload.NodeID
	patch := func(id workload.DeviceID, edit func(*state.Device)) func(*world) {
		return func(w *world) { w.patchDevice(id, edit) }
	}
	for name, c := range map[string]struct {
		min   int
		chat  nodes
		edit  func(*world)
		extra ids
	}{
		"one swap clears the first node":    {2, nodes{"n2", "n1", "n2", "n1"}, nil, ids{2, 4}},
		"a node is clear already":           {2, nodes{"n1", "n1", "n2", "n2"}, nil, ids{3, 4}},
		"the second node needs fewer swaps": {3, nodes{"n1", "n1", "n2", "n3", "n3"}, nil, ids{4, 5}},
		"a free GPU completes the node":     {2, nodes{"n1", "n2", "n2"}, nil, ids{1}},
		"too few extra replicas":            {3, nodes{"n1", "n2", "n1", "n2"}, nil, ids{4}},
		"two swaps":                         {2, nodes{"n1", "n1", "n2", "n3"}, func(w *world) { w.failSecondGPUs("n2", "n3") }, ids{1, 2}},
		"a GPU that has failed":             {2, nodes{"n1", "n2", "n2"}, func(w *world) { w.failSecondGPUs("n1") }, ids{3}},
		"a GPU of another model":            {2, nodes{"n1", "n2", "n2"}, patch("n1/1", func(d *state.Device) { d.Model = "g2" }), ids{3}},
		"a protected replica": {2, nodes{"n1", "n2", "n2"},
			func(w *world) { w.patchJob(1, func(j *state.Job) { j.Spec.Limits.Protected = 2 * time.Hour }) }, ids{3}},
		"a replica whose protection ends now": {2, nodes{"n1", "n2", "n2"},
			func(w *world) { w.patchJob(1, func(j *state.Job) { j.Spec.Limits.Protected = time.Hour }) }, ids{1}},
		"a replica of a higher rank": {2, nodes{"n1", "n2", "n2"},
			func(w *world) { w.patchJob(1, func(j *state.Job) { j.Spec.Value.Priority = workload.High }) }, ids{3}},
		"a job on the node's other GPU": {2, nodes{"n1", "n2", "n2"}, func(w *world) { w.submitBound(1, "0", "n1"); w.run() }, ids{1}},
	} {
		w := newWorld(t)
		for _, node := range []string{"n1", "n2", "n3"} {
			w.node(node, "north", "g1", 2)
		}
		chat := w.servingOnNodes(model{name: "chat", min: c.min}, c.chat...)
		w.pass(time.Hour)
		if c.edit != nil {
			c.edit(w)
		}
		embed := w.queueModel(model{name: "embed", gpus: 2, min: 1, replicas: 1})[0]
		w.patchJob(embed, func(j *state.Job) { j.Spec.Gang.Models = []workload.ModelName{"g1"} })
		got := w.composed().minimums
		within := slices.DeleteFunc(append(slices.Clone(chat), embed), func(id workload.JobID) bool { return slices.Contains(c.extra, id) })
		expect.Equal(t, name+": extra", markedJobs(got.extra), c.extra)
		expect.Equal(t, name+": within the minimum", markedJobs(got.within), within)
	}
}

func (w *world) failSecondGPUs(nodes ...workload.NodeID) {
	for _, node := range nodes {
		w.patchDevice(workload.NewDeviceID(node, 1), func(d *state.Device) { d.Health = workload.Failing })
	}
}

func TestARoundClearsANodeForOneMinimumWithTheFewestSwaps(t *testing.T) {
	w := worldOfG1(t, 3)
	w.node("n2", "north", "g1", 3)
	w.servingOnNodes(model{name: "chat", min: 4}, "n1", "n1", "n1", "n2", "n2", "n2")
	w.pass(time.Hour)
	w.queueModel(model{name: "embed", gpus: 2, min: 1, replicas: 1})
	expect.Equal(t, "extra replicas where the second node needs no swap", markedJobs(w.composed().minimums.extra), []workload.JobID{5, 6})

	w = worldOfG1(t, 3)
	w.node("n2", "north", "g1", 3)
	w.servingOnNodes(model{name: "chat", min: 3}, "n1", "n1", "n2", "n1", "n2", "n2")
	w.pass(time.Hour)
	w.queueModel(model{name: "embed", gpus: 3, min: 1, replicas: 1})
	w.queueModel(model{name: "rank", gpus: 3, min: 1, replicas: 1})
	expect.Equal(t, "extra replicas for two minimums", markedJobs(w.composed().minimums.extra), []workload.JobID{3, 5, 6})
}

func TestOnlyASoundQueuedReplicaWithinItsMinimumMayClearANode(t *testing.T) {
	w := worldOfG1(t, 2)
	w.serveModel(model{name: "runs", gpus: 1, min: 1, replicas: 1})
	failing := w.queueModel(model{name: "fails", gpus: 1, min: 1, replicas: 1})[0]
	w.patchJob(failing, func(j *state.Job) { j.Failures = 1 })
	waits := w.queueModel(model{name: "waits", gpus: 1, min: 1, replicas: 2})
	got := minimumsOf(w.s.View(), w.at)
	expect.Equal(t, "waiting", got.waiting, []*state.Job{w.s.Jobs.Ref(waits[0])})
	expect.Equal(t, "services with a surplus", len(got.surplus), 0)
}

// The replicas of chat are the jobs from 1 on, and those of embed follow.
func TestAGuaranteeMovesFromExtraReplicasToAMinimum(t *testing.T) {
	type ids = []workload.JobID
	for name, c := range map[string]struct {
		guarantee   int
		chat, embed model
		want        ids
	}{
		"from the newest":           {3, model{gpus: 1, min: 1, replicas: 3}, model{gpus: 1, min: 1}, ids{1, 2, 4}},
		"from one that it covers":   {2, model{gpus: 1, min: 1, replicas: 3}, model{gpus: 1, min: 1}, ids{1, 4}},
		"from two, for a wide one":  {3, model{gpus: 1, min: 1, replicas: 3}, model{gpus: 2, min: 1}, ids{1, 4}},
		"from a wide one, for two":  {4, model{gpus: 2, min: 1, replicas: 2}, model{gpus: 1, min: 3}, ids{1, 3, 4}},
		"not if that is too little": {2, model{gpus: 1, min: 1, replicas: 3}, model{gpus: 2, min: 1}, ids{1, 2}},
		"not from another minimum":  {2, model{gpus: 1, min: 2, replicas: 2}, model{gpus: 1, min: 1}, ids{1, 2}},
		"not from a higher bid":     {2, model{gpus: 1, min: 1, replicas: 2, value: bidOf(3e6)}, model{gpus: 1, min: 1}, ids{1, 2}},
	} {
		w := worldOfG1(t, 4, tenant("default", c.guarantee, 9))
		c.chat.name = "chat"
		c.chat.value = cmp.Or(c.chat.value, bidOf(2e6))
		w.serveModel(c.chat)
		w.queueModel(model{name: "embed", gpus: c.embed.gpus, min: c.embed.min, replicas: c.embed.min, value: bidOf(2e6)})
		expect.Equal(t, name, markedJobs(w.composed().queue.owed), c.want)
	}
}

func TestAmongEqualClaimsMinimumsRankFirstAndRunningReplicasBeforeWaitingOnes(t *testing.T) {
	w := worldOfG1(t, 2)
	running := w.serveModel(model{name: "chat", gpus: 1, min: 1, replicas: 2})
	waiting := w.queueModel(model{name: "embed", gpus: 1, min: 1, replicas: 2})
	ascending := []workload.JobID{w.submit("job", 1, "0"), waiting[1], running[1], waiting[0], running[0]}
	b := w.composed()
	for i, id := range ascending[1:] {
		if got, below := b.rankOf(id), b.rankOf(ascending[i]); got <= below {
			t.Errorf("job %d: got the rank %d, want more than the %d of job %d", id, got, below, ascending[i])
		}
	}
}
