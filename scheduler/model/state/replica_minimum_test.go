package state

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// replicaIn adds a replica and brings it into a condition, on the first GPU of a node of its own.
func (c *cluster) replicaIn(condition string) workload.JobID {
	c.t.Helper()
	id := c.addReplica()
	node := workload.NodeID("n" + id.String())
	device := workload.NewDeviceID(node, 0)
	c.register(string(node), 1)
	if condition == "queued" {
		return id
	}
	c.run(id, device)
	if condition != "loading" {
		c.do(readiness(id, true))
	}
	switch condition {
	case "restarting":
		c.exitOn(device, id)
	case "failing", "failing in place":
		c.exitOn(device, id)
		c.run(id, device)
		c.exitOn(device, id)
	case "unready":
		c.do(readiness(id, false))
	case "stopping":
		c.stop(id)
	case "cancelled":
		c.cancel(id)
	case "drained":
		c.do(Command{Drain: &NodesDrained{Nodes: []workload.NodeID{node}}})
	case "spare", "busy":
		standing := Standing{Spare: condition == "spare", BusySince: c.at}
		c.do(Command{Readiness: &ReadinessChanged{Standings: []ReplicaStanding{{Job: id, Standing: standing}}}})
	}
	if condition == "failing" || condition == "silent" {
		c.silence(node)
	}
	return id
}

func clusterWithChat(t *testing.T, least, most int) *cluster {
	c := newest(t, "first")
	spec := chatSpec("v1")
	spec.Replicas.Min = least
	spec.Replicas.Max = most
	c.applyChat(spec)
	return c
}

func TestTheReplicasNearestToServingMakeUpTheMinimum(t *testing.T) {
	c := clusterWithChat(t, 3, 20)
	conditions := map[workload.JobID]string{}
	for _, condition := range strings.Fields("failing queued loading restarting ready busy spare unready stopping drained silent cancelled") {
		conditions[c.replicaIn(condition)] = condition
	}
	names := func(jobs []*Job) (list []string) {
		for _, j := range jobs {
			list = append(list, conditions[j.ID])
		}
		return list
	}
	m := c.s.MinimumOf(c.s.Services[chat], c.at)
	expect.Equal(t, "within", names(m.Within), []string{"busy", "ready", "restarting"})
	expect.Equal(t, "extra", names(m.Extra), []string{"loading", "queued", "failing"})
}

func TestAnExtraReplicaKeepsItsGPUsOnlyAfterOneExitAndBelowTheMaximum(t *testing.T) {
	for _, tc := range []struct {
		least, most int
		condition   string
		keeps       bool
	}{{1, 2, "restarting", true}, {1, 1, "restarting", false}, {1, 2, "failing in place", false}, {2, 2, "failing in place", true}} {
		c := clusterWithChat(t, tc.least, tc.most)
		c.replicaIn("ready")
		expect.Equal(t, fmt.Sprint(tc), c.keptBy(c.replicaIn(tc.condition)) != nil, tc.keeps)
	}
}
