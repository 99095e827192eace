package market

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/workload"
)

const bitcoinByBlocks = `kind: Coin
name: BTC
algorithm: sha256d
price: {feed: usd}
difficulty: {feed: network}
block: {reward: 3.125}
`

// A difficulty of 1e14, 3.125 coins for a block and 100,000 USD for one are worth
// 62.864 USD a day for each PH/s, and 0.00062864 coins.
func TestWhatAPetahashFindsInADay(t *testing.T) {
	docs, err := config.Parse("coin.yaml", []byte(bitcoinByBlocks))
	if err != nil {
		t.Fatal(err)
	}
	set := config.NewSet(docs...)
	quotes := Quotes{"usd": {Observation: Observation{Unit: UnitPrice, Value: 100_000_000_000}}, "network": {Observation: Observation{Unit: UnitDifficulty, Value: 100_000_000_000_000}}}
	price, _, ok := Yield(set, "BTC", quotes, 0)
	const petahash = 1_000_000_000_000_000_000 // in milli-hashes/s
	if day := price.Gross(petahash).Over(24*workload.HourMillis, workload.Down); !ok || workload.Decimal(int64(day), 3) != "62.864" {
		t.Errorf("%s USD/PH/day, %v", workload.Decimal(int64(day), 6), ok)
	}
	day := ledger.WorkOf(petahash, 24*workload.HourMillis)
	if got := Mined(set, "BTC", quotes, day); got != 628_643 {
		t.Errorf("%d billionths of a coin", got)
	}
	delete(quotes, "usd") // it takes no price to count coins
	if got := Mined(set, "BTC", quotes, day); got != 628_643 {
		t.Errorf("%d billionths of a coin without a price", got)
	}
	delete(quotes, "network")
	if got := Mined(set, "BTC", quotes, day); got != 0 {
		t.Errorf("%d billionths of a coin without a difficulty", got)
	}
}
