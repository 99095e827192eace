package nodeplan

import (
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

// mineOrder tells a node how to mine an option. It returns nil if the pool has no wallet.
func mineOrder(set *config.Set, o market.Option, hold state.Hold) *workload.MineOrder {
	pool, coin := set.Pool(o.Pool), set.Coin(o.Coin)
	wallet := set.Wallet(pool.Wallet)
	if wallet == nil {
		return nil
	}
	order := new(set.CoinOrder(o.Miner, o.Coin))
	order.Coin, order.Algorithm, order.Pool, order.Endpoints, order.Wallet = o.Coin, coin.Algorithm, o.Pool, pool.Endpoints, wallet.Address
	order.Password = pool.Password
	if hold.Former != nil {
		*order = order.At(*hold.Former)
	}
	order.Hashrate, order.Watts = o.Mode.Hashrate, o.Mode.Power
	tuning := tuningOf(o.Mode)
	order.PowerCap = tuning.PowerCap
	order.Clocks = tuning.Clocks
	order.Fan = tuning.Fan
	if len(wallet.Miners) > 0 {
		return order // The node compares the command with what was signed.
	}
	if command, err := mining.Resolved(*order); err == nil { // Otherwise the node reports the error.
		order.Command = command
	}
	return order
}
