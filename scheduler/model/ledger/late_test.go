package ledger

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// What is priced late costs what it would have cost in time, within a micro-unit for
// each booking; nothing is left out and nothing counts twice.
func TestLatePrices(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		known, late := New(hourOf(start)), New(hourOf(start))
		late.Parted = true
		prices := map[workload.Instant]int64{}
		bookings := int64(1)
		for i := range rapid.IntRange(1, 12).Draw(t, "hours") {
			price := rapid.Int64Range(-50_000, 300_000).Draw(t, "price")
			prices[known.At] = price
			gone := rapid.IntRange(0, 2).Draw(t, "gone") > 0
			for _, b := range []*Book{known, late} {
				b.SetEnergy("s", []Step{{MicroPerKWh: price, Known: true}})
				if b == late && gone {
					b.SetEnergy("s", []Step{{Assumed: 1 + int64(i)}})
				}
			}
			for range rapid.IntRange(0, 3).Draw(t, "changes") {
				id := workload.DeviceID(rapid.SampledFrom([]string{"n/0", "n/1"}).Draw(t, "device"))
				do := mining(rapid.Int64Range(0, 3000).Draw(t, "watts"), 0)
				for _, b := range []*Book{known, late} {
					b.Set(id, do)
				}
				bookings += 2
			}
			bookings += 2
			known.Advance(known.At + workload.HourMillis)
			late.Advance(late.At + workload.HourMillis)
		}
		copied := late.Clone()
		before := copied.Totals()
		for _, h := range late.Unpriced(0) {
			late.PriceLate(h.Site, h.At, prices[h.At])
		}
		for at := range prices { // once is enough
			late.PriceLate("s", at, 1_000_000)
		}
		got, want := late.Totals(), known.Totals()
		if got.Unpriced != 0 || got.UnpricedWattMillis != 0 || got.WattMillis != want.WattMillis {
			t.Fatalf("%+v left", got)
		}
		if off := int64(got.Energy - want.Energy); off > bookings || off < -bookings {
			t.Fatalf("energy %d, known in time %d, after %d bookings", got.Energy, want.Energy, bookings)
		}
		if copied.Totals() != before {
			t.Fatal("a copy was priced too")
		}
		if err := late.Check(); err != nil {
			t.Fatal(err)
		}
	})
}

func TestTheRunningHourIsNotPricedLate(t *testing.T) {
	b := New(hourOf(start))
	b.Parted = true
	b.Set("n/0", mining(1000, 0))
	b.Advance(b.At + workload.HourMillis/2)
	b.Set("n/0", mining(500, 0))
	b.PriceLate("s", hourOf(start), 100_000)
	if b.Totals().Energy != 0 || len(b.Unpriced(0)) != 0 {
		t.Errorf("%+v", b.Totals())
	}
}

// What is mined without a price earns, once the price comes, what it would have earned
// in time, and only once.
func TestLateEarnings(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		known, late := New(hourOf(start)), New(hourOf(start))
		late.Parted, late.Worked = true, hourOf(start)
		prices := map[workload.Instant]workload.Hashprice{}
		bookings := int64(2)
		for range rapid.IntRange(1, 6).Draw(t, "hours") {
			price := workload.Hashprice{MicroPerHour: rapid.Int64Range(0, 300_000_000).Draw(t, "price"), Scale: 12}
			prices[known.At] = price
			known.SetYield("c", price, true)
			late.SetYield("c", price, true)
			if rapid.Bool().Draw(t, "gone") {
				late.SetYield("c", workload.Hashprice{}, false)
			}
			for range rapid.IntRange(0, 3).Draw(t, "changes") {
				id := workload.DeviceID(rapid.SampledFrom([]string{"n/0", "n/1"}).Draw(t, "device"))
				do := mining(0, rapid.Int64Range(0, 1e17).Draw(t, "hash"))
				known.Set(id, do)
				late.Set(id, do)
				bookings += 4
			}
			bookings += 4
			known.Advance(known.At + workload.HourMillis)
			late.Advance(late.At + workload.HourMillis)
		}
		for range 2 { // the second finds nothing
			for at, price := range prices {
				late.EarnLate("c", at, price)
				late.EarnLate("other", at, workload.Hashprice{MicroPerHour: 1_000_000})
			}
		}
		got, want := late.Totals(), known.Totals()
		if got.Unpriced != 0 || got.UnpricedMining != 0 || len(late.Unearned(0)) != 0 {
			t.Fatalf("%+v left", got)
		}
		if off := int64(got.Revenue - want.Revenue); off > bookings || off < -bookings {
			t.Fatalf("earned %d, known in time %d, after %d bookings", got.Revenue, want.Revenue, bookings)
		}
		if err := late.Check(); err != nil {
			t.Fatal(err)
		}
	})
}

// An hour whose work was only partly counted stays unpriced.
func TestWorkCountsFromTheNextHourOn(t *testing.T) {
	b := New(hourOf(start) + workload.HourMillis/2)
	b.Parted = true
	b.CountWork()
	b.Set("n/0", mining(0, 1e12))
	b.Advance(hourOf(start) + 2*workload.HourMillis)
	if got := b.Unearned(0); len(got) != 1 || got[0] != (CoinHour{"c", hourOf(start) + workload.HourMillis}) {
		t.Errorf("%+v", got)
	}
	if b.Totals().UnpricedMining != 3*workload.HourMillis/2 {
		t.Errorf("%+v", b.Totals())
	}
}

func TestLatePricesReachOnlyTheirOwnPastHours(t *testing.T) {
	b, other := unpricedBook(), atSite("t", kilowattMiner)
	other.Coin, b.Worked = "d", noon+oneHour
	b.Set("n/0", kilowattMiner)
	b.Set("n/1", atSite("t", kilowattMiner))
	b.Set("n/2", other)
	const second, third = noon + oneHour, noon + 2*oneHour
	b.Advance(third + halfHour)
	b.Set("n/0", unseenUse)
	expect.Equal(t, "work before it was counted", b.Hours[0].Lines[0].UnpricedWork, Work{})
	expect.Equal(t, "unpriced", b.Unpriced(second), []SiteHour{{"s", second}, {"t", second}})
	expect.Equal(t, "unearned", b.Unearned(0), []CoinHour{{"c", second}, {"d", second}})
	expect.Equal(t, "unearned since", b.Unearned(third), nil)
	for _, at := range []workload.Instant{second - 1, second + 1, third} {
		b.PriceLate("s", at, 1)
		b.EarnLate("c", at, workload.Hashprice{MicroPerHour: 10})
	}
	for _, price := range []int64{100, 999} { // The first price stays.
		b.PriceLate("s", second, price)
		b.EarnLate("c", second, workload.Hashprice{MicroPerHour: price})
	}
	expect.Equal(t, "one kWh", b.Totals().Energy, 100)
	expect.Equal(t, "two miners", b.Totals().Revenue, 200)
	expect.Equal(t, "means", b.Hours[1].Means, []Mean{{Coin: "c", Micro: 100}, {Site: "s", Micro: 100}})
}
