package ledger

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestThePastHoldsEachPriceOfTheLastDayOnce(t *testing.T) {
	b := New(noon)
	b.SetEnergy("s", []Step{{MicroPerKWh: 1}})
	steps := []Step{{At: noon + 9, MicroPerKWh: 3}, {At: noon, MicroPerKWh: 2}, {At: noon + 5, MicroPerKWh: 2}}
	b.SetEnergy("s", steps)
	expect.Equal(t, "now", b.Energy["s"].Now, steps[1])
	b.Advance(noon + 8 + KeepClosed)
	expect.Equal(t, "past", b.Energy["s"].Past, []Step{steps[1], steps[0]})
	b.Advance(noon + 9 + KeepClosed)
	expect.Equal(t, "once the first is too old", b.Energy["s"].Past, steps[:1])
}

func TestAbsurdPricesCountAsTheirBounds(t *testing.T) {
	b := pricedBook()
	b.Set("n/0", kilowattMiner)
	b.Advance(noon + oneHour)
	b.SetYield("c", workload.Hashprice{MicroPerHour: -1, Scale: 200}, true)
	expect.Equal(t, "yield", b.Yields["c"].Now, workload.Hashprice{Scale: 30})
	b.Reprice(noon, Mean{Site: "s", Micro: 2 * maxPrice})
	expect.Equal(t, "a corrected kWh with its levy", b.Totals().Energy, maxPrice+10)
	expect.Equal(t, "a negative corrected yield", b.Reprice(noon, Mean{Coin: "c", Micro: -1}), nil)
	steps := []OfferStep{{At: b.At + 1}, {At: b.At, MicroPerKWh: -1, Baseline: 2 * maxPrice, PerHour: 2 * maxPrice}}
	b.SetOffer("s", steps)
	expect.Equal(t, "offer", b.Offers["s"].Now, OfferStep{At: b.At, Baseline: maxPrice, PerHour: maxPrice})
	expect.Equal(t, "its next steps", b.Offers["s"].Ahead, steps[:1])
}
