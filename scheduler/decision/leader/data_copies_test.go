package leader

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestRunningJobsDelayNoEndedJobsCopy(t *testing.T) {
	s := state.New()
	s.Apply(1, state.Command{At: 1, Wall: 1, Raise: &state.SchemaRaised{To: state.SchemaVersion, New: true}})
	s.Apply(2, state.Command{Data: &state.DataChanged{Placed: &state.StorePlaced{Prefix: "p", Bucket: "s3://b"}}})
	s.Nodes.Put("a", state.Node{ID: "a"})
	for id := workload.JobID(1); id <= 9; id++ {
		a := state.Attempt{Number: 1, Phase: workload.Running, Devices: []workload.DeviceID{"a/0"}, Up: []bool{true}}
		j := state.Job{ID: id, Phase: workload.Active, Folder: true}
		j.Copies = &state.Copies{Due: map[workload.CopyKind]workload.Instant{workload.CopyFolder: workload.Instant(100 - id)}}
		if id == 5 {
			a.Phase, j.Phase, j.FolderNodes = workload.Exited, workload.Succeeded, []workload.NodeID{"a"}
		}
		j.Attempts = []state.Attempt{a}
		s.Jobs.Put(id, j)
	}
	expect.Equal(t, "the copies that begin", dueCopies(s.View(), Now{Real: 1000}), []workload.JobID{5, 9, 8, 7})

	s.Data.Uploads = map[string]state.Upload{"of job 10": {Job: 10, Rewrites: true}}
	expect.Equal(t, "the copies that begin beside a server's rewrite", dueCopies(s.View(), Now{Real: 1000}), []workload.JobID{5, 9, 8, 7})
}
