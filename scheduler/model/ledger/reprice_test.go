package ledger

import (
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// Repriced hours equal those booked at the right prices, except for rounding.
func TestMendedHoursEqualRightOnes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		right, wrong := New(hourOf(start)), New(hourOf(start))
		do := mining(rapid.Int64Range(1, 3000).Draw(t, "watts"), 100_000_000_000_000_000)
		for _, b := range []*Book{right, wrong} {
			b.SetYield(do.Coin, workload.Hashprice{MicroPerHour: 1_000_000, Scale: 15}, true)
			b.Parted, b.Noting = true, true
			b.Set("n/0", do)
		}
		mends := map[workload.Instant][]Mean{}
		for range rapid.IntRange(1, 6).Draw(t, "hours") {
			for _, b := range []*Book{wrong, right} {
				energy := Mean{Site: "s", Micro: rapid.Int64Range(-50_000, 500_000).Draw(t, "price")}
				yield := Mean{Coin: do.Coin, Micro: rapid.Int64Range(1_000_000, 9_000_000).Draw(t, "yield"), Scale: uint8(rapid.IntRange(14, 15).Draw(t, "scale"))}
				b.SetEnergy("s", []Step{{MicroPerKWh: energy.Micro, Known: true}})
				b.SetYield(do.Coin, workload.Hashprice{MicroPerHour: yield.Micro, Scale: yield.Scale}, true)
				mends[b.At] = []Mean{energy, yield}
				b.Advance(b.At + workload.HourMillis)
			}
		}
		copied, told := wrong.Clone(), Booked{}
		before := copied.Totals()
		for at, means := range mends { // each hour alone: order does not matter
			for _, m := range means {
				for _, c := range wrong.Reprice(at, m) {
					told.add(c.Got)
				}
				if again := wrong.Reprice(at, m); again != nil {
					t.Fatalf("mended twice: %+v", again)
				}
			}
		}
		got, want := wrong.Totals(), right.Totals()
		if off := got.Revenue - want.Revenue; got.Energy != want.Energy || max(off, -off) > 600 || want.Revenue == 0 {
			t.Fatalf("%+v, want %+v", got, want)
		}
		if copied.Totals() != before || before.Revenue+told.Revenue != got.Revenue || before.Energy+told.Energy != got.Energy {
			t.Fatalf("%+v with the corrections %+v is not %+v", before, told, got)
		}
	})
}

// A price that moves so far that its integral is reset still counts for its whole time.
func TestTheMeanOfALeapingYield(t *testing.T) {
	b := New(hourOf(start))
	do := mining(1, 100_000_000_000_000_000)
	b.SetYield(do.Coin, workload.Hashprice{MicroPerHour: 4_000_000, Scale: 12}, true)
	b.Noting = true
	b.Set("n/0", do)
	b.Advance(b.At + workload.HourMillis/2)
	b.SetYield(do.Coin, workload.Hashprice{MicroPerHour: 2_000_000, Scale: 15}, true)
	b.Advance(b.At + workload.HourMillis/2)
	if m, known := b.BookedAt("", do.Coin, hourOf(start)); !known || m.Micro != 2_001_000_000 || m.Scale != 15 {
		t.Errorf("%+v, %v", m, known)
	}
}

func TestACoinHasNoMeanForAnHourWithAGap(t *testing.T) {
	for _, listed := range []bool{false, true} {
		b := unpricedBook()
		if listed {
			b.Yields["c"] = Yield{}
		}
		for _, scale := range []uint8{0, 9, 18} { // Each scale begins a new integral.
			b.Advance(b.At + 1000)
			b.SetYield("c", workload.Hashprice{MicroPerHour: 400, Scale: scale}, true)
		}
		b.Advance(noon + oneHour)
		expect.Equal(t, fmt.Sprint("listed before: ", listed), b.Hours[0].Means, nil)
	}
}

func TestAnOlderBookKeepsNoMeans(t *testing.T) {
	b := pricedBook()
	b.Noting = false
	b.Set("n/0", kilowattMiner)
	b.Advance(noon + oneHour)
	b.Reprice(noon, Mean{Site: "s", Micro: 200})
	expect.Equal(t, "means", b.Hours[0].Means, nil)
}

func TestACorrectedPriceChangesOnlyItsOwnLines(t *testing.T) {
	b, other := pricedBook(), atSite("other", kilowattMiner)
	other.Coin = "d"
	b.Set("n/0", kilowattMiner)
	b.Set("n/1", other)
	b.Set("n/2", atSite("", kilowattJob))
	b.SetPeak("s", PeakTerms{From: noon, Until: noon + oneHour, Fixed: 50}, PeakTerms{})
	b.Advance(noon + 3*halfHour)
	b.Set("n/0", unseenUse)
	changes := func(hour workload.Instant, to Mean) (got []Booked) {
		for _, c := range b.Reprice(hour, to) {
			got = append(got, c.Got)
		}
		return got
	}
	expect.Equal(t, "energy", changes(noon, Mean{Site: "s", Micro: 130}), []Booked{{Energy: 30}})
	expect.Equal(t, "a coin", changes(noon, Mean{Coin: "c", Micro: 600}), []Booked{{Revenue: 200}})
	expect.Equal(t, "an open hour", changes(noon+oneHour, Mean{Site: "s", Micro: 1}), nil)
	expect.Equal(t, "an hour before the book", changes(0, Mean{Site: "s", Micro: 1}), nil)
	_, known := b.BookedAt("unused", "", noon)
	expect.Equal(t, "a site without draw has a price", known, false)
}
