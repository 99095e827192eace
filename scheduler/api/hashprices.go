package api

import (
	"slices"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/explain"
	"github.com/sluice-project/sluice/workload"
)

// hashprices lists what the work of each coin earns.
func hashprices(v *state.View, now workload.Instant) []*sluicev1.CoinHashprice {
	var out []*sluicev1.CoinHashprice
	for _, h := range market.Hashprices(v.Effective(), v.Quotes, now) {
		m := &sluicev1.CoinHashprice{Coin: string(h.Coin), Algorithm: h.Algorithm, Unit: h.Unit, HeldUntilMs: int64(h.HeldUntil)}
		if h.PerDay != nil {
			m.Decimal, m.AgeMs = workload.Digits(h.PerDay, 6), int64(max(now-h.At, 0))
		}
		for _, coin := range h.Merged {
			m.Merged = append(m.Merged, string(coin))
		}
		out = append(out, m)
	}
	return out
}

// hashpricesFor lists those of the coins that a device can mine.
func hashpricesFor(v *state.View, x explain.DeviceExplanation, now workload.Instant) []*sluicev1.CoinHashprice {
	mined := map[string]bool{}
	for _, alt := range x.Alternatives {
		mined[string(alt.Use.Option.Coin())] = true
	}
	return slices.DeleteFunc(hashprices(v, now), func(h *sluicev1.CoinHashprice) bool { return !mined[h.GetCoin()] })
}
