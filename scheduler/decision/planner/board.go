// Package planner stands between names and numbers: it turns a View of the
// cluster into a decide.Problem, and what decide answers into a state.Plan, a
// forecast of a policy change, or an explanation. It is pure: the same view,
// instant and warm state give the same plan. It is a package of its own so that
// decide stays free of names, and because the leader's loop, the preview of a
// policy and the explanations all need it.
package planner

import (
	"maps"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// Board is one round's question with the names behind its numbers. It does not change
// once compose returns it, so the leader and the API may read it at the same time.
type Board struct {
	*base

	Problem   decide.Problem
	Inventory decide.Inventory

	// The findings of the steps, in their order. A step writes its own alone, while it is built.
	sites        *sites
	zones        *zones
	survey       *survey
	excluded     *excluded
	budgets      *budgets
	inventory    *inventory
	reservations *reservations
	headroom     *headroom
	paces        *paces
	queue        *queue
	dwell        *dwell
	resources    *resources
	mining       *mining
	values       *values
	later        *later
	calls        *calls
	gangHolds    *gangHolds
	filter       *startFilter
	exchanges    exchanges
	offering     *offering
	energy       *energy
	rows         []rowName             // as Problem.Rows
	tenants      []workload.TenantName // as Problem numbers them

	beforeOffers decide.Problem // It has the zones, the classes and the mining as the steps before the offers left them.
}

// Compose builds the question. policy is usually the view's own; a preview
// passes another.
func Compose(v *state.View, policy *config.Set, now, wall workload.Instant) *Board {
	return compose(v, policy, now, wall, terms{})
}

// ComposeLongRun builds the question of a policy's final state, which dwell and the limit on moves only delay.
func ComposeLongRun(v *state.View, policy *config.Set, now, wall workload.Instant) *Board {
	return compose(v, policy, now, wall, terms{later: true})
}

// ComposeSteady is ComposeLongRun without the one-time costs of a change.
func ComposeSteady(v *state.View, policy *config.Set, now, wall workload.Instant) *Board {
	return compose(v, policy, now, wall, terms{later: true, sunk: true})
}

// compose builds the question on such terms, from nothing.
func compose(v *state.View, written *config.Set, now, wall workload.Instant, t terms) *Board {
	return composeAfter(&Board{}, v.WithOwnersAt(written, now), written, now, wall, t)
}

// composeAfter builds the same question as compose, and takes from an earlier board what has not changed. Each step
// gets the earlier ones that it reads and returns its numbers; composeAfter alone puts them into the Problem.
func composeAfter(last *Board, v *state.View, written *config.Set, now, wall workload.Instant, t terms) *Board {
	// 1. What each site and each tenant may do now, and what the decision must leave alone.
	b, waiting := beginBoard(last, v, written, now, wall, t)
	in, p := b.base, &b.Problem
	b.budgets = &budgets{base: in, byTenant: Budgets(v, in.Policy, now, wall)}

	// 2. The devices that are decided on, and the power that is left for them.
	b.excluded.evict(t.evicted)
	b.inventory = newInventory(b.excluded, last)
	b.headroom = newHeadroom(b.zones, b.inventory)
	if b.reservations = newReservations(in, b.excluded, b.headroom); b.reservations.evicted != nil && t.evicted == nil {
		t = in.terms
		t.evicted = b.reservations.evicted
		return b.recompose(t)
	}
	b.paces = newPaces(in, b.sites, b.headroom)
	p.Zones = b.headroom.problemZones(b.sites)
	if t.rule.Operator {
		b.headroom, p.Zones = b.limitMiners()
	}

	// 3. The queue, and the dwells that give way to it.
	b.queue = newQueue(in, waiting, b.excluded, b.inventory)
	b.dwell = newDwell(in, b.sites, b.excluded, b.headroom, b.queue)
	p.Classes, b.Inventory.Devices = b.dwell.problemClasses(), b.dwell.placeDevices(last)
	b.resources = newResources(b.dwell)

	// 4. What each class could mine, which a job has to beat.
	b.mining, p.Mining = newMining(in, b.sites, b.inventory, b.dwell)
	b.values = newValues(b.inventory, b.paces, b.mining, p.Mining, in.topBid(b.queue.topBid))

	// 5. Jobs and where they could run.
	b.later = newLater(in, b.inventory, b.paces, b.queue, b.values)
	b.calls = newCalls(in, b.inventory)
	if evicted := b.callEvictions(); len(evicted) > 0 {
		t = in.terms
		maps.Copy(evicted, t.evicted)
		t.evicted = evicted
		return b.recompose(t)
	}
	unheld := startFilter{base: in, budgets: b.budgets, inventory: b.inventory, headroom: b.headroom, paces: b.paces, dwell: b.dwell,
		queue: b.queue, later: b.later, calls: b.calls, reservations: b.reservations, gangHolds: &gangHolds{},
		resources: b.resources, saving: newSaving(b.excluded, b.inventory, b.queue)}
	reserve := gangHoldBuilder{base: in, filter: &unheld, excluded: b.excluded, inventory: b.inventory, headroom: b.headroom, paces: b.paces,
		queue: b.queue, values: b.values}
	if next := b.withTurns(&reserve); next != nil { // Turns change the queue and all that follows it.
		return next
	}
	b.gangHolds = reserve.build()
	b.filter = unheld.withHolds(b.gangHolds)
	b.exchanges = b.findExchanges()
	b.beforeOffers = *p
	b.addOffers()
	return b
}

func (b *Board) findExchanges() exchanges {
	match := exchangeBuilder{base: b.base, filter: b.filter, excluded: b.excluded, inventory: b.inventory, headroom: b.headroom, paces: b.paces,
		queue: b.queue, dwell: b.dwell, values: b.values, cells: b.Problem.Mining}
	return match.build()
}

// addOffers takes the steps from the offers on.
func (b *Board) addOffers() {
	in, p := b.base, &b.Problem
	*p = b.beforeOffers
	p.Mining = slices.Clone(p.Mining)
	offers := offerBuilder{base: in, filter: b.filter, excluded: b.excluded, inventory: b.inventory, paces: b.paces, queue: b.queue,
		dwell: b.dwell, values: b.values, reservations: b.reservations, gangHolds: b.gangHolds, exchanges: b.exchanges, headroom: b.headroom}
	var jobs jobNumbers
	b.offering, jobs = offers.build()
	p.Jobs, p.Offers, p.Segments, b.Inventory.Local = jobs.jobs, jobs.offers, jobs.segments, jobs.local
	b.Inventory.Resources = b.resources.forPlacement(b.queue, b.offering, b.exchanges)

	// 6. What a kWh costs beyond its tariff, and the rules that couple all of it.
	prices := energyBuilder{headroom: b.headroom, values: b.values, offering: b.offering, problem: p,
		energy: &energy{base: in, sites: b.sites, zones: b.zones, excluded: b.excluded, inventory: b.inventory}}
	b.energy, p.Zones = prices.build()
	p.Mining = prices.withHorizons(p.Mining)
	b.liftHosted()
	b.lockHosted()
	b.excuseJobs()
	b.excuseOwnWork()
	b.liftOverPower()
	rows := rowBuilder{base: in, zones: b.zones, excluded: b.excluded, inventory: b.inventory, values: b.values, offering: b.offering,
		mining: b.mining, energy: b.energy, problem: p, addOtherRevenue: b.addOtherRevenue}
	rules := rows.build(b.mining.coins, jobs.tenants)
	p.Rows, p.Coins, p.Tenants = rules.rows, len(rules.coins), len(rules.tenants)
	b.tenants = rules.tenants

	// 7. Figures that a decision can count.
	p.Policy = in.problemPolicy()
	if b.mining.measuring() || b.hostedRest() {
		p.Policy.HoldGapPPM = 0
	}
	clamp(p)
	b.rows, p.Rows = countableRows(rules.names, p)
	b.raisePaces()
	b.pinJobs()
}

// after returns the board with the offers that an earlier solve's starts leave.
func (b *Board) after(earlier *earlierPlacement) *Board {
	next := *b
	next.resources = b.resources.withStarts(earlier, b.queue)
	next.filter = new(*b.filter)
	next.filter.resources = next.resources
	if earlier.strict {
		next.exchanges = next.findExchanges()
	}
	next.addOffers()
	return &next
}

// beginBoard takes the steps up to the excluded devices, which a frozen fleet needs too.
func beginBoard(last *Board, v *state.View, written *config.Set, now, wall workload.Instant, t terms) (*Board, lineup) {
	in, waiting := newBase(v, written, now, wall, t, last.base)
	b := &Board{base: in, sites: newSites(in)}
	if !b.sites.sameRules(last.sites) {
		last = &Board{}
	}
	stale := in.staleDevices(last)
	b.zones = newZones(in, b.sites, last.zones)
	b.survey = newSurvey(b.zones, stale, last.survey)
	b.excluded = newExcluded(b.zones, b.survey, stale)
	return b, waiting
}

// recompose builds the same question on other terms.
func (b *Board) recompose(t terms) *Board {
	return composeAfter(b, b.View, b.written, b.Now, b.Wall, t)
}

// problemPolicy is the operator's part of the question.
func (b *base) problemPolicy() decide.Policy {
	p := decide.Policy{HorizonMinutes: b.horizonMinutes(), HoldGapPPM: holdGapPPM, MaxMoves: int64(min(b.Cluster.MaxMoves, decide.MaxCount))}
	if b.terms.later {
		p.MaxMoves = 0
	}
	if b.terms.sunk || b.terms.rule.Myopic || b.terms.yielding != nil || b.terms.ageless || b.liftsReplicas() || b.terms.targetsFirst ||
		b.terms.ahead != nil {
		p.HoldGapPPM = 0
	}
	return p
}

// holdGapPPM is the limit of the hold test: a standing plan within 0.5 % of the
// proven best is kept.
const holdGapPPM = 5_000
