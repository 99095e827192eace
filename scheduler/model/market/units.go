package market

import (
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/workload"
)

// Mined returns how many billionths of a coin some work finds at the latest difficulty, however old, or 0 if none
// is known. Pools pay about as many.
func Mined(set *config.Set, coin workload.CoinName, quotes Quotes, work ledger.Work) int64 {
	c := set.Coin(coin)
	if c == nil {
		return 0
	}
	perHash, known := coinsPerHash(c, quotes)
	if !known {
		return 0
	}
	return work.Units(perHash)
}
