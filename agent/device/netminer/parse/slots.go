package parse

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// Slots returns the pools in the miner's settings, the first choice first. It leaves out the entries for a firmware's
// fee, which no setting changes.
func (r *Report) Slots() workload.PoolSlots {
	pools := slices.Clone(r.Pools)
	slices.SortStableFunc(pools, func(a, b Pool) int { return cmp.Compare(a.Priority, b.Priority) })
	var slots []workload.PoolSlot
	for _, p := range pools {
		hidesUser := strings.Trim(p.User, "*") == ""
		if p.URL != "" && !hidesUser && !p.isFee() {
			slots = append(slots, workload.PoolSlot{Pool: p.URL, User: p.User})
		}
	}
	return workload.JoinSlots(slots)
}

// LacksPools reports whether a miner is awake, does not hash, and has answered in full without a pool. One that starts may look
// like that for a while.
func (r *Report) LacksPools() bool {
	listsPool := slices.ContainsFunc(r.Pools, func(p Pool) bool { return p.URL != "" && !p.isFee() })
	hashes := r.State == StateMining || (r.Hashrate != nil && r.Hashrate.Milli > 0) // One that has never hashed may report no rate.
	return !listsPool && !hashes && !r.Missed && !r.Partial && r.State != StateAsleep
}

// isFee reports whether an entry stands for a firmware's fee. Vnish and its relatives write DevFee as its address.
func (p Pool) isFee() bool {
	return strings.HasPrefix(Endpoint(p.URL), "devfee") || strings.EqualFold(p.User, "devfee")
}
