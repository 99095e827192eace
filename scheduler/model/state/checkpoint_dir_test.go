package state

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAScriptUsesItsDirectoryOnceItHasSavedThere(t *testing.T) {
	for name, tc := range map[string]struct {
		script, path string
		uses         bool
		sources      []workload.NodeID
	}{
		"a script with files": {"x", "step-1", true, []workload.NodeID{"a"}},
		"a script without":    {"x", "", false, nil},
		"no script":           {"", "step-1", false, []workload.NodeID{"a"}},
	} {
		j := Job{Attempts: []Attempt{{Devices: onA, Saves: []Save{{Node: "a", Path: tc.path}}}}}
		j.Spec.Run.Script = tc.script
		expect.Equal(t, name, j.UsesCheckpointDir(), tc.uses)
		expect.Equal(t, name+": sources", j.CopySources(), tc.sources)
	}
}

func TestAQuickFailureLeavesNoCheckpointOnItsNode(t *testing.T) {
	for name, tc := range map[string]struct {
		edit  func(*Attempt)
		nodes int
	}{
		"a quick failure":    {func(a *Attempt) { a.Ran = oneMinute - 1 }, 0},
		"a later failure":    {func(a *Attempt) { a.Ran = oneMinute }, 1},
		"saved on request":   {func(a *Attempt) { a.Saved = true }, 1},
		"saved by itself":    {func(a *Attempt) { a.Saves = []Save{{}} }, 1},
		"no failure":         {func(a *Attempt) { a.Code = 0 }, 1},
		"never started":      {func(a *Attempt) { a.Code, a.Started = 0, 0 }, 0},
		"forgotten attempts": {func(a *Attempt) { a.Number = 2 }, 2},
	} {
		a := Attempt{Number: 1, Devices: onA, Started: 1, Phase: workload.Exited, Code: 1}
		a.Reason = workload.Why(workload.CodeExit, workload.FigNode.Of("a"))
		tc.edit(&a)
		expect.Equal(t, name, len(Job{Attempts: []Attempt{a}, CheckpointNodes: []workload.NodeID{"a", "b"}}.SavedOn()), tc.nodes)
	}
	expect.Equal(t, "no attempt", Job{}.SavedOn(), nil)
}

func TestEarlierNodesStayBoundUnlessTheCheckpointMoved(t *testing.T) {
	for name, tc := range map[string]struct {
		version int
		path    string
		device  workload.DeviceID
		want    []workload.NodeID
	}{
		"moved":             {Version13, "p", "c/0", []workload.NodeID{"c"}},
		"stayed":            {Version13, "p", "a/0", []workload.NodeID{"a", "b"}},
		"nothing to copy":   {Version13, "", "c/0", []workload.NodeID{"a", "b", "c"}},
		"before version 13": {Version12, "p", "c/0", []workload.NodeID{"a", "b", "c"}},
	} {
		s := State{Schema: tc.version}
		a := Attempt{Started: 1, Devices: []workload.DeviceID{tc.device}, Saves: []Save{{}}, Outcome: StopOutcome{EmptyDirs: 1}}
		j := Job{CheckpointNodes: []workload.NodeID{"a", "b"}, Attempts: []Attempt{{Devices: onA, Saves: []Save{{Path: tc.path}}}, a}}
		expect.Equal(t, name, s.checkpointNodesAfter(j, a), tc.want)
	}
}
