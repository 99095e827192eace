package sessions

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-project/sluice/scheduler/parts/part"
)

// A node that was stopped for a moment speaks late, and its clock looks late: that alone
// must not stop its leader.
func TestALateWordIsNoLateClock(t *testing.T) {
	var c nodeClock
	at := time.Unix(1000, 0)
	hear := func(after, off time.Duration) {
		at = at.Add(after)
		c.observe(off, at)
	}
	hear(0, -3*time.Second)
	if off, known := c.offset(); known {
		t.Errorf("one late word is taken for a clock that is %s late", -off)
	}
	hear(2*time.Second, -20*time.Millisecond)
	hear(2*time.Second, -4*time.Second)
	for _, late := range []time.Duration{-5 * time.Second, -4 * time.Second} { // The first of these begins a new period.
		if off, known := c.offset(); !known || off != -20*time.Millisecond {
			t.Errorf("it is %s late, known %v", -off, known)
		}
		hear(28*time.Second, late)
	}
	for range 40 { // This clock really is late.
		hear(2*time.Second, -3*time.Second)
	}
	if off, known := c.offset(); !known || off != -3*time.Second {
		t.Errorf("it is %s late, known %v", -off, known)
	}
}

// leading is the cluster of a server that leads.
type leading struct{ Group }

func (leading) Leads() bool { return true }

// When the leader changes, every node is gone for a moment. A request for a job then waits for its
// node, unless that node has long been silent.
func TestANodeThatComesBackIsWaitedFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := New(part.Env{Clock: part.NewClock(0, 1)}, Config{}, leading{})
		s.Open()
		back := &session{node: "n01", cancel: func(error) {}}
		time.AfterFunc(100*time.Millisecond, func() {
			if err := s.hub.join(back); err != nil {
				t.Error(err)
			}
		})
		if got := s.awaitSession(t.Context(), "n01"); got != back {
			t.Errorf("the node came back, and was not waited for: %v", got)
		}
		time.Sleep(time.Hour)
		if begun := time.Now(); s.awaitSession(t.Context(), "n02") != nil || time.Since(begun) > 0 {
			t.Errorf("a node that was silent for an hour was waited for, %s", time.Since(begun))
		}
	})
}
