package market

import (
	"math/big"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// hoursBetweenSales is the longest time that mined coins wait for their sale. Coins that are never sold have no
// entry, as they are kept for their own sake.
var hoursBetweenSales = map[string]int64{"hourly": 1, "daily": 24, "weekly": 7 * 24, "monthly": 30 * 24}

// Haircut returns the part of a coin's revenue that decisions discount for risk. It is the operator's own haircut
// plus the price's recent volatility over the mean wait for a sale, which is half the time between sales.
func Haircut(set *config.Set, coin workload.CoinName, quotes Quotes) workload.PPM {
	c := set.Coin(coin)
	if c == nil {
		return 0
	}
	ref := c.Price
	if ref == nil {
		ref = c.Hashprice
	}
	hours := hoursBetweenSales[c.Risk.Convert]
	if ref == nil || hours == 0 {
		return c.Risk.Haircut
	}
	square := new(big.Int).Mul(big.NewInt(quotes[ref.Feed].Swing), big.NewInt(hours))
	moves := square.Sqrt(square.Quo(square, big.NewInt(2))).Int64() // It is below 2^30, as a swing is bounded.
	return min(c.Risk.Haircut+workload.PPM(moves), workload.One)
}
