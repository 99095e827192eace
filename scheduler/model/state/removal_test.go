package state

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestARemovedTenantsJobsGoOnceTheyHaveStopped(t *testing.T) {
	c := newest(t, "n1")
	replica := c.readyReplica()
	tenant := c.s.Jobs.At(replica).Spec.Tenant
	submit := func(tenant workload.TenantName, after ...workload.After) workload.JobID {
		id := c.s.NextJob
		c.do(Command{Submit: &JobSubmitted{Spec: workload.Spec{Name: "j", Tenant: tenant, Gang: workload.Gang{GPUs: 1}, Run: workload.Run{Command: []string{"x"}}, After: after}}})
		return id
	}
	queued := submit(tenant)
	needy := submit("blue", workload.After{Job: queued.String()})
	c.do(Command{Steer: &JobSteered{Job: needy, Hold: true}})
	c.s.Used = map[workload.TenantName]PastUse{tenant: {Millis: 1}, "blue": {Millis: 1}}

	c.do(Command{TenantRemoved: &TenantRemoved{Tenant: tenant}})
	if c.s.Jobs.Has(queued) || len(c.s.Services) > 0 || !c.s.Jobs.At(replica).Completing() || !c.s.HoldingsOf(tenant, nil).Empty() {
		t.Fatalf("got the jobs %v and the services %v, want only the replica that stops", c.s.JobIDs(), c.s.ServiceIDs())
	}
	if got := c.s.Jobs.At(needy).Phase; got != workload.Cancelled {
		t.Errorf("a job that needs a removed job's success: got %s, want cancelled", got)
	}
	c.exits(replica, "n1/0", 0)
	if r := c.s.Removed[tenant]; c.s.Jobs.Has(replica) || len(r.Stopping) > 0 || r.NextJob != c.s.NextJob {
		t.Errorf("got the jobs %v and %+v, want none of the tenant's", c.s.JobIDs(), r)
	}
	if _, kept := c.s.Used[tenant]; kept || len(c.s.Used) != 1 {
		t.Errorf("got the past use %v, want only blue's", c.s.Used)
	}
}

func TestHoldingsAreSortedAndIncludeEndedJobs(t *testing.T) {
	s := New()
	want := Holdings{Code: []string{"code"}}
	for id := workload.JobID(1); id <= 20; id++ {
		s.putJob(Job{ID: id, Phase: workload.Failed, Spec: workload.Spec{Tenant: "red", Run: workload.Run{Code: "code"}}})
		want.Jobs = append(want.Jobs, id)
	}
	expect.Equal(t, "holdings", s.HoldingsOf("red", nil), want)
}

func TestARemovalEndsOnlyTheJobsThatNeedTheTenants(t *testing.T) {
	c := founded(t)
	red := c.running(onA, ofRed)
	patient := func(s *workload.Spec) { s.Unmet = workload.UnmetWait }
	needs := c.submit("j", 1, waitsFor(red, workload.OnSuccess), patient)
	behind := c.submit("j", 1, waitsFor(needs, workload.OnEnd))
	over := c.submit("j", 1, waitsFor(red, workload.OnSuccess))
	c.cancel(over)
	unrelated := c.submit("j", 1, waitsFor(over, workload.OnSuccess), patient)
	c.s.Used = map[workload.TenantName]PastUse{"red": {Millis: 1}}
	c.refuses("not the name of a tenant", Command{TenantRemoved: &TenantRemoved{}})
	c.do(Command{TenantRemoved: &TenantRemoved{Tenant: "red"}})
	expect.Equal(t, "past use", len(c.s.Used), 0)
	c.replans(reporting(c.event(EventFreed, "a/0")))
	expect.Equal(t, "phases", c.phases(needs, behind, unrelated), "cqn")
}

func TestAnotherAlternativeOutlastsARemovedTenantsJob(t *testing.T) {
	c := founded(t)
	red := c.submit("j", 1, ofRed)
	c.start(red, "a/0")
	c.freed("a/0")
	job := c.submit("j", 1, func(s *workload.Spec) {
		s.After = []workload.After{{Job: "1", On: workload.OnSuccess}, {Job: "1", On: workload.OnStart, Way: 1}}
	})
	c.do(Command{TenantRemoved: &TenantRemoved{Tenant: "red"}})
	c.freed("a/0")
	expect.Equal(t, "phase", c.phases(job), "q")
}
