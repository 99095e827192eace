package state

import (
	"iter"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/workload"
)

// maxSpares fills the three slots that most ASICs have.
const maxSpares = 2

// SparePools lists the pools that would replace the ordered one, the first choice first. Present failures do not
// change the list, because a change of its slots restarts an ASIC.
func (d Device) SparePools(set *config.Set) []workload.PoolName {
	var spares []workload.PoolName
	for name := range d.rankedSpares(set) {
		if spares = append(spares, name); len(spares) == maxSpares {
			break
		}
	}
	return spares
}

// rankedSpares yields the pools of SparePools, and those for which no slot is left.
func (d Device) rankedSpares(set *config.Set) iter.Seq[workload.PoolName] {
	return func(yield func(workload.PoolName) bool) {
		if d.KeepsPools(set) {
			return
		}
		d.Avoids = []market.Avoid{{Pool: d.Work.Pool}}
		for {
			next, _ := market.PoolOf(set, d.Pools(set), d.Work.Coin)
			if next == "" || !yield(next) {
				return
			}
			d.Avoids = append(d.Avoids, market.Avoid{Pool: next})
		}
	}
}

// SpareAt returns the spare pool that has an address, or "" for the ordered pool and for a stranger.
func (d *Device) SpareAt(set *config.Set, address string) workload.PoolName {
	serves := func(name workload.PoolName) bool {
		pool := set.Pool(name)
		return pool != nil && slices.ContainsFunc(pool.Endpoints, func(e string) bool { return workload.HostPort(e) == workload.HostPort(address) })
	}
	if address == "" || serves(d.Work.Pool) {
		return ""
	}
	for _, name := range d.SparePools(set) {
		if serves(name) {
			return name
		}
	}
	return ""
}

// OtherPools lists the pools to which a mining device could move: its spares, and those of other coins.
func (r Rating) OtherPools() []workload.PoolName {
	pools := r.device.SparePools(r.Policy)
	for _, o := range r.AllChoices() {
		if o.Pool != r.device.Work.Pool && !slices.Contains(pools, o.Pool) {
			pools = append(pools, o.Pool)
		}
	}
	return pools
}
