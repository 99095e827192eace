package sessions

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

func TestANodeReadsOnlyTheCheckpointOfItsOwnAttempt(t *testing.T) {
	s := state.New()
	for _, node := range []workload.NodeID{"n1", "n2", "n3"} {
		s.Nodes.Put(node, state.Node{ID: node})
	}
	gang := []workload.DeviceID{"n1/0", "n2/0"}
	s.Jobs.Put(7, state.Job{ID: 7, Spec: workload.Spec{Checkpoint: workload.Checkpoint{Dir: "ckpt/{job}"}}, Attempts: []state.Attempt{
		{Number: 1, Epoch: 10, Phase: workload.Preempted, Devices: gang, Saves: []state.Save{{Node: "n1", Step: 5, Path: "a"}}},
		{Number: 2, Epoch: 20, Phase: workload.Reserved, Devices: gang},
	}})
	read, err := checkpointRead(s, &sluicev1.CheckpointRead{Job: 7, Attempt: 2, Reader: "n2", Holder: "n1", Dir: "elsewhere", Epoch: 3, Account: "other", Root: true})
	if err != nil || read.Dir != "ckpt/7" || read.Epoch != 10 || read.Account != "" || read.Root {
		t.Errorf("got %v, %v; want the job's own directory, epoch and account", read, err)
	}
	for _, req := range []*sluicev1.CheckpointRead{
		{Job: 7, Attempt: 2, Reader: "n3", Holder: "n1"},
		{Job: 7, Attempt: 2, Reader: "n2", Holder: "n3"},
		{Job: 7, Attempt: 1, Reader: "n2", Holder: "n1"},
		{Job: 8, Attempt: 2, Reader: "n2", Holder: "n1"},
	} {
		if _, err := checkpointRead(s, req); workload.KindOf(err) != workload.Denied {
			t.Errorf("%v: got %v, want it denied", req, err)
		}
	}
}

func TestANodeReadsOnlyTheFolderOfItsOwnRank(t *testing.T) {
	s := state.New()
	s.Nodes.Put("n1", state.Node{ID: "n1"})
	s.Nodes.Put("n2", state.Node{ID: "n2", Silent: true})
	s.Jobs.Put(7, state.Job{ID: 7, Folder: true, FolderNodes: []workload.NodeID{"n1", "n2"},
		Attempts: []state.Attempt{{Number: 2, Phase: workload.Reserved, Devices: []workload.DeviceID{"n3/0", "n4/0", "n5/0"}}}})
	for _, tt := range []struct {
		reader  string
		attempt int32
		silent  time.Duration
		want    string
	}{
		{"n3", 2, 0, "n1"}, {"n4", 2, time.Second, "n2"}, {"n5", 2, 0, "n1"},
		{"n4", 2, time.Hour, workload.NotFound.String()}, {"n1", 2, 0, workload.Denied.String()}, {"n3", 1, 0, workload.Denied.String()},
	} {
		files, err := folderRead(s, &sluicev1.CheckpointRead{Job: 7, Attempt: tt.attempt, Reader: tt.reader, Holder: "n9"},
			func(workload.NodeID) (time.Duration, bool) { return tt.silent, true })
		got := files.GetNode()
		if err != nil {
			got = workload.KindOf(err).String()
		}
		if got != tt.want {
			t.Errorf("%+v: got %s", tt, got)
		}
	}
}
