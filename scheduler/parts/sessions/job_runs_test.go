package sessions

import (
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestOnlyARestoredStateLearnsOfANodesRuns(t *testing.T) {
	v := state.New()
	v.Schema = state.SchemaVersion
	s := &Service{group: &proposals{view: v}}
	hello := &sluicev1.Hello{RunsFrom: 5, JobRuns: []*sluicev1.JobRun{
		{Job: 1, Attempt: 2, Epoch: 9, Failures: 1, Gang: []string{"n1/0", "n2/0"}, StartedAgoMs: 70, EndedAgoMs: 30,
			End: &sluicev1.WorkloadEvent{ExitCode: 3}},
		{Job: 1, Attempt: 3, Epoch: 10, Failures: -1, StartedAgoMs: -1},
		{Job: 2, Epoch: 11},
	}}
	cmd := state.NodeRegistered{Node: "n1"}
	s.addJobRuns(v, &cmd, hello)
	expect.Equal(t, "without a restore", cmd, state.NodeRegistered{Node: "n1"})

	v.Unreported.Nodes = []workload.NodeID{"n1"}
	v.Jobs.Put(1, state.Job{ID: 1, Reports: &state.ReportedRuns{}})
	s.addJobRuns(v, &cmd, hello)
	expect.Equal(t, "after a restore", cmd, state.NodeRegistered{Node: "n1", RunsFrom: 5, Runs: []state.JobRun{
		{Job: 1, Attempt: 2, Epoch: 9, Failures: 1, Gang: []workload.DeviceID{"n1/0", "n2/0"}, StartedAgo: 70, EndedAgo: 30,
			End: &state.WorkloadEvent{Code: 3}},
		{Job: 1, Attempt: 3, Epoch: 10},
	}})
}
