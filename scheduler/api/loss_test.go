package api

import (
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/metering"
	"github.com/sluice-project/sluice/workload"
)

// 40 TH/s less a fee of 2 %, at 0.12 USD a day for each, are 0.196 USD an hour.
func TestALossIsTheRevenueThatIsMissed(t *testing.T) {
	price, _, err := workload.ParseHashprice("0.12", "USD/TH/day")
	if err != nil {
		t.Fatal(err)
	}
	option := market.Option{Coin: "BTC", Mode: config.Mode{Hashrate: 100e15}, Hashrate: 100e15, Hash: 98e15}
	for _, c := range []struct {
		use         workload.UseKind
		priced      bool
		loss, usual int64
	}{{workload.Mining, true, 196_000, 120e15}, {workload.Mining, false, 0, 120e15}, {workload.Draining, true, 0, 0}} {
		v := state.New().View()
		v.Book = &ledger.Book{Yields: map[workload.CoinName]ledger.Yield{"BTC": {Now: price, Known: c.priced}}}
		var g sluicev1.Gpu
		(&fleet{Snapshot: &metering.Snapshot{View: v}}).addLoss(&g, state.Device{Use: workload.Use{Kind: c.use}}, option, workload.Shortfall{Usual: 120e15, Missing: 40e15, Since: 5})
		if g.GetLossPerHour() != c.loss || g.GetUsualHashrate() != c.usual {
			t.Errorf("%+v: %v", c, &g)
		}
	}
}
