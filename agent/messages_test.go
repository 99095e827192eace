package agent

import (
	"testing"

	"github.com/sluice-project/sluice/agent/reconcile"
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAHelloSaysWhatTheNodeHasAndWhatItHasRun(t *testing.T) {
	for _, demo := range []bool{false, true} {
		c := config(t.TempDir(), newLeader(t).address)
		c.Demo = demo
		c.Maintenance.Reboot = "true"
		a, err := New(c)
		expect.NoError(t, err)
		defer a.Close()
		a.node.Devices.Discover(t.Context())
		a.controller.State.RunsFrom = 5
		a.controller.State.EndedRuns = []reconcile.JobRun{{Job: 7, End: &reconcile.Report{At: a.reading().Wall}}}

		hello := a.hello()
		want := hostCapacity()
		if demo {
			want = demoCapacity(len(hello.GetDevices()))
		}
		expect.Equal(t, "the machine", workload.Machine{Processors: int(hello.GetProcessors()), Memory: hello.GetMemory()}, want)
		expect.Equal(t, "it has memory", hello.GetMemory() > 0, true)
		expect.Equal(t, "the abilities", hello.GetAbilities(), &pb.MaintenanceAbilities{Reboot: true})
		expect.Equal(t, "the record's start and its runs", []int{int(hello.GetRunsFrom()), len(hello.GetJobRuns())}, []int{5, 1})
	}
}
