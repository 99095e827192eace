package planner

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
)

// Own work of low priority holds nearly all power of the tight cap, and may hold the node's memory.
func TestOwnWorkYieldsOnlyToAJobThatWouldKeepItsPower(t *testing.T) {
	const floor = "use: mining, measure: revenue, min: 90%"
	for name, c := range map[string]struct {
		cap, bid, target string
		gibibytes        int64
		yields           bool
	}{
		"a cheap job that lacks power":    {"800W", "0.035", "", 0, false},
		"a cheap job that lacks both":     {"800W", "0.035", "", 60, false},
		"a cheap job that lacks memory":   {"5kW", "0.035", "", 60, true},
		"a dear job that lacks power":     {"800W", "2", "", 0, true},
		"a dear job that lacks both":      {"800W", "2", "", 60, true},
		"a dear job that a floor refuses": {"800W", "2", floor, 60, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, northWith("power: {cap: "+c.cap+"}"))
			w.machine("n1", "north", 4)
			own := w.startNow(2, "0", low, memory(c.gibibytes))
			if c.target != "" {
				w.set(targetHaving(c.target))
			}
			w.submit("paid", 1, c.bid, high, memory(c.gibibytes), limit(24*time.Hour))
			w.rest()
			w.rest()
			j := w.s.Jobs.At(own)
			expect.Equal(t, "attempts of own work", len(j.Attempts), 1)
			expect.Equal(t, "own work is preempted", j.Attempts[0].Preempted, c.yields)
		})
	}
}
