package nodeplan

import (
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

// spares returns the pools for an ASIC's further slots.
func spares(v *state.View, d *state.Device, order workload.MineOrder) []workload.SparePool {
	if !v.Has(state.FeatureSparePools) || !mining.TakesSpares(order) {
		return nil
	}
	var list []workload.SparePool
	for _, name := range d.SparePools(v.Policy) {
		pool := v.Policy.Pool(name)
		if wallet := v.Policy.Wallet(pool.Wallet); wallet != nil {
			list = append(list, workload.SparePool{Pool: name, Endpoints: pool.Endpoints, Wallet: wallet.Address, Password: pool.Password})
		}
	}
	return list
}
