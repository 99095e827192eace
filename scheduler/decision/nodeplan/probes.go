package nodeplan

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// probes lists the avoided pools and the missing programs of a node's devices. It adds the pools to which they
// could move, so that none restarts for another dead one. A pool on trial is probed at its former address, where
// its devices still work.
func probes(v *state.View, node state.Node, tried []workload.Login) []workload.Probe {
	var list []workload.Probe
	for _, login := range tried {
		if former := v.Proofs[login.Pool].Passed; former.Pool != "" {
			list = append(list, workload.Probe{Pool: login.Pool, Endpoints: former.Endpoints})
		}
	}
	listed := func(pool workload.PoolName, miner string) bool {
		return slices.ContainsFunc(list, func(p workload.Probe) bool { return p.Pool == pool && p.Miner == miner })
	}
	addPool := func(name workload.PoolName) {
		if pool := v.Policy.Pool(name); pool != nil && !listed(name, "") {
			list = append(list, workload.Probe{Pool: name, Endpoints: pool.Endpoints})
		}
	}
	for _, id := range node.Devices {
		d := v.Devices.At(id)
		for _, a := range d.Avoids {
			if a.Phase == market.Recovered {
				continue
			}
			addPool(a.Pool)
			if a.Phase == market.Staying {
				for _, name := range v.Rate(v.Policy, &d).OtherPools() {
					addPool(name)
				}
			}
			if a.Cause == market.MinerMissing && v.Policy.Miner(a.Miner) != nil && !listed("", a.Miner) {
				list = append(list, workload.Probe{Miner: a.Miner, Program: v.Policy.MinerOrder(a.Miner).Command[0]})
			}
		}
	}
	return list
}
