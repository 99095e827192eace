package incident

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAServicesAdviceFollowsWhatHasFailed(t *testing.T) {
	const id = "default/chat"
	f := world(t)
	spec := workload.ServiceSpec{Job: workload.Spec{Tenant: "default", Name: "chat"}}
	svc := state.Service{Spec: spec, Revision: 2, Replicas: []workload.JobID{1}, Failed: workload.Why(workload.CodeUpdate)}
	for restarted, want := range map[int]string{
		0: "read the log of that job, then apply a corrected document or the earlier one",
		2: "read the log of that job, fix the cause, then run `sluice service restart default/chat`",
	} {
		svc.Restart.Revision = restarted
		f.View.Services = map[workload.ServiceID]state.Service{id: svc}
		expect.Equal(t, "after a failed update", onlyIncident(t, f).Next, want)
	}
	for _, tc := range []struct {
		replica state.Job
		logs    bool
	}{
		{state.Job{Phase: workload.Queued, Failures: 1}, true},
		{state.Job{Phase: workload.Queued}, false},
		{state.Job{Phase: workload.Cancelled, Failures: 1}, false},
	} {
		tc.replica.ID = 1
		f.View.Jobs.Put(1, tc.replica)
		got := strings.Contains(newList(f).adviceFor(svc), "sluice job logs 1")
		expect.Equal(t, fmt.Sprint("the advice names the log of a replica that is ", tc.replica.Phase, " after failures: ", tc.replica.Failures), got, tc.logs)
	}
}
