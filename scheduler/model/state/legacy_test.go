package state

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/legacy"
)

func TestEarlierBehavioursLastUntilTheyAreRetired(t *testing.T) {
	s := New()
	apply := func(c Command) {
		t.Helper()
		if err := s.Apply(s.Index+1, c).Err(); err != nil {
			t.Fatal(err)
		}
	}
	cluster := func(text string) {
		t.Helper()
		docs, err := config.Parse("cluster", []byte("kind: Cluster\nname: default\n"+text))
		if err != nil {
			t.Fatal(err)
		}
		apply(Command{Policy: &PolicyChanged{Revision: s.Revision + 1, Documents: config.NewSet(docs...)}})
	}
	expect := func(when string, b legacy.Behaviour, want bool) {
		t.Helper()
		if got, rules := s.View().Keeps(b), s.Rules().Keeps(b); got != want || rules != want {
			t.Errorf("%s %s: got %t, and %t by the rules, want %t", b, when, got, rules, want)
		}
	}
	apply(Command{Raise: &SchemaRaised{To: Version10}})
	expect("before the raise", legacy.Swagger2, true)
	apply(Command{Raise: &SchemaRaised{To: Version12, Keep: true}})
	for _, e := range legacy.Entries {
		cluster("")
		expect("after the raise", e.Name, true)
		cluster("retire: [" + string(e.Name) + "]")
		expect("once retired", e.Name, false)
	}

	// Each row asks a rule of the state whether it behaves as the release did.
	gpu := &Device{Device: workload.Device{Kind: workload.GPU, Model: "new"}}
	s.Nodes.Put("n1", Node{ID: "n1", Site: "north"})
	for b, old := range map[legacy.Behaviour]func() bool{
		legacy.NoPriceHold:   func() bool { return s.Effective().PriceHold() == 0 },
		legacy.NoTrials:      func() bool { return !s.Rate(s.Policy, gpu).Learns() },
		legacy.FreeNodeMoves: func() bool { return s.CheckLocation(NodeRegistered{Node: "n1", Site: "south"}) == nil },
		legacy.AllAttempts:   func() bool { return !s.wouldRepeat(Job{}, Attempt{Reason: workload.Why(workload.CodeOOM)}) },
	} {
		cluster("")
		kept := old()
		cluster("retire: [all]")
		if retired := old(); !kept || retired {
			t.Errorf("%s: got %t while kept and %t once retired, want true and false", b, kept, retired)
		}
	}

	s = New()
	apply(Command{Raise: &SchemaRaised{To: Version12, New: true}})
	expect("in a new cluster", legacy.NoTrials, false)
}
