package planner

import (
	"cmp"
	"iter"
	"maps"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// A customer's machine works unless a limit, a person or its contract stops it. Its one open cell has the money that it
// will bill. The solver sees a value above every price of power and above the host's own miners.

// ownersCoins stands for the coins of all hosted machines, so that no coin's share or target counts them.
const ownersCoins workload.CoinName = ""

// switchLead is how much more another of the owner's coins must bring before the machine changes.
const switchLead workload.PPM = 50_000

func (s *sites) contractStops(name workload.SiteName, h *state.Hosting) bool {
	site := s.byName[name]
	return site.known && h.StopsAt(site.priceOf(workload.Mining))
}

func whyContractStops(h *state.Hosting) workload.Reason {
	return workload.Why(workload.CodeUnprofit, workload.FigContractStopsAbove.Of(h.StopAbove))
}

// hostedOption returns what a hosted class mines: the owner's best coin, in the profile's first mode.
func (s *sites) hostedOption(c *class, current map[workload.OptionID]int64) (best market.Option, found bool) {
	if s.contractStops(c.site, c.hosting) {
		return best, false
	}
	var bestGross workload.Rate
	for _, o := range c.options {
		if !o.IsFirstMode() || s.banOn(c.site, o.Coin) != "" {
			continue
		}
		if o.Trial && c.kind == workload.GPU && o.ID != c.key.fails {
			return o, true
		}
		money, _, _ := s.miningMoney(c, o)
		gross := money.Gross
		if current[o.ID] > 0 {
			gross += workload.Rate(switchLead.Of(int64(gross), workload.Down)) + 1
		}
		if !found || gross > bestGross {
			best, bestGross, found = o, gross, true
		}
	}
	return best, found
}

func (mb *miningBuilder) addHosted(ci int, current map[workload.OptionID]int64) {
	c, first := &mb.inventory.classes[ci], len(mb.cells)
	var open []market.Option
	if o, found := mb.sites.hostedOption(c, current); found {
		price := mb.sites.byName[c.site].priceOf(workload.Mining)
		money := c.miningMoney(o, workload.Hashprice{}, 0, price)
		money.Gross = c.hosting.Energy.Hourly(money.Watts, price)
		mb.addCell(cell{class: ci, option: o, money: money}, current[o.ID], 0)
		open = append(open, o)
	}
	mb.addStray(ci, open, current)
	for k := first; k < len(mb.cells); k++ {
		mb.numbers[k].Coin = enlist(&mb.coins, ownersCoins)
	}
}

// hostedCells yields the open cells of hosted machines, with their classes.
func (m *mining) hostedCells() iter.Seq2[int, *class] {
	return func(yield func(int, *class) bool) {
		for k := range m.cells {
			c := &m.inventory.classes[m.cells[k].class]
			if c.hosting != nil && !m.cells[k].banned && !yield(k, c) {
				return
			}
		}
	}
}

// liftHosted gives the hosted cells their value in the solver. Each kWh nets two to three times what the host's best
// miner does, by the owner's rank.
func (b *Board) liftHosted() {
	ranks := b.rankOwners()
	if len(ranks) == 0 {
		return
	}
	best, owners := b.bestOwnMiners(), int64(len(ranks))
	for k, c := range b.mining.hostedCells() {
		m := &b.Problem.Mining[k]
		watts := max(m.WattsMeter-c.idle.Watts, 1)
		lead := max(workload.MulDiv(watts, best[c.site], 1000, workload.Up), int64(minTrialLead))
		step := lead / owners
		net := 2*lead + step*ranks[ownerAt{c.key.owner, c.site}]
		if b.mining.cells[k].option.ID == c.key.fails { // A machine that delivers nothing makes room first.
			net = step / 2
		}
		energy := market.EnergyRate(watts, b.Problem.Zones[c.key.zone].EnergyMicroPerKWh)
		m.GrossMicroPerHour, m.HaircutPPM = max(int64(energy), 0)+net, 0
		m.EnterMicro, m.HorizonMinutes = step/4, 60 // A start costs less than one rank.
	}
}

// bestOwnMiners returns the highest gross for a kWh among each site's own miners, and at least the price of that kWh.
func (b *Board) bestOwnMiners() map[workload.SiteName]int64 {
	best := map[workload.SiteName]int64{}
	for _, m := range b.Problem.Mining {
		c := &b.inventory.classes[m.Class]
		best[c.site] = max(best[c.site], b.sites.byName[c.site].micro)
		if watts := m.WattsMeter - c.idle.Watts; c.hosting == nil && !m.Banned && watts > 0 {
			best[c.site] = max(best[c.site], min(workload.MulDiv(m.GrossMicroPerHour, 1000, watts, workload.Up), maxEnergyMicro))
		}
	}
	return best
}

type ownerAt struct {
	owner workload.TenantName
	site  workload.SiteName
}

// ownerTurn holds what orders the customers of a site in a curtailment.
type ownerTurn struct {
	ownerAt
	price int64 // micro-units a kWh
	// resting counts the machines that a curtailment has stopped today. rested sums state.Device.Rested.
	machines, resting, rested int64
}

// rankOwners numbers the customers in the order in which they give way. The lowest price goes first. Among equal prices,
// those that have given way today stay first, and then comes the one that has rested least.
func (b *Board) rankOwners() map[ownerAt]int64 {
	if b.headroom.hosted == nil {
		return nil
	}
	midnight, _ := config.PeriodOf("day", b.View.At, b.Policy.Zone())
	turns := map[ownerAt]ownerTurn{}
	for _, c := range b.mining.hostedCells() {
		at := ownerAt{c.key.owner, c.site}
		t := turns[at]
		t.ownerAt, t.price = at, c.hosting.Energy.PerKWh(b.sites.byName[c.site].priceOf(workload.Mining))
		for _, i := range c.devices {
			d := b.inventory.states[i]
			t.machines++
			t.rested += d.Rested
			if d.Curtailed() && d.AssignedAt >= midnight {
				t.resting++
			}
		}
		turns[at] = t
	}
	order := slices.SortedFunc(maps.Values(turns), func(x, y ownerTurn) int {
		return cmp.Or(cmp.Compare(x.price, y.price), cmp.Compare(y.resting*x.machines, x.resting*y.machines),
			cmp.Compare(x.rested/x.machines, y.rested/y.machines), cmp.Compare(x.owner, y.owner), cmp.Compare(x.site, y.site))
	})
	ranks := map[ownerAt]int64{}
	for rank, t := range order {
		ranks[t.ownerAt] = int64(rank)
	}
	return ranks
}

// hostedRest reports whether a hosted machine rests that could work. The present plan is not held then.
func (b *Board) hostedRest() bool {
	for k, c := range b.mining.hostedCells() {
		if b.Problem.Mining[k].Current < int64(len(c.devices)) {
			return true
		}
	}
	return false
}

// hostedResting counts the hosted machines that could work, and rest in the round.
func (r *Round) hostedResting() (n int) {
	for k, c := range r.Board.mining.hostedCells() {
		n += len(c.devices) - int(r.Result.Plan.Cells[k].Keep+r.Result.Plan.Cells[k].Enter)
	}
	return n
}

// lift returns what the solver counts for one device of a cell beyond its income or its bill.
func (m *mining) lift(p *decide.Problem, k int) int64 {
	return p.Mining[k].GrossMicroPerHour - int64(m.cells[k].money.Gross)
}

func (r *Round) hostedUplift() (sum int64) {
	for k := range r.Board.mining.hostedCells() {
		sum += (r.Result.Plan.Cells[k].Keep + r.Result.Plan.Cells[k].Enter) * r.Board.mining.lift(&r.Board.Problem, k)
	}
	return sum
}

// countHostingAsCash adds the bills of the hosted machines to a floor of cash.
func (rb *rowBuilder) countHostingAsCash(row *decide.Row) {
	if coin := slices.Index(rb.coins, ownersCoins); coin >= 0 {
		row.Coins = append(row.Coins, coin)
		slices.Sort(row.Coins)
	}
	for k := range rb.mining.hostedCells() {
		row.Limit += rb.problem.Mining[k].Current * rb.mining.lift(rb.problem, k)
	}
	row.Limit = max(0, min(row.Limit, maxMiningMicro))
}

// withoutHosted narrows a row's classes to the host's own, if there are any.
func (s *inventory) withoutHosted(classes []int) []int {
	all := s.listed(classes)
	own := slices.DeleteFunc(slices.Clone(all), func(ci int) bool { return s.classes[ci].hosting != nil })
	if len(own) == 0 || len(own) == len(all) {
		return classes
	}
	return own
}

// whyHosted gives the reason of a hosted machine, without the host's money. It leaves bans and failing pools to whyParked.
func (r *Round) whyHosted(k reasonKey, other decide.Use) (workload.Reason, bool) {
	b := r.Board
	c := &b.inventory.classes[k.class]
	switch {
	case c.hosting == nil:
		return workload.Reason{}, false
	case k.use.Kind == decide.UseMining:
		return workload.Why(workload.CodeHosted, workload.FigTenant.Of(string(c.key.owner))), true
	case other.Kind != decide.UseMining && len(c.options) == 0 && k.avoids == nil && !c.key.noMine:
		return workload.Why(workload.CodeNoProfile, workload.FigMissing.Of("a coin, a miner and its owner's pool for "+string(c.key.model))), true
	case other.Kind != decide.UseMining:
		return whyContractStops(c.hosting), c.banned == "" && len(c.options) > 0 && b.sites.contractStops(c.site, c.hosting)
	}
	why := r.whyLimited(k.class, other.Index, true)
	quota, limited := b.energy.quotas[c.site]
	draw := r.draw[b.zones.at[zoneKey{site: c.site}]] + b.energy.fixedWatts(c.site)
	switch {
	case why.Code == workload.CodeCap:
	case k.capped: // See parkedByPrice.
		why = workload.Why(workload.CodeCap)
		if k.cap != "" {
			why = workload.Why(workload.CodeCap, workload.FigLoweredBy.Of(k.cap))
		}
	case k.dwell:
		why = workload.Why(workload.CodeDwell, workload.FigDwell.Of(b.Cluster.MinDwell))
	case limited && draw+b.headroomStep(k.class) > quota.LimitW:
		why = workload.Why(workload.CodeEnergyQuota, workload.FigKWhLeft.Of(quota.LeftWh/1000), workload.FigUntil.Of(quota.Until))
	}
	return why, true
}

// endsForHosting reports whether a miner has no dwell. No price moves a hosted one, and in a curtailment the host's own must
// give way first.
func (dw *dwell) endsForHosting(d *state.Device) bool {
	if d.Assigned.Kind != workload.Mining {
		return false
	}
	return d.Hosting != nil || (dw.hosts[d.Site] && dw.sites.curtailedBy(d) != "")
}

// siteCap identifies what has parked a device for power. curtailment is empty for a cap of the Site itself.
type siteCap struct {
	site        workload.SiteName
	curtailment string
}

// parkedUnder returns the cap over a device, and reports whether the device rests for a cap or in a curtailment.
func (s *sites) parkedUnder(d *state.Device) (siteCap, bool) {
	if d.Assigned.Kind != workload.Parked {
		return siteCap{}, false
	}
	curtailment := s.curtailedBy(d)
	return siteCap{d.Site, curtailment}, curtailment != "" || d.Reason.Code == workload.CodeCap
}

func (dw *dwell) addHostedDwells(c *class) {
	for _, i := range c.devices {
		d := dw.inventory.states[i]
		if d.Reason.Code != workload.CodeCap || dw.headroom.releases(d) {
			continue
		}
		if limit, parked := dw.sites.parkedUnder(d); parked && dw.sites.dwells(d) {
			dw.hostedDwells[limit] = true
		}
	}
}

// waitsForHosted reports whether one of the host's ASICs shares the dwell of a customer's machine that its cap has
// parked. It would otherwise take the room that the customer's machine cannot use yet.
func (dw *dwell) waitsForHosted(d *state.Device) bool {
	if len(dw.hostedDwells) == 0 || d.Hosting != nil || d.Kind != workload.ASIC {
		return false
	}
	limit, parked := dw.sites.parkedUnder(d)
	return parked && dw.hostedDwells[limit]
}
