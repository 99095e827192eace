package state

import (
	"slices"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestARegistrationBringsTheMachineAndKeepsTheDrain(t *testing.T) {
	c := founded(t)
	c.do(Command{Drain: &NodesDrained{Nodes: []workload.NodeID{"a"}}})
	again := registration("a", 4)
	again.Host, again.Agent = Host{Name: "h"}, Version12
	slices.Reverse(again.Devices)
	c.do(Command{Node: again})
	n := c.s.Nodes.At("a")
	expect.Equal(t, "host", n.Host, again.Host)
	expect.Equal(t, "agent", n.Agent, Version12)
	expect.Equal(t, "drained", n.Drained(), true)
	expect.Equal(t, "maintenance", n.Service(), nil)
	expect.Equal(t, "devices", n.Devices, []workload.DeviceID{"a/0", "a/1", "a/2", "a/3"})
}

func TestAnotherCardInheritsNoFailures(t *testing.T) {
	c := miningCluster(t)
	c.report(c.event(EventExited, "n1/0", quits(1, "")))
	c.use("n1/0", workload.Draining)
	again := registration("n1", 1)
	again.Devices[0].UUID = "new"
	c.do(Command{Node: again})
	expect.Equal(t, "failures", c.device("n1/0").Failures, 0)
}

func TestWorkOfAnOlderEpochDoesNotCountAsTheOrder(t *testing.T) {
	c := miningCluster(t)
	again := registration("n1", 1)
	again.Running = []Running{{Devices: []workload.DeviceID{"n1/0"}, Epoch: 1}}
	c.do(Command{Node: again})
	c.use("n1/0", workload.Draining)
	old := func(e *WorkloadEvent) { e.Epoch = 1 }
	for _, kind := range []EventKind{EventFreed, EventStarted, EventStartFailed} {
		c.ignores(string(kind), reporting(c.event(kind, "n1/0", old)))
	}
	c.ignores("an epoch to come", reporting(c.event(EventStopped, "n1/0", func(e *WorkloadEvent) { e.Epoch++ })))
	c.report(c.event(EventStopped, "n1/0", old))
	expect.Equal(t, "busy after its stop", c.device("n1/0").Busy, false)
}

func TestAnEventCountsOnce(t *testing.T) {
	c := miningCluster(t)
	crash := c.event(EventExited, "n1/0", quits(1, ""))
	c.report(crash)
	c.ignores("a repeat", reporting(crash))
}

func TestANodeSpeaksOnlyOfItsOwnDevicesAndAttempts(t *testing.T) {
	c := founded(t)
	job := c.running(onA)
	c.save(job, "a", 1, 0)
	c.stop(job)
	c.freed("a/0")
	c.run(job, "a/0")
	c.ignores("another node's device", Command{Devices: &DevicesChanged{Node: "b", Devices: []workload.Device{{ID: "a/0"}}}})
	c.ignores("a miner's failure on a job's device", reporting(c.event(EventStartFailed, "a/0")))
	for _, cause := range []string{causeSelf, workload.CauseNode, workload.CauseCheckpointMissing} {
		e := c.event(EventExited, "a/0", c.rank(job), causedBy(cause))
		e.Attempt = 1
		c.ignores(cause+" of an earlier attempt", reporting(e))
		e = c.event(EventExited, "a/1", c.rank(job), causedBy(cause))
		e.Epoch = 1
		c.ignores(cause+" outside the gang", reporting(e))
	}
	c.exits(job, "a/0", 0)
	c.ignores("a start after the end", reporting(c.event(EventStarted, "a/0", c.rank(job))))
	for _, cause := range []string{workload.CauseNode, workload.CauseCheckpointMissing} {
		c.ignores(cause+" after the end", reporting(c.event(EventExited, "a/0", c.rank(job), causedBy(cause))))
	}
	c.refuses("already over", Command{Lost: &AttemptLost{Job: job, Attempt: 2}})
}

func TestNewsOfAnUnknownNodeAddNoNode(t *testing.T) {
	c := newCluster(t)
	c.silence("x")
	c.refuses("not registered", Command{Devices: &DevicesChanged{Node: "x", Agent: Version13}})
	expect.Equal(t, "nodes", c.s.Nodes.Len(), 0)
}

func TestAMinersStartShowsThatTheJobBeforeItHasLeft(t *testing.T) {
	for kind, want := range map[EventKind]workload.UseKind{EventStarted: workload.Mining, EventStartFailed: workload.Parked} {
		c := founded(t)
		job := c.running(onA)
		c.stop(job)
		c.do(Command{Plan: &Plan{Moves: []Move{c.mine("a/0")}}})
		c.report(c.event(kind, "a/0"))
		c.expect(job, workload.Queued, workload.Preempted)
		c.use("a/0", want)
	}
}

func TestTheJobsOnANodeAreListedInOrder(t *testing.T) {
	c := founded(t)
	c.running([]workload.DeviceID{"a/1"})
	c.running(onA)
	expect.Equal(t, "jobs", c.s.JobsOn(c.s.Nodes.At("a")), []workload.JobID{1, 2})
}

func TestNothingRunsOnAFencedBoot(t *testing.T) {
	c := founded(t)
	c.startMiner("a/0")
	c.silence("a")
	c.fence("a", "boot-1")
	expect.Equal(t, "busy", c.device("a/0").Busy, false)
	c.register("a", 3)
	c.use("a/2", workload.Unknown)
	expect.Equal(t, "a node without a boot id", Node{}.State(), "ready")
}

func TestAConditionKeepsTheTimeOfItsFirstReport(t *testing.T) {
	c := founded(t)
	first := c.at
	node := registration("a", 2)
	node.Devices[0].SetCondition(workload.FaultNoReading, "")
	since := func() workload.Instant { return c.device("a/0").Conditions[0].Since }
	c.do(Command{Node: node})
	expect.Equal(t, "after a registration", since(), first)
	c.pass(oneMinute)
	c.do(Command{Devices: &DevicesChanged{Node: "a", Devices: node.Devices}})
	expect.Equal(t, "after a later report", since(), first)
}
