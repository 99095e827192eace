package ledger

import (
	"testing"

	"github.com/sluice-project/sluice/workload"
)

// Periods of four hours at 10 USD/kW and 3 USD fixed. The draw counts in the second hour alone,
// and half of the highest of the two periods before is billed at least.
func TestWindowsRatchetsAndFixedParts(t *testing.T) {
	terms := func(n int64) PeakTerms {
		from := workload.Instant(4 * n * hour)
		return PeakTerms{From: from, Until: from + workload.Instant(4*hour), Span: hour / 4, MicroPerKW: 10_000_000,
			Opens: from + workload.Instant(hour), Closes: from + workload.Instant(2*hour), Ratchet: workload.One / 2, Months: 2, Fixed: 3_000_000}
	}
	b := New(0)
	draw := func(at, watts int64) {
		b.Advance(workload.Instant(at))
		b.Set("d1", Doing{Site: "north", Use: workload.Use{Kind: workload.Mining}, Watts: watts})
	}
	for n, c := range []struct{ watts, usd int64 }{{8000, 83}, {1000, 43}, {2000, 43}, {500, 13}} {
		before, from := charged(b), 4*int64(n)*hour
		b.SetPeak("north", terms(int64(n)), terms(int64(n)+1))
		draw(from, 50_000)
		draw(from+hour, c.watts)
		draw(from+2*hour, 50_000)
		b.Advance(workload.Instant(from + 4*hour))
		if got := charged(b) - before; got != workload.Money(c.usd*1_000_000) {
			t.Errorf("period %d costs %d, want %d USD", n, got, c.usd)
		}
	}
}
