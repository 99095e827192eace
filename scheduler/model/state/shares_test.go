package state

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// twoTenants returns a new cluster with the tenants red and blue.
func twoTenants(t *testing.T) *cluster {
	docs, err := config.Parse("tenants.yaml", []byte("{kind: Tenant, name: red}\n---\n{kind: Tenant, name: blue}"))
	if err != nil {
		t.Fatal(err)
	}
	c := raisedCluster(t)
	c.s.Founded, c.s.Policy = SchemaVersion, config.NewSet(docs...)
	return c
}

func (c *cluster) applyUnchecked(cmd Command) Result {
	cmd.At = c.at
	return c.s.Apply(c.s.Index+1, cmd)
}

func TestASweepPushesOutOnlyItsOwnTenantsJobs(t *testing.T) {
	c := twoTenants(t)
	end := func(tenant workload.TenantName) workload.JobID {
		spec := workload.Spec{Name: "task", Tenant: tenant, Gang: workload.Gang{GPUs: 1}, Run: workload.Run{Command: []string{"true"}}}
		id := c.applyUnchecked(Command{Submit: &JobSubmitted{Spec: spec}}).Job
		c.applyUnchecked(Command{Cancel: &JobCancelled{Job: id}})
		return id
	}
	blue, red := end("blue"), end("red")
	for range workload.MaxEndedJobs + workload.MaxEndedJobs/10 - 1 {
		end("red")
	}
	_, blueKept := c.s.Jobs.Get(blue)
	_, redKept := c.s.Jobs.Get(red)
	if !blueKept || redKept || len(c.s.Finished) != workload.MaxEndedJobs {
		t.Errorf("got %d ended jobs, blue's: %v, red's oldest: %v; want %d with blue's and without red's", len(c.s.Finished), blueKept, redKept, workload.MaxEndedJobs)
	}
}

func TestIDsThatAreDatedAheadRefuseNobodyElse(t *testing.T) {
	s := twoTenants(t).s
	s.Wall = epochOfTests
	s.remember(Command{Request: NewRequestID(s.Wall+requestSkew, "ahead")}, Result{})
	s.Requests[""] = Request{Wall: s.Wall}
	s.RequestOrder = append(s.RequestOrder, make([]string, requestsKept)...)
	s.remember(Command{Request: "one too many"}, Result{})
	if err := s.checkDate(NewRequestID(s.Wall, "honest")); err != nil {
		t.Errorf("got %v, want a new request to pass", err)
	}
}

func TestOthersSecretsAndServicesLeaveATenantItsShare(t *testing.T) {
	c := twoTenants(t)
	c.s.Secrets, c.s.Services = map[string]Secret{}, map[workload.ServiceID]Service{}
	for i := range max(SecretsKept, ServicesKept) {
		c.s.Secrets[fmt.Sprint(i)] = Secret{Tenant: "red"}
		c.s.Services[workload.ServiceID(fmt.Sprint(i))] = Service{}
	}
	secret := func(name string) Command {
		return Command{Secret: &SecretChanged{Name: name, Tenant: "blue", Sealed: []byte("x"), Limit: 1}}
	}
	service := func(name string, replicas int, limits ServiceLimits) Command {
		spec := chatSpec("v1")
		spec.Job.Tenant, spec.Job.Name, spec.Replicas.Max = "blue", name, replicas
		return Command{Service: &ServiceApplied{Spec: spec, Limits: &limits, Over: c.s.Services[spec.ID()].Applied}}
	}
	want := func(what string, cmd Command, kind workload.Kind) {
		t.Helper()
		if got := c.applyUnchecked(cmd); got.Kind != kind {
			t.Errorf("%s: got %+v, want kind %d", what, got, kind)
		}
	}
	want("the first secret", secret("a"), 0)
	want("a new value for it", secret("a"), 0)
	want("a second secret", secret("b"), workload.Exhausted)
	want("the first service", service("a", 9, ServiceLimits{Services: 1, Replicas: 9}), 0)
	want("a second service", service("b", 9, ServiceLimits{Services: 1}), workload.Exhausted)
	want("more replicas", service("a", 10, ServiceLimits{Replicas: 9}), workload.Exhausted)
	want("an operator's service", service("b", 9, ServiceLimits{}), 0)
	want("fewer replicas, over both limits", service("a", 8, ServiceLimits{Services: 1, Replicas: 9}), 0)
}

func TestAJobThatFillsItsDiskShareGetsNoOtherAttempt(t *testing.T) {
	c, job := twoNodes(t, SchemaVersion)
	c.end(job, WorkloadEvent{Kind: EventExited, Cause: workload.CauseDisk, Code: 137}, WorkloadEvent{Cause: causeOrder, Code: 143})
	c.expect(job, workload.Failed, workload.Exited)
	if code, strikes := c.s.Jobs.At(job).Reason.Code, c.s.Nodes.At("n1").Strikes; code != workload.CodeDiskFull || len(strikes) > 0 {
		t.Errorf("got %s and the strikes %v, want %s and none", code, strikes, workload.CodeDiskFull)
	}
}

func TestPastUseHalvesEveryWeek(t *testing.T) {
	for days, want := range map[workload.Instant]int64{0: 1000, 1: 905, 7: 500, 14: 250, 7000: 0} {
		if got := (PastUse{Millis: 1000, Day: 3}).At((3 + days) * useDayMillis); got != want {
			t.Errorf("after %d days: got %d, want %d", days, got, want)
		}
	}
}

func TestWithoutTenantLimitsTheOldestEndedJobsGo(t *testing.T) {
	c := founded(t)
	c.s.Policy = config.NewSet(config.Document{Kind: config.KindCluster, Name: "default", Cluster: &config.Cluster{KeepJobs: 10}})
	c.cancel(c.submit("j", 1, ofRed))
	for range 10 {
		c.cancel(c.submit("j", 1))
	}
	expect.Equal(t, "kept with a tenth to spare", len(c.s.Finished), 11)
	c.applyChat(chatSpec("v1"))
	c.do(c.scaling(ServiceScaled{Wanted: 1, Start: 1}))
	c.do(c.scaling(ServiceScaled{Wanted: 1, Stop: []workload.JobID{12}}))
	expect.Equal(t, "the oldest after a replica's end", c.s.Finished[0], 3)
}
