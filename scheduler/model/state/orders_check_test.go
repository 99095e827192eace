package state

import (
	"bytes"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// Of two people who planned against one edition, the second is refused, also by a server that
// started from a snapshot.
func TestAnOrderChecksForOtherOrders(t *testing.T) {
	s := New()
	s.Apply(1, Command{Policy: &PolicyChanged{Revision: 7, Documents: config.NewSet()}})
	planned := s.Edition()
	order := func(name string) Command {
		return Command{Orders: &OrdersGiven{Orders: []GivenOrder{{name, &config.Override{Freeze: true, Reason: "x"}}}, Check: planned.Revision, After: &planned.Order}}
	}
	if r := s.Apply(2, order("a")); r.Err() != nil || order("a").Needs() != Version11 {
		t.Fatalf("the first: %v, at version %d", r.Err(), order("a").Needs())
	}
	var saved bytes.Buffer
	if err := s.Save(&saved); err != nil {
		t.Fatal(err)
	}
	loaded, err := Load(&saved)
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range []*State{s, loaded} {
		if r := s.Apply(3, order("b")); r.Kind != workload.Conflict || s.Edition().Number() <= planned.Number() {
			t.Errorf("the second: %+v, at revision %d", r, s.Edition().Number())
		}
	}
}
