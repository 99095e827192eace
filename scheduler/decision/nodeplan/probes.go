package nodeplan

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// probes lists the avoided pools and the missing programs of a node's devices.
func probes(v *state.View, node state.Node) []workload.Probe {
	var list []workload.Probe
	for _, id := range node.Devices {
		for _, a := range v.Devices.At(id).Avoids {
			if slices.ContainsFunc(list, func(p workload.Probe) bool { return p.Pool == a.Pool && p.Miner == a.Miner }) {
				continue
			}
			if pool := v.Policy.Pool(a.Pool); pool != nil {
				list = append(list, workload.Probe{Pool: a.Pool, Endpoints: pool.Endpoints})
			}
			if a.Cause == market.MinerMissing && v.Policy.Miner(a.Miner) != nil {
				list = append(list, workload.Probe{Miner: a.Miner, Program: v.Policy.MinerOrder(a.Miner).Command[0]})
			}
		}
	}
	return list
}
