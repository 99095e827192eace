package state

import (
	"testing"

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
