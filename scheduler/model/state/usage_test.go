package state

import (
	"testing"

	"github.com/sluice-project/sluice/workload"
)

// Each device of a node reports the usage of the node's whole part. It counts once, and the parts of
// all nodes add up.
func TestAnAttemptKeepsWhatItUsed(t *testing.T) {
	c := newCluster(t)
	c.register("n1", 2)
	c.register("n2", 1)
	job := c.submit("a", 3)
	c.run(job, "n1/0", "n1/1", "n2/0")
	a, _ := c.s.Jobs.At(job).Current()
	end := func(node workload.NodeID, seq uint64, used workload.Usage, devices ...workload.DeviceID) {
		r := &WorkloadsReported{Node: node}
		for i, d := range devices {
			r.Events = append(r.Events, WorkloadEvent{Seq: seq + uint64(i), Kind: EventExited, Device: d, Epoch: a.Epoch, Job: job, Attempt: 1, Used: &used})
		}
		command := Command{Events: r}
		if command.Needs() != Version10 {
			t.Errorf("it needs version %d", command.Needs())
		}
		c.do(command)
	}
	end("n1", 100, workload.Usage{User: 5000, Peak: 30, Peaks: 30, Nodes: 1}, "n1/0", "n1/1")
	end("n2", 100, workload.Usage{User: 1000, Peak: 50, Peaks: 50, Nodes: 1}, "n2/0")
	if got, want := c.s.Jobs.At(job).Attempts[0], (workload.Usage{User: 6000, Peak: 50, Peaks: 80, Nodes: 2}); got.Used == nil || *got.Used != want || !got.Phase.Final() {
		t.Errorf("%+v used %+v, want %+v", got.Phase, got.Used, want)
	}
}
