package state

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestOnlyAQueuedJobGetsAReasonToWait(t *testing.T) {
	c := founded(t)
	queued, running := c.submit("j", 1), c.running(onA)
	waits := func(job workload.JobID) Command {
		return Command{Plan: &Plan{Waits: []Wait{{Job: job, Reason: workload.Why(workload.CodePrice)}}}}
	}
	c.do(waits(queued))
	expect.Equal(t, "reason", c.job(queued).Reason.Code, workload.CodePrice)
	c.pass(1)
	c.ignores("the same reason", waits(queued))
	c.ignores("a running job's reason", waits(running))
}

func TestAPlanChangesTheWorkOfADeviceThatGoesOn(t *testing.T) {
	for name, tc := range map[string]struct {
		version int
		device  workload.DeviceID
		want    int64
		touched []workload.NodeID
	}{
		"a job":                     {Version11, "n1/1", 200, []workload.NodeID{"n1"}},
		"a miner":                   {Version12, "n1/0", 200, []workload.NodeID{"n1"}},
		"a miner before version 12": {Version11, "n1/0", 279, nil},
	} {
		t.Run(name, func(t *testing.T) {
			c, _ := busyNode(t, tc.version)
			r := DeviceReason{Device: tc.device, Work: &Work{Watts: 200}}
			c.ignores("a stale epoch", Command{Plan: &Plan{Reasons: []DeviceReason{r}}})
			r.Epoch = c.device(tc.device).Epoch
			c.replans(Command{Plan: &Plan{Reasons: []DeviceReason{r}}}, tc.touched...)
			expect.Equal(t, "watts", c.device(tc.device).Work.Watts, tc.want)
			expect.Equal(t, "recharged", c.device(tc.device).Recharged, 0)
		})
	}
}

func TestANodeLearnsWhenADeviceIsDecidedOrLeftAsFound(t *testing.T) {
	c := founded(t)
	reason := func(code workload.Code) Command {
		return Command{Plan: &Plan{Reasons: []DeviceReason{{Device: "a/0", Epoch: c.device("a/0").Epoch, Reason: workload.Why(code)}}}}
	}
	c.replans(reason(workload.CodeSilent))
	c.replans(reason(workload.CodeAbsent))
	c.replans(reason(workload.CodePrice), "a")
	c.replans(reason(workload.CodeNoProfile), "a")
}

func TestAStopOfAnAttemptThatNoLongerRunsFallsAlone(t *testing.T) {
	c := founded(t)
	job, next := c.running(onA), c.submit("j", 2)
	stop := func(attempt int, starts ...Start) {
		t.Helper()
		r := c.try(Command{Plan: &Plan{Stops: []Stop{{Group: 1, Job: job, Attempt: attempt}}, Starts: starts}})
		expect.Equal(t, "refused", r.Refused, []Refusal{{Job: job, Text: "its attempt has ended meanwhile"}})
	}
	stop(2, Start{Group: 2, Job: next, Devices: c.seats("b/0", "b/1")})
	expect.Equal(t, "moves of the plan", c.s.Plan.Moves, 2)
	c.stop(job)
	stop(1)
	c.freed("a/0")
	stop(1)
}

func TestAJobDoesNotStartOnADeviceThatBecameUnfit(t *testing.T) {
	failed := []workload.DriverStatus{{Driver: workload.CheckDisk, State: workload.DriverFailed}}
	for name, spoil := range map[string]func(*cluster){
		"silent":         func(c *cluster) { c.silence("a") },
		"drained":        func(c *cluster) { c.do(Command{Drain: &NodesDrained{Nodes: []workload.NodeID{"a"}}}) },
		"a failed check": func(c *cluster) { c.do(Command{Devices: &DevicesChanged{Node: "a", Drivers: failed}}) },
		"no GPU":         func(c *cluster) { c.describe("a/0", func(d *Device) { d.Kind = workload.ASIC }) },
	} {
		t.Run(name, func(t *testing.T) {
			c := founded(t)
			job := c.submit("j", 1)
			spoil(c)
			r := c.try(Command{Plan: &Plan{Starts: []Start{{Job: job, Devices: c.seats("a/0")}}}})
			expect.Equal(t, "refused", r.Refused, []Refusal{{Job: job, Text: "a/0 can no longer train it"}})
		})
	}
}
