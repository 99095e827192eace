package ledger

import (
	"encoding/json"
	"testing"

	"pgregory.net/rapid"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// charged adds up a site's booked demand charges.
func charged(b *Book) workload.Money {
	sum := workload.Money(0)
	for _, h := range b.HoursSince(-1 << 62) {
		for _, l := range h.Lines {
			if l.Use == Peaked {
				sum += l.Energy
			}
		}
	}
	return sum
}

// Four hours at 10 USD/kW: a quarter of an hour at 8 kW is the highest mean, five
// minutes at 20 kW are not, and the charge is spread over what is left.
func TestTheHighestDrawIsBooked(t *testing.T) {
	b := New(0)
	period := PeakTerms{Until: workload.Instant(4 * hour), Span: hour / 4, MicroPerKW: 10_000_000}
	b.SetPeak("north", period, PeakTerms{From: period.Until, Until: 2 * period.Until, Span: hour / 4, MicroPerKW: 10_000_000})
	draw := func(at int64, watts int64) {
		b.Advance(workload.Instant(at))
		b.Set("d1", Doing{Site: "north", Use: workload.Use{Kind: workload.Mining}, Watts: watts})
	}
	draw(0, 5000)
	draw(hour, 8000)
	draw(hour*5/4, 2000)
	draw(hour*3/2, 20_000)
	draw(hour*3/2+hour/12, 2000)
	if p := b.Peaks["north"]; p.Watts != 8000 {
		t.Errorf("the highest draw is %d W", p.Watts)
	}
	if got := charged(b); got < 12_500_000 || got >= 80_000_000 { // an hour of 5 kW, and some of the 8
		t.Errorf("on the way %d", got)
	}
	blob, err := json.Marshal(b)
	if err != nil {
		t.Fatal(err)
	}
	var again Book
	if err := json.Unmarshal(blob, &again); err != nil {
		t.Fatal(err)
	}
	for _, b := range []*Book{b.Clone(), &again, b} {
		b.Advance(workload.Instant(4 * hour))
		if got := charged(b); got != 80_000_000 {
			t.Errorf("at the end of the period %d, want 80 USD", got)
		}
		if p := b.Peaks["north"]; p.Watts != 0 || p.From != workload.Instant(4*hour) {
			t.Errorf("the next period begins as %+v", p)
		}
		b.Advance(workload.Instant(8 * hour))
		if got := charged(b); got != 100_000_000 || len(b.Peaks) != 0 {
			t.Errorf("after the next %d, want 100 USD; %+v", got, b.Peaks)
		}
		if err := b.Check(); err != nil {
			t.Error(err)
		}
	}
}

// However a period goes, it costs its highest draw and nothing else, also where the
// charge is changed, lifted for a while or set late.
func TestAPeriodCostsItsHighestDraw(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		b := New(0)
		terms := PeakTerms{Until: workload.Instant(6 * hour), Span: hour / 4, MicroPerKW: 7_000_000}
		for range rapid.IntRange(1, 12).Draw(t, "steps") {
			b.Advance(min(b.At+workload.Instant(rapid.Int64Range(1, hour).Draw(t, "after")), terms.Until-1))
			switch rapid.IntRange(0, 4).Draw(t, "what") {
			case 0:
				b.SetPeak("north", PeakTerms{}, PeakTerms{})
			case 1:
				terms.MicroPerKW = rapid.Int64Range(1, 20_000_000).Draw(t, "price")
				b.SetPeak("north", terms, PeakTerms{})
			default:
				b.Set("d1", Doing{Site: "north", Use: workload.Use{Kind: workload.Mining}, Watts: rapid.Int64Range(0, 50_000).Draw(t, "watts")})
			}
		}
		b.SetPeak("north", terms, PeakTerms{})
		b.Advance(terms.Until - 1)
		want := terms.Cost(b.Peaks["north"].Watts)
		last := b.Peaks["north"] // the span under way may still be the highest
		if now := (last.WattMillis + b.drawing()["north"]) / last.Span; now > last.Watts {
			want = terms.Cost(now)
		}
		b.Advance(terms.Until)
		if got := charged(b); got != want || len(b.Peaks) != 0 {
			t.Fatalf("booked %d, want %d", got, want)
		}
	})
}

func TestAPromiseEarns(t *testing.T) {
	b := New(workload.Instant(hour / 2))
	b.SetPromise("north", 90_000)
	b.Advance(workload.Instant(2 * hour))
	b.SetPromise("north", 0)
	b.Advance(workload.Instant(3 * hour))
	if got := b.Totals(); got.Revenue != 135_000 || got.DeviceMillis != 0 {
		t.Errorf("earned %+v", got)
	}
}

func TestNewPeakTermsBookWhatTheOldOnesOwe(t *testing.T) {
	old := PeakTerms{From: noon, Until: noon + 10*oneHour, Span: oneHour, Fixed: 1000, Ratchet: workload.One}
	for _, span := range []int64{oneHour, halfHour} {
		b := New(noon)
		b.Peaks = map[workload.SiteName]Peak{"s": {PeakTerms: old, SpanAt: noon, BookedAt: noon, Earlier: [11]int64{7}}}
		b.Advance(noon + halfHour)
		next := old
		next.Span, next.Fixed = span, 9000
		b.SetPeak("s", next, PeakTerms{})
		expect.Equal(t, "a twentieth of the old fee", b.Totals().Energy, 50)
		expect.Equal(t, "earlier peaks", b.Peaks["s"].Earlier, [11]int64{7})
	}
}

func TestAPeakIsTheMeanOfAWholeSpan(t *testing.T) {
	b := New(noon)
	b.Set("n/0", mining(1000, 0))
	b.Advance(noon + oneHour)
	b.SetPeak("s", PeakTerms{From: noon, Until: noon + 9*oneHour, Span: oneHour, MicroPerKW: 1}, PeakTerms{})
	expect.Equal(t, "the hour before the charge", b.Peaks["s"].Watts, 1000)
	b.Advance(noon + 3*halfHour)
	b.Set("n/0", mining(5000, 0))
	b.Advance(noon + 2*oneHour)
	expect.Equal(t, "halves of 1 and 5 kW", b.Peaks["s"].Watts, 3000)
}
