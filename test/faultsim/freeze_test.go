package faultsim

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// Frozen before the grid calls, a fleet meets the call and the bans after it all the same,
// starts nothing for as long as it is frozen, and mines again once it has thawed.
func TestAGridCallInAFreeze(t *testing.T) {
	met := 0
	for seed := range uint64(5) {
		w := newWorld(Options{Seed: seed + 1, Decide: true})
		w.calm = true
		order := func(name string, o *config.Override) {
			w.commit(state.Command{Actor: "ann", Request: w.client.request(), Orders: &state.OrdersGiven{Orders: []state.GivenOrder{{Name: name, Override: o}}}})
		}
		run := func(until time.Duration) (mining int, watts int64) {
			t.Helper()
			w.run(until, func() bool { return false })
			if w.failed != nil {
				t.Fatal(w.failed)
			}
			for _, n := range w.nodes {
				for _, p := range n.procs {
					if p.run.Mine != nil {
						mining++
						watts += p.run.Mine.Watts
					}
				}
			}
			return mining, watts
		}
		before, drew := run(35 * time.Second)
		order(freeze, &config.Override{Freeze: true, Reason: "looked into"})
		// The call begins at 60 s, and miners stop 15 s ahead.
		if still, _ := run(44 * time.Second); still != before {
			t.Errorf("seed %d: %d of %d mine in a freeze", seed+1, still, before)
		}
		called, watts := run(80 * time.Second)
		if watts > 900 || (called == 0 && drew > 900) {
			t.Errorf("seed %d: %d of %d mine with %d W under a call to 900 W", seed+1, called, before, watts)
		}
		if drew > 900 {
			met++
		}
		if banned, _ := run(150 * time.Second); banned != 0 {
			t.Errorf("seed %d: %d mine in a ban", seed+1, banned)
		}
		if after, _ := run(230 * time.Second); after != 0 {
			t.Errorf("seed %d: %d were started in a freeze", seed+1, after)
		}
		order(freeze, nil)
		if thawed, _ := run(400 * time.Second); thawed != before {
			t.Errorf("seed %d: %d of %d mine after the thaw", seed+1, thawed, before)
		}
		if w.state.Plan.Stage == "frozen" || workload.Instant(w.frozen) != 0 {
			t.Errorf("seed %d: it is frozen still", seed+1)
		}
	}
	if met < 2 {
		t.Errorf("only %d fleets drew more than the call allows", met)
	}
}
