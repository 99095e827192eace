package planner

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// largeHall has a GPU beside miners that earn so much that no job and no node more or
// less moves the plan out of the gap within which it is held.
func largeHall(t *testing.T) *world {
	w := newWorld(t)
	w.node("asics", "north", "a1", 900)
	w.node("n1", "north", "g1", 1)
	w.run()
	return w
}

func TestAJobThatEndsLetsTheNextIn(t *testing.T) {
	w := largeHall(t)
	w.submit("first", 1, "1", limit(time.Hour))
	w.run()
	next := w.submit("next", 1, "0.5")
	w.run()
	w.wantJob(next, workload.Queued, workload.CodeNoFit)
	w.pass(time.Minute)
	w.finishOldest()
	w.run()
	w.wantJob(next, workload.Active, workload.CodeJob)
}

func TestANodeThatJoinsALargeHallWorks(t *testing.T) {
	w := largeHall(t)
	w.node("n2", "north", "g1", 1)
	w.run()
	w.wantUses(map[string]int{"BTC": 900, "KAS": 2})
}
