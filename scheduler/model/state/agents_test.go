package state

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestWhatAnOlderAgentCanRun(t *testing.T) {
	s := New()
	s.Nodes.Put("new", Node{Agent: Version13})
	s.Nodes.Put("old", Node{Agent: Version12})
	for name, tc := range map[string]struct {
		job  Job
		want bool
	}{
		"a folder on a new agent":  {Job{FolderNodes: []workload.NodeID{"new"}}, false},
		"no agent kept its folder": {Job{FolderNodes: []workload.NodeID{"old", "gone"}}, true},
		"a script":                 {Job{Spec: workload.Spec{Run: workload.Run{Script: "x"}}}, true},
		"an image":                 {Job{Spec: workload.Spec{Run: workload.Run{Image: "x"}}}, true},
	} {
		expect.Equal(t, name, s.CanRun(Version4, &tc.job), tc.want)
	}
}
