package planner

import (
	"maps"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/workload"
)

// The solver compares sums, in which a wide unpriced job beats a narrow one that comes first, or a small bid. Filling
// the GPUs earns nothing here, so the order of the queue decides, as it does in Slurm.

// keepQueueOrder decides again if a job waits for devices or power that the round gives to an unpriced job behind it,
// or leaves to a running one that it may preempt.
func (r *Round) keepQueueOrder(solver solver) *Round {
	b := r.Board
	if len(b.queue.asked) == 0 || b.terms.rule.JobsAtAnyPrice || b.terms.movable || !b.hasOwnWork() {
		return r
	}
	victims := r.preemptibleOwnWork()
	isOwnWork := func(pos int) bool { return b.offering.entries[pos].claim.unpriced }
	if len(victims) == 0 && !slices.ContainsFunc(r.startingJobs(), isOwnWork) {
		return r
	}
	ahead := r.startsInOrder(victims)
	if r.countStarts(slices.Collect(maps.Keys(ahead))) == len(ahead) {
		return r
	}
	t := solver.first.terms.keeping(slices.DeleteFunc(slices.Clone(b.active), func(id workload.JobID) bool {
		_, open := victims[id]
		return open || r.Stops(id)
	}))
	t.ahead = ahead
	result := solver.restart(r, t)
	for _, m := range b.queue.byStrength { // The first job in which the two rounds differ decides.
		if r.Places(m.id) != result.Places(m.id) {
			return r.choose(result, forMoney, result.Places(m.id))
		}
	}
	return r
}

// preemptibleOwnWork returns the ranks of the unpriced jobs that the round keeps, and that an ordinary job could stop.
func (r *Round) preemptibleOwnWork() map[workload.JobID]stopRank {
	b, ranks := r.Board, map[workload.JobID]stopRank{}
	highestBid := stopRank{value: maxBidMicro}
	for pos, e := range b.offering.entries {
		if !e.active || !e.claim.unpriced || len(r.Jobs[pos]) == 0 || !b.queue.preemptible(e) {
			continue
		}
		if rank := b.queue.runningRank(e); highestBid.outranks(rank) {
			ranks[e.id] = rank
		}
	}
	return ranks
}

// startsInOrder returns the jobs that start if each takes its room in the order of the queue. The solver's choice among
// bids, replicas and guarantees stands.
func (r *Round) startsInOrder(victims map[workload.JobID]stopRank) map[workload.JobID]bool {
	b, starts := r.Board, map[workload.JobID]bool{}
	room, afterStops := b.newJobRoom(), b.newJobRoom()
	room.addHosted()
	afterStops.addHosted()
	var ranks []stopRank
	for pos, e := range b.offering.entries {
		if len(r.Jobs[pos]) == 0 || (!e.active && e.claim.unpriced && !e.replica && !b.queue.owed[e.id]) {
			continue
		}
		f := r.Result.Plan.Jobs[pos]
		room.add(f)
		if rank, open := victims[e.id]; !open {
			afterStops.add(f)
		} else if !slices.Contains(ranks, rank) {
			ranks = append(ranks, rank)
		}
		if !e.active {
			starts[e.id] = true
		}
	}
	beatsMining := b.miningTest()
	for _, m := range b.queue.byStrength {
		pos, offered := b.offering.jobAt[m.id]
		if !offered || starts[m.id] {
			continue
		}
		offers := slices.DeleteFunc(b.narrowestOffers(pos), func(f int) bool { return !afterStops.fits(f) || !beatsMining(f) })
		if len(r.Jobs[pos]) > 0 {
			offers = slices.Insert(offers, 0, r.Result.Plan.Jobs[pos])
		}
		at := slices.IndexFunc(offers, room.fits)
		if at < 0 && slices.ContainsFunc(ranks, b.waitingRank(m.entry, false).outranks) {
			at = slices.IndexFunc(offers, afterStops.fits)
		}
		if at >= 0 {
			starts[m.id] = true
			room.add(offers[at])
			afterStops.add(offers[at])
		}
	}
	return starts
}

// miningTest returns a function that reports whether an offer beats mining. Where a cap can bind, a bid must also beat
// the miners that want its power, or a price would stop the job again.
func (b *Board) miningTest() func(f int) bool {
	draw := make([]int64, len(b.Problem.Zones))
	for ci, watts := range b.inventory.maxWatts(&b.Problem) {
		b.addToZones(draw, ci, watts*b.Problem.Classes[ci].Devices)
	}
	prices := map[int64]int64{}
	return func(f int) bool {
		o := &b.Problem.Offers[f]
		for z := b.Problem.Classes[o.Class].Zone; z != decide.None; z = b.zones.parent[z] {
			if isLower(b.Problem.Zones[z].CapW, draw[z]) {
				return b.outbidsMiners(f, prices)
			}
		}
		return o.Unpaid || b.surplusAfterSurcharge(f) > 0
	}
}

// liftAhead adds to each device of the jobs that go ahead more than any one other unpriced job counts for.
func (ob *offerBuilder) liftAhead() {
	if ob.terms.ahead == nil {
		return
	}
	p, lift := &ob.numbers, int64(0)
	for _, o := range p.offers {
		if job := p.jobs[o.Job]; o.Unpaid && !job.Protected {
			kill := workload.MulDiv(job.KillMicro, 60, ob.horizonMinutes(), workload.Up)
			lift = max(lift, min(2*(o.NetMicroPerHour+kill), maxBidMicro))
		}
	}
	for f := range p.offers {
		e := ob.entries[p.offers[f].Job]
		if ob.terms.ahead[e.id] && ob.values.surplus(ob.offers[f].segments()) > 0 {
			p.offers[f].NetMicroPerHour += lift * int64(narrowest(e.job.Spec.Gang))
		}
	}
}
