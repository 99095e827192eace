package ledger

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

const (
	oneHour  = workload.HourMillis
	halfHour = oneHour / 2
	noon     = workload.Instant(12 * oneHour)
	oneKWh   = 1000 * oneHour // in watt-milliseconds
)

// pricedBook begins at noon. A kWh costs 100, and 10 more for mining. kilowattMiner earns 400 an hour.
func pricedBook() *Book {
	b := unpricedBook()
	b.Yields["c"] = Yield{} // A new coin's first hour would get no mean.
	b.SetEnergy("s", []Step{{MicroPerKWh: 100, Levy: 10, Known: true}})
	b.SetYield("c", workload.Hashprice{MicroPerHour: 400}, true)
	return b
}

func unpricedBook() *Book {
	b := New(noon)
	b.Parted, b.Noting, b.Worked = true, true, noon
	return b
}

var (
	kilowattMiner = mining(1000, 1000)
	kilowattJob   = Doing{Site: "s", Use: workload.Use{Kind: workload.Training}, Watts: 1000, Rate: 600, Tenant: "red", Estimated: true}
	unseenUse     = Doing{Site: "s", Use: workload.Use{Kind: workload.Unknown}}
)

func atSite(site workload.SiteName, do Doing) Doing {
	do.Site = site
	return do
}

func TestRecoveredWorkIsBookedAsIfItHadBeenSeen(t *testing.T) {
	rising := func() *Book {
		b := pricedBook()
		b.SetEnergy("s", []Step{{At: noon + 3*halfHour, MicroPerKWh: 300, Levy: 30, Known: true}})
		return b
	}
	const from, to, end = noon + halfHour, noon + 7*oneHour/4, noon + 15*oneHour/8
	for name, newBook := range map[string]func() *Book{"priced": pricedBook, "unpriced": unpricedBook, "rising": rising} {
		for _, do := range []Doing{kilowattMiner, kilowattJob} {
			seen, late := newBook(), newBook()
			seen.Set("n/0", unseenUse)
			seen.Advance(from)
			seen.Set("n/0", do)
			seen.Advance(to)
			seen.Set("n/0", unseenUse)
			late.SetUnseen("n/0", unseenUse, 0)
			for _, b := range []*Book{seen, late} {
				b.Advance(end)
				b.Set("n/0", do)
			}
			expect.Equal(t, name+": changes", len(late.Recover("n/0", from, to, do)), 4)
			expect.NoError(t, late.Check())
			expect.Equal(t, name, late.Totals(), seen.Totals())
			expect.Equal(t, name+": the interval", late.Closed["n/0"][1].Booked, seen.Closed["n/0"][1].Booked)
			expect.Equal(t, name+": unknown time", UnknownMillis(late.Hours), 5*oneHour/8)
			expect.Equal(t, name+": more than is unknown", late.Recover("n/0", noon, end, do), nil)
		}
	}
}

func TestUnknownTimeFromThePastIsBookedAsIfItHadBeenSetThen(t *testing.T) {
	const began, now = noon + oneHour/4, noon + 3*oneHour/4
	withEnergy := func(step Step) func() *Book {
		return func() *Book {
			b := pricedBook()
			b.SetEnergy("s", []Step{step})
			return b
		}
	}
	for name, newBook := range map[string]func() *Book{
		"priced":   pricedBook,
		"unpriced": unpricedBook,
		"tiered":   withEnergy(Step{At: noon, MicroPerKWh: 100, Tier: 20, Known: true}),
		"negative": withEnergy(Step{At: noon, MicroPerKWh: -100, Known: true}),
	} {
		for since, from := range map[workload.Instant]workload.Instant{noon: began, noon + halfHour: noon + halfHour, now + 1: now} {
			for _, do := range []Doing{kilowattMiner, kilowattJob} {
				prompt, late := newBook(), newBook()
				for _, b := range []*Book{prompt, late} {
					b.Advance(began)
					b.Set("n/0", do)
				}
				prompt.Advance(from)
				prompt.Set("n/0", unseenUse)
				prompt.Advance(now)
				late.Advance(now)
				counted := late.Totals().Revenue
				dropped := late.SetUnknownSince("n/0", unseenUse, since)

				what := fmt.Sprintf("%s, %v since %s", name, do.Use.Kind, since.Sub(noon))
				expect.NoError(t, late.Check())
				expect.Equal(t, what, late.Totals(), prompt.Totals())
				expect.Equal(t, what+": the dropped work", dropped, Recovered{Hour: noon, From: from, Device: "n/0", Doing: do,
					Millis: int64(now - from), Booked: Booked{Revenue: counted - prompt.Totals().Revenue}})
			}
		}
	}
}

func TestARecoveredHourTakesItsCorrectedPrice(t *testing.T) {
	b := pricedBook()
	b.Set("n/0", unseenUse)
	b.Set("n/1", kilowattJob)
	b.Advance(noon + oneHour)
	b.Set("n/0", kilowattJob)
	b.Reprice(noon, Mean{Site: "s", Micro: 700})
	b.Recover("n/0", noon, noon+oneHour, kilowattJob)
	expect.Equal(t, "cost", b.Totals().Energy, 1400)
	expect.Equal(t, "lines", len(b.Hours[0].Lines), 1)
	expect.NoError(t, b.Check())
}

func TestAnOfferPaysNothingForWhatUnseenDevicesMayDraw(t *testing.T) {
	b := pricedBook()
	b.SetUnseen("n/0", unseenUse, 1000)
	b.SetUnseen("m/0", atSite("other", unseenUse), 500)
	b.SetOffer("s", []OfferStep{{At: noon, MicroPerKWh: 100, Baseline: 3000}})
	b.Advance(noon + oneHour)
	expect.Equal(t, "unseen", b.Totals().Revenue, 200)
	b.Set("n/0", Doing{Site: "s", Use: workload.Use{Kind: workload.Parked}})
	b.Advance(noon + 2*oneHour)
	expect.Equal(t, "then seen at rest", b.Totals().Revenue, 500)
}

func TestRecoveredMiningTakesTheHoursMeanYieldSoFar(t *testing.T) {
	b := pricedBook()
	b.Set("n/0", unseenUse)
	b.Advance(noon + oneHour/4)
	b.SetYield("c", workload.Hashprice{MicroPerHour: 800}, true)
	b.Advance(noon + halfHour)
	b.Set("n/0", kilowattMiner)
	b.Recover("n/0", noon, b.At, kilowattMiner)
	expect.Equal(t, "half an hour at 600", b.Totals().Revenue, 300)
}

func TestTheOldestLevyReachesBackButNotItsPrice(t *testing.T) {
	e := Energy{Past: []Step{{At: 6, MicroPerKWh: 100, Levy: 3, Known: true}}}
	price, levy, unpriced := e.integralOver(0, 10)
	expect.Equal(t, "price, levy and unpriced time", [3]int64{price, levy, unpriced}, [3]int64{4 * 100, 10 * 3, 6})
}

func TestRecoveredWorkIsListedOnlyWhereIntervalsAreKept(t *testing.T) {
	b := pricedBook()
	b.Set("n/0", unseenUse)
	b.Advance(noon + oneHour)
	b.Set("n/0", kilowattJob)
	b.Advance(b.At + KeepClosed)
	b.Set("n/0", kilowattMiner)
	want := b.History("n/0", 0)
	expect.Equal(t, "changes of an old hour", len(b.Recover("n/0", noon, noon+oneHour, kilowattJob)), 2)
	expect.Equal(t, "changes of hours that were seen", b.Recover("n/0", noon, b.At+1, kilowattMiner), nil)
	expect.Equal(t, "intervals", b.History("n/0", 0), want)
}
