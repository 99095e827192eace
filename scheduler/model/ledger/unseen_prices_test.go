package ledger

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestWorkIsTakenBackAtThePricesOfItsTime(t *testing.T) {
	const since, changed, now = noon + oneHour/4, noon + halfHour, noon + 3*oneHour/4
	yield := func(price int64, known bool) func(*Book) {
		return func(b *Book) {
			before := b.Yields["c"]
			b.SetYield("c", workload.Hashprice{MicroPerHour: price}, known)
			b.KeepFormerYield("c", before)
		}
	}
	energy := func(step Step) func(*Book) {
		return func(b *Book) { b.SetEnergy("s", []Step{step}) }
	}
	for name, change := range map[string]func(*Book){
		"the coin falls":             yield(100, true),
		"the coin rises":             yield(40_000, true),
		"the coin loses its price":   yield(0, false),
		"the coin changes twice":     func(b *Book) { yield(100, true)(b); yield(800, true)(b) },
		"the energy gets cheaper":    energy(Step{MicroPerKWh: 20, Known: true}),
		"the energy gets dearer":     energy(Step{MicroPerKWh: 10_000, Tier: 400, Levy: 40, Known: true}),
		"the energy loses its price": energy(Step{}),
	} {
		prompt, late := pricedBook(), pricedBook()
		for _, b := range []*Book{prompt, late} {
			b.Set("n/0", kilowattMiner)
			b.Advance(since)
		}
		prompt.Set("n/0", unseenUse)
		for _, b := range []*Book{prompt, late} {
			b.Advance(changed)
			change(b)
			b.Advance(now)
		}
		late.SetUnknownSince("n/0", unseenUse, since)
		expect.Equal(t, name, late.Totals(), prompt.Totals())
	}
}

func TestAllWorkIsTakenBackEvenAfterSeveralPrices(t *testing.T) {
	b := pricedBook()
	b.Set("n/0", kilowattMiner)
	for _, price := range []int64{100, 200} { // The book remembers only one former price, and the first was higher.
		b.Advance(b.At + oneHour/4)
		before := b.Yields["c"]
		b.SetYield("c", workload.Hashprice{MicroPerHour: price}, true)
		b.KeepFormerYield("c", before)
	}
	b.SetUnknownSince("n/0", unseenUse, noon)
	expect.Equal(t, "revenue", b.Totals().Revenue, 0)
}
