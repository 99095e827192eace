package planner

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/market"
)

// pinJobs pins the running jobs for which mayStop could find no cause. It only saves time: with a full queue, the solver
// would else propose a stop in nearly every round.
func (b *Board) pinJobs() {
	if len(b.queue.asked) == 0 || b.terms.ageless || slices.ContainsFunc(b.Problem.Rows, steers) || !b.jobsFit() {
		return
	}
	var ranks []stopRank
	for _, e := range b.offering.entries {
		if e.active {
			continue
		}
		rank := b.waitingRank(e, b.queue.owed[e.id])
		rank.payback = 0
		if !slices.Contains(ranks, rank) {
			ranks = append(ranks, rank)
		}
	}
	var last stopRank
	known, outranked, prices := false, false, map[int64]int64{}
	for pos, e := range b.offering.entries {
		if !e.active || b.Problem.Jobs[pos].Protected {
			continue
		}
		if own := b.queue.runningRank(e); !known || own != last {
			last, known = own, true
			outranked = slices.ContainsFunc(ranks, func(rank stopRank) bool { return rank.outranks(own) })
		}
		b.Problem.Jobs[pos].Pinned = !outranked && b.outbidsMiners(b.Problem.Jobs[pos].Current, prices)
	}
}

// jobsFit reports whether the running jobs keep all caps and tenants' limits.
func (b *Board) jobsFit() bool {
	for z, watts := range b.jobDraw(b.presentWork().Jobs) {
		if watts > 0 && isLower(b.Problem.Zones[z].CapW, b.headroom.idle[z]+watts) {
			return false
		}
	}
	return !slices.ContainsFunc(b.Problem.Rows, func(row decide.Row) bool {
		return row.Kind == decide.RowTenant && int64(b.devicesOf(b.tenants[row.Tenant])) > row.Limit
	})
}

// outbidsMiners reports whether an offer nets more than rest or any miners could with its devices and its power.
// prices caches priceOfRoom.
func (b *Board) outbidsMiners(f int, prices map[int64]int64) bool {
	o := &b.Problem.Offers[f]
	if o.Unpaid {
		return true
	}
	room, known := prices[o.WattsMeter]
	if !known {
		room = b.priceOfRoom(o.WattsMeter)
		prices[o.WattsMeter] = room
	}
	return b.surplusAfterSurcharge(f) > room
}

// surplusAfterSurcharge returns what an offer nets beyond the other uses of its devices, at the whole price of power.
func (b *Board) surplusAfterSurcharge(f int) int64 {
	return int64(b.values.surplus(b.offering.offers[f].segments())) - b.surchargeOn(f)
}

// surchargeOn returns what quotas, demand charges and the grid's offers add to the cost of an offer's energy, per hour.
func (b *Board) surchargeOn(f int) int64 {
	o := &b.Problem.Offers[f]
	class := &b.inventory.classes[o.Class]
	surcharge := max(b.Problem.Zones[class.key.zone].EnergyMicroPerKWh-b.sites.byName[class.site].micro, 0)
	return int64(market.EnergyRate(o.WattsMeter, surcharge))
}
