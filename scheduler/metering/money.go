package metering

import (
	"github.com/sluice-project/sluice/scheduler/ledger"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/scheduler/part"
	"github.com/sluice-project/sluice/workload"
)

// Money is a device's present draw, revenue and energy cost by the ledger.
type Money struct {
	Watts           int64
	Revenue, Energy workload.Rate
	Unpriced        int64 // It counts the watts that Energy has no price for.
	UnpricedMining  bool  // It is set if Revenue has no price for the coin.
}

func moneyOf(b *ledger.Book, iv *ledger.Interval) Money {
	d := Money{Watts: iv.Watts, Revenue: iv.Rate, Energy: market.EnergyRate(iv.Watts, b.Energy[iv.Site].Now.For(iv.Use.Kind))}
	if !b.Energy[iv.Site].Now.Known {
		d.Unpriced = iv.Watts
	}
	if iv.Hash > 0 {
		d.Revenue += b.Yields[iv.Coin].Now.Gross(iv.Hash)
		d.UnpricedMining = !b.Yields[iv.Coin].Known
	}
	return d
}

// FleetMoney returns the present Money of every device.
func FleetMoney(accounts part.Accounts) map[workload.DeviceID]Money {
	var out map[workload.DeviceID]Money
	accounts.Book(func(b *ledger.Book) {
		out = make(map[workload.DeviceID]Money, b.Open.Len())
		for id, iv := range b.Open.All() {
			out[id] = moneyOf(b, iv)
		}
	})
	return out
}

// DevicesMoney returns the present Money of some devices.
func DevicesMoney(accounts part.Accounts, ids []workload.DeviceID) map[workload.DeviceID]Money {
	out := make(map[workload.DeviceID]Money, len(ids))
	if len(ids) == 0 {
		return out
	}
	accounts.Book(func(b *ledger.Book) {
		for _, id := range ids {
			if iv := b.Open.Of(id); iv != nil {
				out[id] = moneyOf(b, iv)
			}
		}
	})
	return out
}
