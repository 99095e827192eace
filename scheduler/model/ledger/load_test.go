package ledger

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

const minuteMillis = 60_000

// A profile agrees with a count of its minutes, also where some work is reported late.
func TestALoadProfileAgreesWithItsMinutes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		const minutes = 240
		b := New(0)
		b.StartLoad("north", 15*minuteMillis, nil)
		var watts [minutes]int64
		draw := func(from, until int) Doing {
			do := Doing{Site: "north", Watts: 60 * rapid.Int64Range(0, 5).Draw(t, "watts")}
			for m := from; m < until; m++ {
				watts[m] += do.Watts
			}
			return do
		}
		for at := 0; at < minutes; {
			until := rapid.IntRange(at+1, minutes).Draw(t, "until")
			b.Set("d", draw(at, until))
			at = until
			b.Advance(workload.Instant(at * minuteMillis))
			since := rapid.IntRange(0, at).Draw(t, "late since")
			late := Recovered{From: workload.Instant(since * minuteMillis), Millis: int64(at-since) * minuteMillis, Doing: draw(since, at)}
			b.SetLoad("north", b.Loads["north"].With([]Recovered{late}))
		}
		from := 15 * rapid.IntRange(0, minutes/15).Draw(t, "from")
		length := rapid.SampledFrom([]int{15, 30, 60}).Draw(t, "interval")
		var wantEnergy, wantPeak int64
		sums := map[int]int64{}
		for m := from; m < minutes; m++ {
			sums[m/length] += watts[m]
			wantEnergy += watts[m] * minuteMillis
			wantPeak = max(wantPeak, 1000*sums[m/length]/int64(length))
		}
		load, span := b.Loads["north"], workload.Window{From: workload.Instant(from * minuteMillis), Until: b.At}
		if got := load.WattMillis(span); got != wantEnergy {
			t.Errorf("energy: got %d, want %d", got, wantEnergy)
		}
		if got := load.Peak(0, int64(length)*minuteMillis, span); got != wantPeak {
			t.Errorf("peak: got %d mW, want %d", got, wantPeak)
		}
	})
}

// The hours of a month add up to its last statement, whatever was booked before.
func TestTheLastStatementCounts(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		b := New(0)
		b.StartLoad("north", 15*minuteMillis, nil)
		const end = 9 * workload.HourMillis
		var want int64
		for b.At < end {
			b.Set("d", Doing{Site: "north", Watts: rapid.Int64Range(0, 9000).Draw(t, "watts")})
			b.Advance(min(end, b.At+workload.Instant(rapid.IntRange(1, 12).Draw(t, "quarters")*15*minuteMillis)))
			want = rapid.Int64Range(-1e9, 1e9).Draw(t, "amount")
			span := workload.Window{From: workload.Instant(rapid.Int64Range(0, end-1).Draw(t, "from")), Until: end}
			bills := Bills{}.Add(rapid.SampledFrom([]workload.UseKind{Peaked, Tiered}).Draw(t, "use"), span, want)
			b.Restate("north", Statement{Until: end, Bills: bills}, b.At, rapid.Bool().Draw(t, "closed"))
		}
		if got := b.Totals().Energy; int64(got) != want {
			t.Errorf("got %d, want %d", got, want)
		}
	})
}

func TestAProfileDropsTheStepsThatEndedBeforeAnInstant(t *testing.T) {
	l := Load{Until: 30, Steps: []LoadStep{{0, 1000}, {10, 2000}, {20, 3000}}}
	expect.Equal(t, "extended", l.Extended(20, workload.Window{From: 30, Until: 40}, 4).Steps, []LoadStep{{20, 3000}, {30, 4000}})
	l.Trim(10)
	l.Trim(5)
	expect.Equal(t, "trimmed", l, Load{Until: 30, Trimmed: 10, Steps: []LoadStep{{10, 2000}, {20, 3000}}})
}
