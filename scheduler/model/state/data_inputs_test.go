package state

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestPathsAndArraysNeedANewAgent(t *testing.T) {
	s := stateWithBucket()
	for entry, want := range map[string]bool{"a@1": true, "a@1:data": false, "a/0@1": false} {
		j := &Job{Spec: workload.Spec{Run: workload.Run{Results: []string{entry}}}}
		expect.Equal(t, "an older agent runs "+entry, s.CanRun(Version14, j), want)
	}
}

func TestAWaitForResultsNamesTheOldAgent(t *testing.T) {
	s := stateWithBucket()
	s.putNode(Node{ID: "old", Agent: Version13})
	s.putJob(Job{ID: 1, Phase: workload.Succeeded, FolderNodes: []workload.NodeID{"old"}})
	_, got := s.InputsOf(&workload.Spec{Run: workload.Run{Results: []string{"a@1"}}})
	const want = "the files of job 1 have not reached the store, as the agent of node old is too old to send them; have an admin upgrade it"
	expect.Equal(t, "the cause", got, want)
}
