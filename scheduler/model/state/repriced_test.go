package state

import (
	"slices"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
)

func TestABackdatingIsAwaitedUntilTheLeaderCompletesIt(t *testing.T) {
	c := founded(t, slices.Concat(chargedSite, []string{payeeCoin})...)
	begin := c.at
	c.wait(2)
	site, coin := config.Key{Kind: config.KindSite, Name: "north"}, config.Key{Kind: config.KindCoin, Name: "BTC"}
	awaited := func() []uint64 { return []uint64{c.s.AwaitedBackdating(site), c.s.AwaitedBackdating(coin)} }
	expect.Equal(t, "at first", awaited(), []uint64{0, 0})
	c.do(Command{Backdated: &TermsBackdated{Spans: []Backdate{{site, begin, c.at}, {coin, begin, c.at}}, Because: "a typo"}})
	index := c.s.Index
	c.do(Command{Priced: &EnergyPriced{Site: "north", Completes: index - 1}})
	expect.Equal(t, "after an earlier one was completed", awaited(), []uint64{index, index})
	c.do(Command{Priced: &EnergyPriced{Site: "north", Completes: index}})
	expect.Equal(t, "after the site's", awaited(), []uint64{0, index})
	c.do(Command{Earned: &CoinPriced{Coin: "BTC", Completes: index}})
	c.do(Command{Priced: &EnergyPriced{Site: "north"}})
	expect.Equal(t, "after the coin's, and a late price", awaited(), []uint64{0, 0})
}
