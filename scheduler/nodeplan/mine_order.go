package nodeplan

import (
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

func mineOrder(set *config.Set, d state.Device) *workload.MineOrder {
	o, ok := market.FindOption(set, d.Pools(set), d.Model, market.DeviceClassOf(d.Device), d.Assigned.Option)
	if !ok {
		return nil
	}
	pool, coin := set.Pool(o.Pool), set.Coin(o.Coin)
	wallet := set.Wallet(pool.Wallet)
	if wallet == nil {
		return nil
	}
	order := new(set.MinerOrder(o.Miner))
	order.Coin, order.Algorithm, order.Pool, order.Endpoints, order.Wallet = o.Coin, coin.Algorithm, o.Pool, pool.Endpoints, wallet.Address
	order.PowerCap, order.Hashrate, order.Watts = o.Mode.PowerCap, o.Mode.Hashrate, o.Mode.Power
	order.Clocks = workload.Clocks(o.Mode.Clocks)
	if len(wallet.Miners) > 0 {
		return order // the node compares the command with what was signed
	}
	if command, err := mining.Resolved(*order); err == nil { // else the node says what is wrong with it
		order.Command = command
	}
	return order
}
