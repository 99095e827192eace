package state

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// minedHour returns a cluster in which 1 GH/s has mined at 279 W for an hour that is just over.
func minedHour(t *testing.T, quotes QuotesObserved) (*cluster, workload.Instant) {
	c := newCluster(t)
	c.at = market.HourOf(c.at)
	c.s.KeepSheet()
	c.do(Command{Raise: &SchemaRaised{To: SchemaVersion}})
	c.setPolicy()
	c.pass(oneHour)
	c.do(Command{Quotes: &quotes})
	c.register("a", 1)
	c.startMiner("a/0")
	c.tick(oneHour)
	c.s.TakeSheet()
	return c, c.at - oneHour
}

func TestAnHourWithoutPricesGetsThemLater(t *testing.T) {
	c, hour := minedHour(t, QuotesObserved{})
	c.do(Command{Priced: &EnergyPriced{Site: "north", Hours: []PricedHour{{At: hour, MicroPerKWh: 100_000}}}})
	c.do(Command{Earned: &CoinPriced{Coin: "KAS", Hours: []EarnedHour{{At: hour, Price: workload.Hashprice{MicroPerHour: 2e6, Scale: 9}}}}})
	got := c.byUse(hour)[workload.Mining]
	expect.Equal(t, "energy", got.Energy, 27_900)
	expect.Equal(t, "revenue", got.Revenue, 2e6)
	expect.Equal(t, "the last late change", c.s.Late, c.s.Index)
}

func TestACorrectedPriceBooksItsDifference(t *testing.T) {
	hour := market.HourOf(epochOfTests) + oneHour
	earned := []EarnedHour{{At: hour, Price: workload.Hashprice{MicroPerHour: 3e6, Scale: 9}}}
	priced := func(h PricedHour) Command {
		return Command{Priced: &EnergyPriced{Site: "north", Anew: true, Hours: []PricedHour{h}}}
	}
	for name, tc := range map[string]struct {
		cmd  Command
		want ledger.Booked
	}{
		"energy":    {priced(PricedHour{At: hour, MicroPerKWh: 300_000}), ledger.Booked{Energy: 279 * 200}},
		"levy":      {priced(PricedHour{At: hour, MicroPerKWh: 100_000, Levy: new(int64(1000))}), ledger.Booked{Energy: 279, Levy: 279}},
		"hashprice": {Command{Earned: &CoinPriced{Coin: "KAS", Anew: true, Hours: earned}}, ledger.Booked{Revenue: 2e6}},
	} {
		for _, closed := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", closed ", closed), func(t *testing.T) {
				c, _ := minedHour(t, QuotesObserved{Energy: energy(100_000), Observations: []market.Observation{hashprice(1e6, hour)}})
				fix, moved := ledger.InMonth, []Moved(nil)
				if closed {
					fix = 202311
					c.s.Closed = []ClosedMonth{{MonthClosed: MonthClosed{Month: fix}}}
					moved = []Moved{{
						Hour: hour, Into: c.at, Site: "north", Use: workload.Mining, Coin: "KAS", Sim: true,
						Revenue: tc.want.Revenue, Energy: tc.want.Energy,
					}}
				}
				c.do(tc.cmd)
				got := c.s.TakeSheet().Corrections[0]
				expect.Equal(t, "difference", got.Got, tc.want)
				expect.Equal(t, "marked as", got.Into.Fix, fix)
				expect.Equal(t, "moved", c.s.Pricing.Moved, moved)
			})
		}
	}
}

func TestACoinsPastWorthChangesNoHour(t *testing.T) {
	c := newest(t)
	c.s.KeepSheet()
	worth := []ledger.CoinPrices{{Coin: "KAS", Hours: []int64{2}, Micro: []int64{7}}}
	c.do(Command{Earned: &CoinPriced{Coin: "KAS", Worth: worth}})
	expect.Equal(t, "price", c.s.TakeSheet().Prices[ledger.CoinHour{Coin: "KAS", At: 2 * oneHour}].Micro, 7)
	expect.Equal(t, "the last late change", c.s.Late, 0)
	c.do(Command{Earned: &CoinPriced{Coin: "KAS", Worth: worth, Hours: []EarnedHour{{}}}})
	expect.Equal(t, "with hashprices", c.s.Late, c.s.Index)
}
