package planner

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/lookahead"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/workload"
)

// operator runs the hall without Sluice, in a replay and in a running cluster's gain. The miners that earn most per
// kWh run first, within two limits:
//
//   - Under a cap, GPUs that get jobs keep their full power, unless miners would earn more with it than the jobs do.
//   - In the hours of a demand charge, a timer stops the miners that do not earn it; see operator_timers.go.
type operator struct {
	*base
	sites     *sites
	inventory *inventory
	headroom  *headroom

	jobs map[GPUGroup]JobMean // jobMean fills it when it is first needed.
}

func (b *Board) operator() *operator {
	return &operator{base: b.base, sites: b.sites, inventory: b.inventory, headroom: b.headroom, jobs: b.terms.rule.Jobs}
}

// miners are devices of one class that go from rest to their most efficient mode, or from one mode to the next.
type miners struct {
	class int
	count int64
	watts int64         // watts is what the step adds to each device's draw.
	net   workload.Rate // net is what it adds to each device's net at the present prices.
	worth int64         // worth is what a kWh earns before its price.
}

// onlyMines reports whether the operator counts a class among the miners.
func (op *operator) onlyMines(c *class) bool {
	return c.kind != workload.GPU || (op.terms.rule.FixedUses && !c.key.noMine)
}

// allMiners lists a site's miners, the best first.
func (op *operator) allMiners(site workload.SiteName, heedBans bool) (list []miners) {
	for ci := range op.inventory.classes {
		if c := &op.inventory.classes[ci]; c.site == site && c.priced && op.onlyMines(c) {
			list = append(list, op.steps(ci, heedBans)...)
		}
	}
	slices.SortStableFunc(list, func(a, b miners) int { return cmp.Compare(b.worth, a.worth) })
	return list
}

// steps lists a class's way from rest to its highest gross.
func (op *operator) steps(ci int, heedBans bool) (list []miners) {
	c := &op.inventory.classes[ci]
	now := op.sites.byName[c.site]
	device := lookahead.Device{Idle: c.idle.Watts}
	gross := map[int64]workload.Rate{} // It holds the best gross for each draw.
	for _, o := range c.options {
		price, _, priced := market.HeldYield(op.Policy, o.Coin, op.View.Quotes, op.Now)
		if !priced || o.ID == c.key.fails || (heedBans && op.sites.banOn(c.site, o.Coin) != "") {
			continue
		}
		m := c.miningMoney(o, price, 0, now.levy)
		watts := max(m.Watts, c.idle.Watts+1)
		device.Modes = append(device.Modes, lookahead.Mode{Watts: watts, Gross: int64(m.Net())})
		gross[watts] = max(gross[watts], m.Gross)
	}
	watts, before := c.idle.Watts, -c.idle.Energy
	for _, u := range device.Uses() {
		watts += u.Watts
		net := gross[watts] - market.EnergyRate(watts, now.priceOf(workload.Mining))
		list = append(list, miners{class: ci, count: int64(len(c.devices)), watts: u.Watts, net: net - before, worth: u.Worth})
		before = net
	}
	return list
}

// room returns the watts that each zone's cap leaves above the idle draw.
func (op *operator) room() []int64 {
	room := slices.Repeat([]int64{lookahead.Unlimited}, len(op.headroom.capW))
	for z, limit := range op.headroom.capW {
		if limit >= 0 {
			room[z] = max(limit-op.headroom.idle[z], 0)
		}
	}
	return room
}

// take gives a class as many of some portions of watts as the zones above it have room for, and returns their number.
func (op *operator) take(room []int64, ci int, portions, watts int64) int64 {
	zone, parent := op.inventory.classes[ci].key.zone, op.headroom.zones.parent
	for z := zone; z != decide.None; z = parent[z] {
		portions = min(portions, room[z]/watts)
	}
	for z := zone; z != decide.None; z = parent[z] {
		room[z] -= portions * watts
	}
	return portions
}

// fit returns the miners of a list that have room, and that together add at most limit watts.
func (op *operator) fit(list []miners, room []int64, limit int64) []miners {
	list, room = slices.Clone(list), slices.Clone(room)
	reached := map[int]int64{} // It counts the devices of each class that took its last step.
	for i := range list {
		m := &list[i]
		if n, stepped := reached[m.class]; stepped {
			m.count = min(m.count, n)
		}
		m.count = op.take(room, m.class, min(m.count, limit/m.watts), m.watts)
		limit -= m.count * m.watts
		reached[m.class] = m.count
	}
	return list
}

func netOf(list []miners) (net workload.Rate) {
	for _, m := range list {
		net += workload.Rate(m.count) * max(m.net, 0)
	}
	return net
}

// plugged returns the miners that the caps have room for, and whether some gave way to the GPUs' full power.
func (op *operator) plugged(site workload.SiteName, list []miners, room []int64) (_ []miners, gaveWay bool) {
	all := op.fit(list, room, lookahead.Unlimited)
	beside := func(gpus []gpuLoad) []miners {
		left := slices.Clone(room)
		for _, g := range gpus {
			op.take(left, g.class, g.fullWatts, 1)
		}
		return op.fit(list, left, lookahead.Unlimited)
	}
	if op.terms.rule.SharesPower || slices.Equal(beside(op.gpus(site)), all) { // The second test saves reading the jobs.
		return all, false
	}
	gpus, sum := op.gpusWithJobs(site)
	fewer := beside(gpus)
	if slices.Equal(fewer, all) || netOf(all)-netOf(fewer) > sum.net {
		return all, false
	}
	return fewer, true
}

// limitMiners returns the headroom with caps for the miners that are plugged in, and the problem's zones with caps for
// those that run now. Under the operator's rule each model of miners has zones of its own.
func (op *operator) limitMiners() (*headroom, []decide.Zone) {
	plugged, running := slices.Clone(op.headroom.capW), slices.Clone(op.headroom.capW)
	room := op.room()
	for site := range op.sites.byName { // Sites share no zone, so order does not matter.
		list, gaveWay := op.plugged(site, op.allMiners(site, true), room)
		if gaveWay {
			op.setCaps(plugged, list)
			op.setCaps(running, list)
		}
		if limit := op.timerNow(site, op.terms.rule.timers[site].limits); limit != lookahead.Unlimited {
			op.setCaps(running, op.fit(list, room, limit))
		}
	}
	return op.headroom.withCaps(plugged), op.headroom.withCaps(running).problemZones(op.sites)
}

func (op *operator) setCaps(capW []int64, list []miners) {
	for _, m := range list {
		zone := op.inventory.classes[m.class].key.zone
		capW[zone] = op.headroom.idle[zone]
	}
	for _, m := range list {
		capW[op.inventory.classes[m.class].key.zone] += m.count * m.watts
	}
}
