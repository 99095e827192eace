package state

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func (c *cluster) exitOn(device workload.DeviceID, id workload.JobID) {
	c.t.Helper()
	c.report(c.event(EventExited, device, c.rank(id), exit(1)))
}

func (c *cluster) keptBy(id workload.JobID) []workload.DeviceID {
	return c.s.KeptDevices(c.s.Jobs.Ref(id), c.s.Wall)
}

func TestWhatEndsAReplicasClaimOnItsGPUs(t *testing.T) {
	for name, end := range map[string]func(*cluster, workload.JobID){
		"its restart elsewhere": func(c *cluster, id workload.JobID) { c.run(id, "n1/1") },
		"a scale-down": func(c *cluster, id workload.JobID) {
			c.do(c.scaling(ServiceScaled{Wanted: 1, Stop: []workload.JobID{id}}))
		},
		"a deletion": func(c *cluster, _ workload.JobID) {
			c.do(Command{ServiceDeleted: &ServiceDeleted{Service: chat, Over: c.s.Services[chat].Applied}})
		},
		"a pause": func(c *cluster, _ workload.JobID) {
			paused := chatSpec("v1")
			paused.Replicas = workload.Scaling{}
			c.applyChat(paused)
		},
		"a second exit beside a ready replica": func(c *cluster, id workload.JobID) {
			c.run(id, "n1/0")
			c.exitOn("n1/0", id)
			other := c.s.NextJob
			c.do(c.scaling(ServiceScaled{Wanted: 2, Start: 1}))
			c.run(other, "n1/1")
			c.do(readiness(other, true))
		},
		"a drain": func(c *cluster, _ workload.JobID) {
			c.do(Command{Drain: &NodesDrained{Nodes: []workload.NodeID{"n1"}, Reason: "a test"}})
		},
		"an offline node": func(c *cluster, _ workload.JobID) {
			c.do(Command{Silent: &NodesSilent{Nodes: []workload.NodeID{"n1"}}})
		},
		"a job that has run there": func(c *cluster, _ workload.JobID) {
			c.exitOn("n1/0", c.running([]workload.DeviceID{"n1/0"}))
		},
		"the time limit": func(c *cluster, _ workload.JobID) { c.s.Wall = c.s.Wall.Add(RestartTimeout) },
	} {
		t.Run(name, func(t *testing.T) {
			c := raisedCluster(t)
			id := c.readyReplica()
			c.exitOn("n1/0", id)
			expect.Equal(t, "kept after the exit", c.keptBy(id), []workload.DeviceID{"n1/0"})
			end(c, id)
			expect.Equal(t, "kept", c.keptBy(id), nil)
		})
	}
}

func TestANewReplicaKeepsItsGPUsOnlyIfItsRevisionHasBeenReady(t *testing.T) {
	for program, want := range map[string][]workload.DeviceID{"v1": {"n1/1"}, "v2": nil} {
		c := raisedCluster(t)
		first := c.readyReplica()
		c.applyChat(chatSpec(program))
		second, update := c.s.NextJob, program != "v1"
		scaled := ServiceScaled{Wanted: 1, Stop: []workload.JobID{first}, Canary: update}
		if !update {
			scaled.Start = 1
		}
		c.do(c.scaling(scaled))
		c.run(second, "n1/1")
		c.exitOn("n1/1", second)
		expect.Equal(t, "kept by "+program, c.keptBy(second), want)
		expect.Equal(t, program+" keeps failing", c.s.KeepsFailing(c.s.Jobs.Ref(second)), update)
	}
}

func TestARestartingReplicaBacksOffBrieflyAndClosesNoNode(t *testing.T) {
	c := raisedCluster(t)
	id := c.readyReplica()
	c.pass(2 * 60_000)
	c.exitOn("n1/0", id)
	var backoffs []time.Duration
	for range 6 {
		backoffs = append(backoffs, c.job(id).NotBefore.Sub(c.s.Wall)/time.Second)
		c.run(id, "n1/0")
		c.exitOn("n1/0", id)
	}
	expect.Equal(t, "back-offs in seconds", backoffs, []time.Duration{10, 20, 40, 80, 120, 120})
	expect.Equal(t, "strikes", len(c.s.Nodes.At("n1").Strikes), 0)
}

func TestTheTimeInWhichAReplicaServesDoesNotCountAsFailing(t *testing.T) {
	c := raisedCluster(t)
	id := c.readyReplica()
	for attempt := 2; attempt < 6; attempt++ {
		c.exitOn("n1/0", id)
		expect.Equal(t, "kept", c.keptBy(id), []workload.DeviceID{"n1/0"})
		c.run(id, "n1/0")
		ready := ReplicaReadiness{AttemptID: workload.AttemptID{Job: id, Attempt: attempt}, Ready: true}
		c.do(Command{Readiness: &ReadinessChanged{Replicas: []ReplicaReadiness{ready}}})
		c.pass(9 * 60_000)
	}
}

func TestAFailedReplicasReasonSaysWhereAndWhenItStartsAgain(t *testing.T) {
	c := clusterWithChat(t, 3, 3)
	restarting, failing, queued := c.replicaIn("restarting"), c.replicaIn("failing"), c.replicaIn("queued")
	own, restarts, limit := workload.FigExitCode.Of(1), c.job(restarting).NotBefore, c.at.Add(RestartTimeout)
	keptOn, keptUntil, service := workload.FigKeptOn.Of("n1"), workload.FigKeptUntil.Of(limit), workload.FigFailingService.Of(string(chat))
	for name, tc := range map[string]struct {
		job  workload.JobID
		at   workload.Instant
		want []workload.Figure
	}{
		"in its back-off":           {restarting, restarts - 1, []workload.Figure{own, keptOn, keptUntil, workload.FigRestartsAt.Of(restarts)}},
		"after it":                  {restarting, restarts, []workload.Figure{own, keptOn, keptUntil}},
		"one exit, at the limit":    {restarting, limit, []workload.Figure{own}},
		"two exits":                 {failing, limit - 1, []workload.Figure{own, service}},
		"two exits, at the limit":   {failing, limit, []workload.Figure{own, workload.FigGaveUpAfter.Of(RestartTimeout), service}},
		"it has not started so far": {queued, limit, []workload.Figure{own}},
	} {
		expect.Equal(t, name, c.s.WithRestart(workload.Why(workload.CodeExit, own), c.s.Jobs.Ref(tc.job), tc.at).Figures, tc.want)
	}
}

func TestASuccessorInheritsTheHangsInARow(t *testing.T) {
	c := newest(t, "n1")
	id := c.readyReplica()
	replace := func() int {
		next := c.s.NextJob
		c.do(c.scaling(ServiceScaled{Wanted: 1, Start: 1, Stop: []workload.JobID{id}, Hung: id}))
		c.ended(id, EventStopped, 0, nil)
		id = next
		hangs := c.job(id).Hangs
		expect.Equal(t, fmt.Sprint("it keeps failing after ", hangs), c.s.KeepsFailing(c.s.Jobs.Ref(id)), hangs >= repeatedFaults)
		c.run(id, "n1/0")
		c.do(readiness(id, true))
		return hangs
	}
	expect.Equal(t, "the first hang", replace(), 1)
	c.pass(steadyReplica - 1)
	expect.Equal(t, "a hang before it was steady", replace(), 2)
	c.pass(steadyReplica)
	expect.Equal(t, "a hang of a steady replica", replace(), 1)
	c.stop(id)
	c.ended(id, EventStopped, 0, nil)
	expect.Equal(t, "after a preemption of a ready replica", c.job(id).Hangs, 0)
}

func TestAReplicaOfANewRevisionIsNotFailingBeforeItHasFailed(t *testing.T) {
	c := clusterWithChat(t, 1, 1)
	expect.Equal(t, "it keeps failing", c.s.KeepsFailing(c.s.Jobs.Ref(c.addReplica())), false)
}

func TestAPreemptionEndsAReadyReplicasFailuresFromVersion17(t *testing.T) {
	for version, want := range map[int]int{Version16: 1, Version17: 0} {
		c := upgraded(t, version)
		id := c.serveAs("ann")
		c.run(id, "a/0")
		c.exitOn("a/0", id)
		c.run(id, "a/0")
		c.do(Command{Readiness: &ReadinessChanged{Replicas: []ReplicaReadiness{{AttemptID: workload.AttemptID{Job: id, Attempt: 2}, Ready: true}}}})
		c.stop(id)
		c.ended(id, EventStopped, 0, nil)
		expect.Equal(t, fmt.Sprint("failures in version ", version), c.job(id).Failures, want)
	}
}
