package leader

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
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

func TestAKnownCloneIsRefusedAndLoggedNowAndThen(t *testing.T) {
	v, seen := currentView(t), state.CloneSeen{Node: "n", Boot: "other"}
	v.Nodes.Put("n", state.Node{ID: "n", Boot: "own"})
	v.Clones = []state.Clone{{CloneSeen: seen, Seen: noon}}
	var nodes Nodes[int]
	reg := state.NodeRegistered{Node: "n", Boot: "other"}
	for after, want := range map[time.Duration]*state.Command{time.Second: nil, state.CloneLogEvery: {Actor: "scheduler", Clone: &seen}} {
		got, err := nodes.CheckMachine(v, reg, 0, noon.Add(after))
		expect.Equal(t, "refusal", workload.KindOf(err), workload.Conflict)
		expect.Equal(t, fmt.Sprint("after ", after), got, want)
	}
	expect.Equal(t, "clones of a node without a session", nodes.Clones("n", 0), nil)
	v.Schema = state.Version12
	_, err := nodes.CheckMachine(v, reg, 0, noon)
	expect.Equal(t, "beside older servers", err, nil)
}

func TestASessionFollowsEachRivalOnceAndOnlySoMany(t *testing.T) {
	for name, c := range map[string]struct {
		boots   int
		rejoins bool
		want    int
	}{"one": {1, false, 1}, "too many": {maxRivals + 1, false, maxRivals}, "a new session": {1, true, 0}} {
		var nodes Nodes[int]
		nodes.Lead(0)
		nodes.Join("n", "agent", 1, 0)
		for i := range 2 * c.boots {
			nodes.CheckMachine(currentView(t), state.NodeRegistered{Node: "n", Boot: workload.BootID(fmt.Sprint(i / 2))}, 0, noon)
		}
		if c.rejoins {
			nodes.Join("n", "agent", 2, 0)
		}
		nodes.Clones("n", heartbeatGap)
		expect.Equal(t, name, len(nodes.Clones("n", 2*heartbeatGap)), c.want)
	}
}
