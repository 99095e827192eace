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
		c.do(Command{Readiness: &ReadinessChanged{Replicas: []ReplicaReadiness{{AttemptID: workload.AttemptID{Job: 1, Attempt: attempt}, Ready: true, Port: 80}}}})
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
