package state

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// asksFor reserves some of the 8 CPUs of a node of clusterWithCPUs.
func asksFor(cpus int64) func(*workload.Spec) {
	return func(s *workload.Spec) { s.Run.CPUs = workload.HostShare{Amount: cpus * 1000} }
}

func clusterWithCPUs(t *testing.T, version int) *cluster {
	c := newCluster(t)
	c.do(Command{Raise: &SchemaRaised{To: version, New: true}})
	node := registration("n1", 4)
	node.Machine.Processors = 8
	c.do(Command{Node: node})
	return c
}

func TestAPlanStartsNoMoreThanANodesCPUsAllow(t *testing.T) {
	for name, tc := range map[string]struct {
		version       int
		first, second int64
		stops         bool
		refused       int
	}{
		"all that is left":       {Version17, 3, 1, false, 0},
		"the second is too many": {Version17, 3, 2, false, 1},
		"both are too many":      {Version17, 5, 5, false, 2},
		"with a stop":            {Version17, 5, 3, true, 0},
		"before requests":        {Version16, 5, 5, false, 0},
	} {
		c := clusterWithCPUs(t, tc.version)
		running := c.submit("running", 1, asksFor(4))
		c.run(running, "n1/0")
		first, second := c.submit("first", 1, asksFor(tc.first)), c.submit("second", 1, asksFor(tc.second))
		plan := Plan{Basis: c.s.Index, Starts: []Start{{Group: 1, Job: first, Devices: c.seats("n1/1")}, {Group: 2, Job: second, Devices: c.seats("n1/2")}}}
		if tc.stops {
			plan.Stops = []Stop{{Group: 1, Job: running, Attempt: 1}}
		}
		expect.Equal(t, name+": refused starts", len(c.try(Command{Plan: &plan}).Refused), tc.refused)
	}
}

func TestAJobWaitsForTheCPUsOfOneThatStillSaves(t *testing.T) {
	for cpus, want := range map[int64]workload.AttemptPhase{3: workload.Starting, 4: workload.Reserved} {
		for _, end := range []string{"its exit", "a free device"} {
			c := clusterWithCPUs(t, Version17)
			saving, next := c.submit("saving", 1, asksFor(5)), c.submit("next", 1, asksFor(cpus))
			c.run(saving, "n1/0")
			c.stop(saving)
			c.start(next, "n1/1")
			c.freed("n1/1")
			a := c.newest(next)
			expect.Equal(t, fmt.Sprint(cpus, " CPUs: the phase, and a wait for the ramp"), []any{a.Phase, a.WaitsForRamp()}, []any{want, false})
			expect.Equal(t, "requested", c.s.Requested(c.s.Nodes.At("n1")), workload.Resources{CPUs: cpus * 1000})
			if end == "its exit" {
				c.ended(saving, EventStopped, 0, nil)
			} else {
				c.freed("n1/0")
			}
			expect.Equal(t, "the phase after "+end, c.newest(next).Phase, workload.Starting)
		}
	}
}

func TestARequestForEachGPUCountsOnEachOfThem(t *testing.T) {
	c := clusterWithCPUs(t, Version17)
	perGPU := func(s *workload.Spec) { s.Run.Memory = workload.HostShare{Amount: 1 << 30, PerGPU: true} }
	c.run(c.submit("wide", 2, perGPU, asksFor(1)), "n1/0", "n1/1")
	replica := c.serveAs("ann", asksFor(2))
	c.run(replica, "n1/2")
	c.do(readiness(replica, true))
	expect.Equal(t, "requested", c.s.Requested(c.s.Nodes.At("n1")), workload.Resources{Memory: 2 << 30, CPUs: 3000})
	c.exitOn("n1/2", replica)
	expect.Equal(t, "kept for the replica's restart", c.s.KeptRequests(c.at), map[workload.NodeID]workload.Resources{"n1": {CPUs: 2000}})
}
