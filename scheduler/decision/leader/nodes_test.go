package leader

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/nodeplan"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// silence is a nodeplan.Silence at an instant.
func silence(n *Nodes[string], now time.Duration) nodeplan.Silence {
	return func(id workload.NodeID) (time.Duration, bool) {
		at, heard := n.LastHeard(id)
		return now - at, heard
	}
}

// One agent process represents a node. Another may take over only after the first has long been silent.
func TestWhoSpeaksForANode(t *testing.T) {
	for name, tt := range map[string]struct {
		instance string
		after    time.Duration
		refused  bool
	}{
		"the same process, at once":    {"a", 0, false},
		"another, at once":             {"b", 0, true},
		"another, almost long enough":  {"b", nodeplan.SuspectAfter - 1, true},
		"another, after a long while":  {"b", nodeplan.SuspectAfter, false},
		"the same, after a long while": {"a", time.Hour, false},
	} {
		var n Nodes[string]
		if _, _, err := n.Join("n1", "a", "first", 0); workload.KindOf(err) != workload.NotLeader {
			t.Fatalf("a server that does not lead: %v", err)
		}
		n.Lead(0)
		if _, replaced, err := n.Join("n1", "a", "first", 0); replaced || err != nil {
			t.Fatal(replaced, err)
		}
		old, replaced, err := n.Join("n1", tt.instance, "second", tt.after)
		speaks := "second"
		if tt.refused {
			speaks = "first"
		}
		if (err != nil) != tt.refused || (err != nil && workload.KindOf(err) != workload.Conflict) || replaced != (err == nil) || (replaced && old != "first") {
			t.Errorf("%s: %q, %v, %v", name, old, replaced, err)
		}
		if !n.Heard("n1", speaks, time.Hour) || n.Heard("n1", map[string]string{"first": "second", "second": "first"}[speaks], time.Hour) {
			t.Errorf("%s: %q does not speak for the node, or not alone", name, speaks)
		}
		n.Leave("n1", "neither")
		if n.Len() != 1 {
			t.Errorf("%s: a session that is not the node's ends the node's", name)
		}
		if end := n.Depose(); !slices.Equal(end, []string{speaks}) || n.Leads() || n.Len() != 0 {
			t.Errorf("%s: the end of the term ends %q", name, end)
		}
	}
}

// A change selects only the sessions that it concerns. A new policy and a clock tick concern all.
func TestWhomAChangeConcerns(t *testing.T) {
	var n Nodes[string]
	n.Lead(0)
	for _, id := range []workload.NodeID{"n3", "n1", "n2"} {
		if _, _, err := n.Join(id, "a", string(id), 0); err != nil {
			t.Fatal(err)
		}
	}
	all := []string{"n1", "n2", "n3"}
	for _, tt := range []struct {
		name     string
		revision int64
		touched  []workload.NodeID
		clock    bool
		want     []string
	}{
		{"a new policy", 1, nil, false, all},
		{"nothing", 1, nil, false, nil},
		{"orders of two nodes, and of one that is not here", 1, []workload.NodeID{"n3", "n9", "n1"}, false, []string{"n1", "n3"}},
		{"the clock", 1, []workload.NodeID{"n2"}, true, all},
		{"the next policy", 2, []workload.NodeID{"n2"}, false, all},
	} {
		if got := n.Affected(&state.View{Revision: tt.revision}, tt.touched, tt.clock); !slices.Equal(got, tt.want) {
			t.Errorf("%s: %v, want %v", tt.name, got, tt.want)
		}
	}
	n.Leave("n2", "n2")
	if !slices.Equal(n.All(), []string{"n1", "n3"}) {
		t.Errorf("once n2 has gone: %v", n.All())
	}
}

// A server that was paused for an hour has not read its nodes' messages. It must not conclude that they
// are silent, nor let another agent replace a connected one.
func TestALeadersOwnSleepIsNobodysSilence(t *testing.T) {
	var n Nodes[string]
	n.Lead(0)
	if _, _, err := n.Join("n1", "a", "first", 0); err != nil {
		t.Fatal(err)
	}
	const slept = time.Hour
	v := state.New().View()
	v.Nodes = tableOf(map[workload.NodeID]state.Node{"n1": {ID: "n1"}, "n2": {ID: "n2"}})
	both := []workload.NodeID{"n1", "n2"}
	if got := Conclude(v, silence(&n, slept)); len(got) != 1 || !slices.Equal(got[0].Command.Silent.Nodes, both) || !slices.Equal(got[0].End, both) {
		t.Fatalf("without a word both nodes would be suspect, and their sessions end: %+v", got)
	}
	if nodeplan.Awake(slept) || !nodeplan.Awake(3*time.Second) {
		t.Error("an hour between two looks is a sleep, a slow second is not")
	}
	n.ResetSilence(slept)
	if got := Conclude(v, silence(&n, slept)); len(got) != 0 {
		t.Errorf("concluded after the leader woke: %+v", got)
	}
	if _, _, err := n.Join("n1", "b", "second", slept); workload.KindOf(err) != workload.Conflict {
		t.Errorf("another agent takes the place of one that is connected: %v", err)
	}
}

// A node that is silent for the lease, grace and margin first becomes unknown, and then loses its job.
func TestSilenceEndsAJobAfterItsLease(t *testing.T) {
	v := state.New().View()
	v.Nodes = tableOf(map[workload.NodeID]state.Node{"n1": {ID: "n1", Silent: true}})
	v.Jobs = tableOf(map[workload.JobID]state.Job{7: {ID: 7, Phase: workload.Active, Spec: workload.Spec{Limits: workload.Limits{Lease: time.Minute}},
		Attempts: []state.Attempt{{Number: 2, Phase: workload.Running, Devices: []workload.DeviceID{"n1/0"}, Done: []bool{false}, Grace: 10 * time.Second}}}})
	var n Nodes[string]
	n.Lead(0)
	lease := time.Minute + 10*time.Second + nodeplan.Margin(time.Minute)
	if got := Conclude(v, silence(&n, lease)); len(got) != 0 {
		t.Errorf("too early: %+v", got)
	}
	if got := Conclude(v, silence(&n, lease+1)); len(got) != 1 || *got[0].Command.Lost != (state.AttemptLost{Job: 7, Attempt: 2}) || got[0].End != nil {
		t.Errorf("after the lease: %+v", got)
	}
}

// tableOf returns a table with the entries of a map.
func tableOf[K ~uint64 | ~string, V any](m map[K]V) *state.Table[K, V] {
	t := &state.Table[K, V]{}
	for k, v := range m {
		t.Put(k, v)
	}
	return t
}

func TestWhenANodeWasLastHeard(t *testing.T) {
	var n Nodes[int]
	n.Lead(0)
	n.Join("n", "agent", 1, time.Second)
	expect.Equal(t, "at its join", fmt.Sprint(n.LastHeard("n")), "1s true")
	n.Heard("n", 1, 2*time.Second)
	n.Leave("n", 1)
	expect.Equal(t, "a session that has left counts", n.Heard("n", 1, 3*time.Second), false)
	expect.Equal(t, "at its last message", fmt.Sprint(n.LastHeard("n")), "2s true")
	n.ResetSilence(9 * time.Second)
	expect.Equal(t, "after the leader's pause", fmt.Sprint(n.LastHeard("n")), "9s false")
}

func TestOnlyNodesHeardInThisTermHaveATime(t *testing.T) {
	silence := func(id workload.NodeID) (time.Duration, bool) { return time.Second, id == "heard" }
	got := HeardAt([]workload.NodeID{"heard", "never"}, silence, Now{Market: noon, Speed: 10})
	expect.Equal(t, "at ten times the speed", got, map[workload.NodeID]workload.Instant{"heard": noon - 10_000})
}
