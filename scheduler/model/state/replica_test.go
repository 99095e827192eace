package state

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAServiceRecordsItsChangesAndItsFirstReadyReplica(t *testing.T) {
	c := founded(t, pricedProfile)
	spec := workload.ServiceSpec{Job: workload.Spec{Name: "s", Gang: workload.Gang{GPUs: 1}, Run: workload.Run{Command: []string{"true"}}}, Replicas: workload.Scaling{Min: 2, Max: 2}, Serve: &workload.Serve{Load: []string{"load"}}}.Default()
	service := func() Service { return c.s.Services[spec.ID()] }
	scale := func(s ServiceScaled) {
		s.Service, s.Over, s.Wanted = spec.ID(), service().Index, 2
		c.replans(Command{Scaled: &s})
	}
	c.refuses("name", Command{Service: &ServiceApplied{}})
	c.refuses("would exceed its limit", Command{Service: &ServiceApplied{Spec: spec, MaxDocuments: 1}})
	c.do(Command{Service: &ServiceApplied{Spec: spec, MaxDocuments: 1 << 20}})
	expect.Equal(t, "created", service().Created, c.at)
	expect.Equal(t, "its document counts", c.s.CheckDocuments("default", 1<<20, 1<<20) != nil, true)
	expect.Equal(t, "for another tenant", c.s.CheckDocuments("red", 1<<20, 1<<20), nil)
	scale(ServiceScaled{Start: 2, MakesRoom: true})
	scale(ServiceScaled{Start: 1, Stop: []workload.JobID{2}})
	expect.Equal(t, "replicas", service().Replicas, []workload.JobID{1, 3})
	expect.Equal(t, "change", service().Changes[1], ServiceChange{At: c.at, From: 2, To: 2, Started: 1, Stopped: 1})
	c.run(1, "a/0")
	c.pass(500)
	for _, attempt := range []int{2, 1} {
		expect.Equal(t, "waits for a ready replica", service().MadeRoom, true)
		c.do(Command{Readiness: &ReadinessChanged{Replicas: []ReplicaReadiness{
			{AttemptID: workload.AttemptID{Job: 1, Attempt: attempt}, Ready: true, Port: 80},
		}}})
	}
	expect.Equal(t, "still waits", service().MadeRoom, false)
	expect.Equal(t, "startup", c.newest(1).Readiness.Startup, 500)
	c.s.Nodes.Ref("a").Address = "::1"
	expect.Equal(t, "endpoint", c.s.Endpoint(c.s.Jobs.At(1)), "[::1]:80")
	spec.Job.Value.Bid = 4e6
	c.do(Command{Service: &ServiceApplied{Spec: spec, Over: service().Applied}})
	expect.Equal(t, "the new bid", c.s.Devices.At("a/0").Work.Rate, 4e6)
	c.s.Jobs.Ref(1).Failures = 5
	c.pass(int64(steadyReplica))
	c.report(c.event(EventExited, "a/0", c.rank(1), exit(1)))
	expect.Equal(t, "failures after a steady run", c.s.Jobs.At(1).Failures, 1)
	c.replans(Command{ServiceDeleted: &ServiceDeleted{Service: spec.ID(), Over: service().Applied}})
	expect.Equal(t, "services", len(c.s.Services), 0)
}

func readiness(job workload.JobID, ready bool) Command {
	return Command{Readiness: &ReadinessChanged{Replicas: []ReplicaReadiness{
		{AttemptID: workload.AttemptID{Job: job, Attempt: 1}, Ready: ready, Port: 80},
	}}}
}

func TestAReplicaIsListedOnlyWhileItTakesWork(t *testing.T) {
	c := raisedCluster(t)
	c.applyChat(chatSpec("v1"))
	c.do(c.scaling(ServiceScaled{Wanted: 1, Start: 1}))
	c.run(1, "n1/0")
	for _, ready := range []bool{false, true, false, true} {
		c.pass(1000)
		c.do(readiness(1, ready))
		expect.Equal(t, "listed", c.s.Endpoints(c.s.Services[chat]) != nil, ready)
	}
	expect.Equal(t, "time until it was first ready", c.newest(1).Readiness.Startup, 2000)
	loan := c.job(1)
	loan.Spec = loanSpec()
	expect.Equal(t, "a loan's endpoint", c.s.Endpoint(loan), "")
	c.steer(JobSteered{Job: 1, Suspend: true})
	expect.Equal(t, "ready while suspended", c.s.Ready(c.job(1)), false)
}

func TestOnlyALiveReplicaHasAReadinessAndAStanding(t *testing.T) {
	c := raisedCluster(t)
	replica, job := c.readyReplica(), c.running([]workload.DeviceID{"n1/1"})
	standing := func(id workload.JobID, spare bool) Command {
		return Command{Readiness: &ReadinessChanged{Standings: []ReplicaStanding{{id, Standing{Spare: spare}}}}}
	}
	c.do(standing(replica, true))
	expect.Equal(t, "spare", c.job(replica).Standing.Spare, true)
	c.ignores("a job's standing", standing(job, true))
	c.ignores("a job's readiness", readiness(job, true))
	c.cancel(replica)
	c.ignores("a late standing", standing(replica, false))
	c.ignores("a late readiness", readiness(replica, false))
	expect.Equal(t, "replicas that drain, beside a forgotten one", len(c.s.Replicas(Service{Replicas: []workload.JobID{replica, 99}})), 1)
}

func TestTenMinutesOfServiceForgiveAReplicasFailures(t *testing.T) {
	for name, tc := range map[string]struct {
		startup, ran workload.Instant
		want         int
	}{
		"steady":      {1, 10 * oneMinute, 1},
		"too short":   {1, 10*oneMinute - 1, 4},
		"never ready": {0, 10 * oneMinute, 4},
	} {
		j := Job{Failures: 3}
		New().requeueReplica(&j, Attempt{Phase: workload.Exited, Ran: tc.ran, Readiness: Readiness{Startup: tc.startup}})
		expect.Equal(t, name, j.Failures, tc.want)
	}
}

func TestNeitherAnOutdatedReplicaNorATrialLetsAnUpdateGoOn(t *testing.T) {
	for name, svc := range map[string]Service{"outdated": {Revision: 2}, "on trial": {Revision: 1, Stable: &Revision{}}} {
		s := New()
		svc.Spec, svc.MadeRoom = chatSpec("v1").Default(), true
		s.putService(svc)
		s.continueUpdate(svc.Spec.ReplicaSpec(1))
		expect.Equal(t, name, s.Services[chat].MadeRoom, true)
	}
}

func TestAPlanCannotOutrankAReplicaThatIsNeededAgain(t *testing.T) {
	for name, tc := range map[string]struct {
		version int
		cause   StopCause
		behind  uint64 // The plan has not seen so many commands.
		refused bool
	}{
		"an outdated plan": {SchemaVersion, StopRank, 1, true},
		"a current plan":   {SchemaVersion, StopRank, 0, false},
		"a cap":            {SchemaVersion, StopLimit, 1, false},
		"an older cluster": {Version15, StopRank, 1, false},
	} {
		c := upgraded(t, tc.version)
		c.register("n1", 2)
		replica := c.readyReplica()
		for _, spare := range []bool{true, false} {
			c.do(Command{Readiness: &ReadinessChanged{Standings: []ReplicaStanding{{replica, Standing{Spare: spare}}}}})
		}
		stop := Stop{Job: replica, Attempt: 1, Cause: tc.cause, Reason: workload.Why(workload.CodePreempted)}
		result := c.try(Command{Plan: &Plan{Basis: c.s.Index - tc.behind, Stops: []Stop{stop}}})
		expect.Equal(t, name+" is refused", result.Error != "", tc.refused)
		expect.Equal(t, name+" leaves it running", c.s.Jobs.Ref(replica).Runs(), tc.refused)
	}
}
