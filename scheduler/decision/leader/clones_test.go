package leader

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
)

func TestOnlyALivingNodeProvesAClone(t *testing.T) {
	s := state.New()
	s.Apply(1, state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	s.Apply(2, state.Command{Node: &state.NodeRegistered{Node: "n1", Boot: "own"}})
	for _, test := range []struct {
		name       string
		second     state.NodeRegistered
		heartbeats []time.Duration // seconds after the second machine's Hello
		want       int
	}{
		{"a clone", state.NodeRegistered{Node: "n1", Boot: "other"}, []time.Duration{1, 3, 5}, 1},
		{"late heartbeats from before a reboot", state.NodeRegistered{Node: "n1", Boot: "other"}, []time.Duration{4, 4, 4}, 0},
		{"a second agent on the node", state.NodeRegistered{Node: "n1", Boot: "own"}, []time.Duration{1, 3, 5}, 0},
	} {
		var nodes Nodes[int]
		nodes.Lead(0)
		nodes.Join("n1", "first", 1, 0)
		nodes.CheckMachine(s.View(), test.second, 0, 0)
		got := 0
		for _, at := range test.heartbeats {
			got += len(nodes.Clones("n1", at*time.Second))
		}
		if got != test.want {
			t.Errorf("%s: got %d clones, want %d", test.name, got, test.want)
		}
	}
}
