package api

import (
	"maps"
	"slices"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// coins lists amounts by coin, without those that are nothing.
func coins(nano map[workload.CoinName]int64) []*sluicev1.CoinAmount {
	var out []*sluicev1.CoinAmount
	for _, coin := range slices.Sorted(maps.Keys(nano)) {
		if nano[coin] > 0 {
			out = append(out, &sluicev1.CoinAmount{Coin: string(coin), Nano: nano[coin]})
		}
	}
	return out
}

// unpricedCoins is what was mined in some hours without a price, by the difficulty now.
func unpricedCoins(v *state.View, hours []ledger.Hour) []*sluicev1.CoinAmount {
	nano := map[workload.CoinName]int64{}
	for _, h := range hours {
		for _, l := range h.Lines {
			if l.UnpricedWork != (ledger.Work{}) {
				nano[l.Coin] = workload.AddClamped(nano[l.Coin], market.Mined(v.Policy, l.Coin, v.Quotes, l.UnpricedWork))
			}
		}
	}
	return coins(nano)
}
