package ledger

import (
	"fmt"
	"math"
	"math/big"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// mixedBook has run a miner and a job at site s, and a miner of an unpriced coin elsewhere, for 150 minutes.
func mixedBook() *Book {
	b := pricedBook()
	other := atSite("other", mining(7000, 1000))
	other.Coin = "d"
	b.Set("n/0", kilowattMiner)
	b.Set("n/1", kilowattJob)
	b.Set("m/0", other)
	b.Advance(noon + 5*halfHour)
	return b
}

func TestSumsSinceAnHour(t *testing.T) {
	b := mixedBook()
	expect.Equal(t, "drawn", b.DrawnSince("s", noon), 5*oneKWh)
	expect.Equal(t, "drawn since one", b.DrawnSince("s", noon+oneHour), 3*oneKWh)
	expect.Equal(t, "paid", b.PaidSince(noon), map[workload.TenantName]workload.Money{"red": 1200})
	expect.Equal(t, "paid since one", b.PaidSince(noon+oneHour), map[workload.TenantName]workload.Money{"red": 600})
	expect.Equal(t, "hours since one", len(b.HoursSince(noon+oneHour)), 2)
	expect.Equal(t, "estimated", b.Totals().EstimatedWattMillis, 5*oneKWh/2)
	expect.Equal(t, "time without a price", b.Totals().Unpriced, 5*halfHour)
	expect.Equal(t, "unpriced", b.Unpriced(noon), []SiteHour{{"other", noon}, {"other", noon + oneHour}})
	expect.Equal(t, "unpriced since one", b.Unpriced(noon+oneHour), []SiteHour{{"other", noon + oneHour}})
	expect.Equal(t, "unearned", b.Unearned(noon), []CoinHour{{"d", noon}, {"d", noon + oneHour}})
	expect.Equal(t, "the highest hour", b.highestHour("s", noon+oneHour), 2000)
	expect.Equal(t, "no whole hour", b.highestHour("s", noon+2*oneHour), 0)
	_, known := b.Peek("x/0")
	expect.Equal(t, "a stranger is known", known, false)
}

func TestANewLoadProfileHasTheEarlierHours(t *testing.T) {
	b := mixedBook()
	carried := []CarriedPeak{{From: 1, Until: 3, Watts: 7}, {From: 0, Until: 2, Watts: 8}, {From: 1, Until: 2, Watts: 9}}
	b.SetPeak("s", PeakTerms{From: noon, Until: 2 * noon, MicroPerKW: 1}, PeakTerms{})
	b.StartLoad("s", halfHour, carried)
	l := b.Loads["s"]
	expect.Equal(t, "steps", l.Steps, []LoadStep{{noon, 2_000_000}})
	expect.Equal(t, "from, until and billed", []workload.Instant{l.From, l.Until, l.Billed}, []workload.Instant{noon, b.At, noon + oneHour})
	expect.Equal(t, "older peaks", len(b.Peaks), 0)
	expect.Equal(t, "carried", l.CarriedPeak(workload.Window{From: 1, Until: 2}), 9)
	longer := l.Extended(noon, workload.Window{From: noon + 3*oneHour, Until: noon + 4*oneHour}, 500)
	expect.Equal(t, "extended", longer.Steps, []LoadStep{{noon, 2_000_000}, {b.At, 0}, {noon + 3*oneHour, 500_000}})
}

func TestALevyFallsOnMiningAlone(t *testing.T) {
	b := mixedBook()
	expect.Equal(t, "cost", b.Totals().Energy, 525)
	expect.Equal(t, "a kWh of mining", b.Energy["s"].Now.For(workload.Mining), 110)
	expect.Equal(t, "booked", fmt.Sprint(b.BookedLevy("s", noon)), "10 true")
	expect.Equal(t, "the same levy", b.RepriceLevy("s", noon, 10), nil)
	expect.Equal(t, "a coming hour", b.RepriceLevy("s", 2*noon, 50), nil)
	expect.Equal(t, "corrections", len(b.RepriceLevy("s", noon, 50)), 1)
	expect.Equal(t, "corrected cost", b.Totals().Energy, 565)
	_, mined := b.BookedLevy("none", noon)
	expect.Equal(t, "an empty site has mined", mined, false)
}

func TestAnHourRemembersItsPrices(t *testing.T) {
	b := mixedBook()
	price := func(site workload.SiteName, coin workload.CoinName, at workload.Instant) string {
		m, known := b.BookedAt(site, coin, at)
		return fmt.Sprint(m.Micro, known)
	}
	expect.Equal(t, "means", len(b.Hours[0].Means), 2)
	expect.Equal(t, "a coming hour", price("s", "", 2*noon), "0 false")
	expect.Equal(t, "the same price", b.Reprice(noon, Mean{Site: "s", Micro: 100}), nil)
	expect.Equal(t, "an unpriced site", b.Reprice(noon, Mean{Site: "other", Micro: 100}), nil)
	expect.Equal(t, "a worthless coin", b.Reprice(noon, Mean{Coin: "c"}), nil)
	b.PriceLate("other", noon, 70)
	b.EarnLate("d", noon, workload.Hashprice{MicroPerHour: 90})
	b.Reprice(noon, Mean{Site: "s", Micro: 120})
	expect.Equal(t, "means after late prices", len(b.Hours[0].Means), 4)
	expect.Equal(t, "a late coin", price("", "d", noon), "90 true")
	b.Hours[0].Means = nil // Older releases noted none.
	expect.Equal(t, "a site, by its cost", price("s", "", noon), "120 true")
	expect.Equal(t, "a coin", price("", "c", noon), "0 false")
}

// addingClerk adds up the money that the book reports.
type addingClerk struct{ sum Booked }

func (c *addingClerk) Entered(_ workload.Instant, _ workload.DeviceID, _ *Doing, _ int64, got Booked, _ *any) {
	c.sum.add(got)
}

func (c *addingClerk) Corrected(_ workload.Instant, _ Line, got Booked) { c.sum.add(got) }

func TestTheClerkHearsOfAllMoney(t *testing.T) {
	b, clerk := unpricedBook(), &addingClerk{}
	b.SetClerk(clerk)
	b.Set("n/0", kilowattMiner)
	b.Set("n/1", kilowattJob)
	b.SetPromise("s", 20)
	b.SetOffer("s", []OfferStep{{At: noon, PerHour: 6}})
	b.SetPeak("s", PeakTerms{From: noon, Until: noon + 10*oneHour, Span: halfHour, Fixed: 80}, PeakTerms{})
	b.Advance(noon + halfHour)
	expect.Equal(t, "open revenue", b.Totals().Revenue, 300+10+3)
	expect.Equal(t, "open cost", b.Totals().Energy, 4)
	b.SetPromise("s", 40)
	b.Clone().Advance(2 * noon) // A copy reports nothing.
	b.Advance(noon + oneHour)
	b.PriceLate("s", noon, 100)
	b.EarnLate("c", noon, workload.Hashprice{MicroPerHour: 400})
	expect.Equal(t, "revenue", clerk.sum.Revenue, 600+30+6+400)
	expect.Equal(t, "cost", clerk.sum.Energy, 200+8)
	b.Advance(noon + 3*halfHour)
	b.SetPeak("s", PeakTerms{}, PeakTerms{})
	b.Advance(noon + 3*oneHour)
	expect.Equal(t, "cost after the charge is lifted", clerk.sum.Energy, 200+12)
}

func TestATiersBillReplacesWhatTheDevicesPaidAhead(t *testing.T) {
	b := unpricedBook()
	b.SetEnergy("s", []Step{{MicroPerKWh: 130, Tier: 30, Known: true}})
	b.Set("n/0", kilowattMiner)
	b.Advance(noon + oneHour)
	b.Set("n/0", mining(3000, 1000))
	b.Advance(noon + 2*oneHour)
	b.StartLoad("s", halfHour, nil)
	expect.Equal(t, "paid ahead", b.Totals().Energy, 520)
	span := workload.Window{From: noon, Until: b.At}
	bills := Bills{}.Add(Tiered, span, 150).Add(Peaked, span, 0).Add(Tiered, span, 50)
	expect.Equal(t, "bills", bills, Bills{{Tiered, noon, b.At, 200}})
	for closed, want := range map[bool][]workload.Money{false: {20, 60}, true: {80}} {
		c, statement := b.Clone(), Statement{From: noon, Until: b.At, Bills: bills}
		var got []workload.Money
		for _, change := range c.Restate("s", statement, b.At, closed) {
			got = append(got, change.Booked.Energy)
		}
		expect.Equal(t, "changes", got, want)
		expect.Equal(t, "cost", c.Totals().Energy, 600)
		expect.Equal(t, "a second statement", c.Restate("s", statement, b.At, closed), nil)
	}
}

func TestNewStepsReplaceTheComingOnesInAnyOrder(t *testing.T) {
	b := pricedBook()
	b.Base = Baseline{AllMining: 50, AllParked: -7}
	b.Set("n/0", mining(1000, 0))
	b.SetEnergy("s", []Step{{At: noon + 1, MicroPerKWh: 9999, Known: true}})
	b.SetEnergy("s", []Step{{At: noon + halfHour, MicroPerKWh: 400, Known: true}, {At: noon + halfHour/2, MicroPerKWh: 200, Known: true}, {MicroPerKWh: 100, Known: true}})
	b.SetOffer("s", []OfferStep{{At: noon + 1, PerHour: 9999}})
	b.SetOffer("s", []OfferStep{{At: noon + halfHour}, {At: noon + halfHour/2, PerHour: 40}})
	b.Advance(noon + oneHour)
	expect.Equal(t, "cost", b.Totals().Energy, 25+50+200)
	expect.Equal(t, "revenue", b.Totals().Revenue, 10)
	expect.Equal(t, "baselines", [2]workload.Money{b.Hours[0].AllMining, b.Hours[0].AllParked}, [2]workload.Money{50, -7})
}

func TestCheckFindsDamagedBooks(t *testing.T) {
	for name, damage := range map[string]func(*Book){
		"a device's time":  func(b *Book) { b.Elapsed["n/0"]++ },
		"an hour's time":   func(b *Book) { b.Hours[0].Lines[0].Millis++ },
		"an interval":      func(b *Book) { b.Closed["n/0"] = []Interval{{From: 1, To: 2}} },
		"unpriced energy":  func(b *Book) { b.Hours[0].Lines[0].UnpricedWattMillis = 99 * oneKWh },
		"unpriced mining":  func(b *Book) { b.Hours[0].Lines[0].UnpricedMining = 2 * oneHour },
		"estimated energy": func(b *Book) { b.Hours[0].Lines[0].EstimatedWattMillis = 99 * oneKWh },
	} {
		b := mixedBook()
		damage(b)
		expect.Equal(t, name+" is found", b.Check() != nil, true)
	}
}

func TestWorkConvertsAndSaturates(t *testing.T) {
	work, most := WorkOf(5e9, 1000), Work{math.MaxUint64, math.MaxUint64}
	expect.Equal(t, "millions of hashes", work.Mega(), 5)
	expect.Equal(t, "nano-coins", work.Units(big.NewRat(1, 3e15)), 2)
	expect.Equal(t, "a sum beyond the range", most.plus(work), most)
	for _, got := range []int64{most.Mega(), most.Units(big.NewRat(1, 1)), int64(most.worth(workload.Hashprice{MicroPerHour: 1}))} {
		expect.Equal(t, "a value beyond the range", got, math.MaxInt64)
	}
}

func TestPartsOfAWattHourAddUp(t *testing.T) {
	b := New(noon + halfHour)
	b.Set("n/0", mining(1, 0))
	b.Advance(b.At + oneHour)
	expect.Equal(t, "two halves", b.Totals().WattHours, 1)
}

func TestAnEmptyIntervalFailsTheCheck(t *testing.T) {
	b := New(noon)
	b.Set("n/0", kilowattJob)
	b.Closed["n/0"] = []Interval{{From: noon, To: noon}}
	expect.Equal(t, "refused", b.Check() != nil, true)
}
