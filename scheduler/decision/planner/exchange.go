package planner

import (
	"cmp"
	"slices"
	"sort"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// maxExchanges bounds the work of one round on jobs that are bound to nodes.
const maxExchanges = 4

// exchange gives a job that is bound to the nodes of its checkpoint their
// devices, in place of running jobs there. The decision counts devices of a
// class and knows no nodes, so that left to it a victim elsewhere could fall in
// vain; this names successor, devices and victims together.
type exchange struct {
	job     workload.JobID
	devices []int            // of the inventory, in rank order
	victims []workload.JobID // none of them is stopped without the others
}

// exchanges are those of one round.
type exchanges []exchange

// exchangeBuilder matches bound jobs with their victims.
type exchangeBuilder struct {
	*base
	filter    *startFilter
	excluded  *excluded
	inventory *inventory
	headroom  *headroom
	paces     *paces
	queue     *queue
	dwell     *dwell
	values    *values
	cells     []decide.MiningCell

	gone map[workload.JobID]bool // victims of earlier exchanges
	used map[int]bool            // devices of earlier exchanges

	spare *sparePower // It is nil until needed.

	holders  *holders        // It is nil until needed.
	searched map[kinKey]bool // These kinds with a request have had their search for victims.
}

// build finds exchanges for the strongest bound jobs that find no room
// where their checkpoints lie, and for those that lack memory or CPUs.
func (xb *exchangeBuilder) build() exchanges {
	xb.gone, xb.used = map[workload.JobID]bool{}, map[int]bool{}
	xb.searched = map[kinKey]bool{}
	var out exchanges
	for i := range xb.queue.kins {
		k := &xb.queue.kins[i]
		if k.asked == 0 || k.key.request.IsZero() && !xb.isBound(k) {
			continue
		}
		if len(out) == maxExchanges {
			break
		}
		if xb.terms.noExchanges && k.members[0].id != xb.terms.soleExchange {
			continue
		}
		if x, ok := xb.exchangeFor(k, out); ok {
			for _, id := range x.victims {
				xb.gone[id] = true
			}
			for _, i := range x.devices {
				xb.used[i] = true
			}
			out = append(out, x)
		}
	}
	return out
}

// isBound reports whether a kind's head may use only some nodes. Old agents and full disks bind jobs without showing in their kind.
func (xb *exchangeBuilder) isBound(k *kin) bool {
	_, bound := xb.localTo(k.members[0].entry.job)
	return bound
}

func (xb *exchangeBuilder) exchangeFor(k *kin, earlier exchanges) (exchange, bool) {
	m, j := k.members[0], k.members[0].entry.job
	if xb.relocations.waiting[j.ID] || (xb.outranked(j) && m.level != guaranteed) {
		return exchange{}, false
	}
	request := xb.filter.request(j)
	if !k.key.request.IsZero() && !(xb.needsVictims(m, request) && xb.firstOfItsSize(k)) {
		return exchange{}, false
	}
	request.held, request.preempts = xb.limitedDevices(j.Spec.Tenant), true
	width := narrowest(j.Spec.Gang)
	share := min(j.Spec.Gang.PerNode, width)
	if _, refused := xb.filter.checkJob(request); refused {
		return exchange{}, false
	}
	if !k.key.request.IsZero() {
		return xb.exchangeWithResources(m, request, earlier)
	}
	for ci, c := range xb.inventory.classes {
		if !xb.inventory.trains(&j.Spec, c) || len(c.devices) < width || xb.hasRoom(request, ci) {
			continue // where there is room the decision offers it
		}
		start := xb.filter.candidate(request, ci)
		money := start.money
		if xb.filter.refusing(start) != nil || (xb.values.gain(money, ci) < 0 && m.level != guaranteed) {
			continue
		}
		free, running := xb.onNodes(ci, request.nodes)
		victims, devices, ok := xb.cheapest(free, running, width, share)
		if !ok {
			continue
		}
		gain := workload.Rate(workload.MulDiv(int64(xb.queue.claims[m.id].worth(money, xb.values, ci)), int64(width), 1, workload.Down))
		loss := workload.Rate(0)
		for _, v := range victims {
			loss += v.loss
		}
		choice := victimChoice{devices: devices, victims: victims, gain: gain, loss: loss}
		if m.level != guaranteed && !xb.repays(m, victims, gain-loss) || !xb.takePower(m, choice) {
			continue
		}
		return newExchange(j.ID, devices, victims), true
	}
	return exchange{}, false
}

func newExchange(job workload.JobID, devices []int, victims []victim) exchange {
	var ids []workload.JobID
	for _, v := range victims {
		ids = append(ids, v.id)
	}
	return exchange{job: job, devices: devices, victims: ids}
}

// hasRoom reports whether a bound job finds free devices in the group of a class.
func (xb *exchangeBuilder) hasRoom(request startRequest, ci int) bool {
	gang := request.job.Spec.Gang
	return xb.dwell.room(xb.inventory.groupOf(ci).classes, request.nodes, min(gang.PerNode, narrowest(gang))) >= narrowest(gang)
}

// victim is a running job that could give way, with what stopping it loses per
// hour of the horizon.
type victim struct {
	id    workload.JobID
	frees []int // inventory devices on the nodes in question
	loss  workload.Rate
}

// onNodes lists a class's free devices on some nodes and the jobs there that may
// be preempted, those that lose least for each device they free first.
func (xb *exchangeBuilder) onNodes(ci int, nodes []workload.NodeID) (free []int, running []victim) {
	at := map[workload.JobID]int{}
	for _, n := range nodes {
		for _, dev := range xb.View.Nodes.At(n).Devices {
			i, inside := xb.inventory.place(dev)
			if !inside || xb.inventory.units[i].class != ci || xb.used[i] {
				continue
			}
			use := xb.View.Devices.At(dev).Assigned
			_, ends := xb.excluded.ends[use.Job]
			if use.Kind != workload.Training || ends || xb.gone[use.Job] {
				if !xb.dwell.locked[i] {
					free = append(free, i)
				}
				continue
			}
			v, seen := at[use.Job]
			if !seen {
				j, a, runs := xb.attempt(use.Job)
				if !runs || xb.queue.owed[j.ID] || xb.dwell.protected(xb.entryOf(j.ID), ci) {
					continue
				}
				v = len(running)
				at[use.Job] = v
				running = append(running, victim{id: use.Job, loss: xb.values.lossOf(xb.paces, j, a, ci)})
			}
			running[v].frees = append(running[v].frees, i)
		}
	}
	slices.SortFunc(running, func(x, y victim) int {
		return cmp.Or(cmp.Compare(workload.MulDiv(int64(x.loss), int64(workload.One), int64(len(x.frees)), workload.Up),
			workload.MulDiv(int64(y.loss), int64(workload.One), int64(len(y.frees)), workload.Up)), -cmp.Compare(x.id, y.id))
	})
	return free, running
}

// lossOf is what stopping a running job costs per hour of the horizon: what it
// brings, and its lost work.
func (v *values) lossOf(ps *paces, j *state.Job, a *state.Attempt, ci int) workload.Rate {
	if ps.outranked(j) {
		return 0
	}
	cl := ps.claimOf(j)
	money, _ := ps.training(ci, ps.payerOf(j), ps.flexOf(j.Spec))
	rate := workload.MulDiv(int64(cl.worth(money, v, ci)), int64(len(a.Devices)), 1, workload.Up)
	kill := workload.MulDiv(ps.killMicro(ps.entryOf(j.ID), money, v.ownWork[ci]), 60, ps.horizonMinutes(), workload.Up)
	return workload.Rate(min(rate, 1<<61) + min(kill, 1<<61))
}

// repays reports whether a job may take its victims' place for a net gain. Unpriced work has no money to compare, so
// only rank counts where it takes part.
func (xb *exchangeBuilder) repays(m member, victims []victim, net workload.Rate) bool {
	rank, paid := xb.waitingRank(m.entry, false), false
	for _, v := range victims {
		e := xb.entryOf(v.id)
		if (rank.unpriced || e.claim.unpriced) && !rank.outranks(xb.queue.runningRank(e)) {
			return false
		}
		paid = paid || !e.claim.unpriced
	}
	return net > 0 || !paid
}

// cheapest returns the victims that a gang needs, and the gang's devices. It reports false if the gang needs none, or
// if even all victims make no complete placement.
func (xb *exchangeBuilder) cheapest(free []int, running []victim, width, share int) ([]victim, []int, bool) {
	place := func(victims []victim) []int {
		open := slices.Clone(free)
		for _, v := range victims {
			open = append(open, v.frees...)
		}
		return xb.inventory.pack(open, width, share)
	}
	victims, _ := neededVictims(running, len(running), func(stopped []victim) bool { return place(stopped) != nil })
	return victims, place(victims), len(victims) > 0
}

// neededVictims takes candidates in order until a gang fits, and then tries to spare up to reprieves of them, the last
// first. It reports false if the gang does not fit even after all have stopped.
func neededVictims[V any](candidates []V, reprieves int, fits func(stopped []V) bool) ([]V, bool) {
	if !fits(candidates) {
		return nil, false
	}
	victims := candidates[:sort.Search(len(candidates), func(n int) bool { return fits(candidates[:n]) })]
	for n := len(victims) - 2; n >= 0 && reprieves > 0; n, reprieves = n-1, reprieves-1 {
		if fewer := slices.Concat(victims[:n], victims[n+1:]); fits(fewer) {
			victims = fewer
		}
	}
	return victims, true
}

// pack picks width devices, in shares of nodes where share is not 0, or nil.
func (s *inventory) pack(open []int, width, share int) []int {
	slices.Sort(open)
	return gangFit{inventory: s, width: width, perNode: share}.whole(open)
}

// addExchanged puts an exchange's job on the board as if it ran already, since
// its place is certain.
func (ob *offerBuilder) addExchanged(x *exchange) {
	e := ob.entryOf(x.job)
	o, on := ob.runningOffer(e, x.devices)
	pos := ob.addJob(e, decide.Job{Current: len(ob.offers), On: on, Protected: true})
	ob.addOffer(pos, ob.queue.claims[x.job], o)
}

// of is the exchange that a job starts with, if any.
func (xs exchanges) of(id workload.JobID) *exchange {
	for i := range xs {
		if xs[i].job == id {
			return &xs[i]
		}
	}
	return nil
}

// yields reports whether a running job gives way in an exchange.
func (xs exchanges) yields(id workload.JobID) bool {
	return slices.ContainsFunc(xs, func(x exchange) bool { return slices.Contains(x.victims, id) })
}
