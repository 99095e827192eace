package planner

import (
	"cmp"
	"maps"
	"slices"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/decide"
	"github.com/sluice-project/sluice/scheduler/ledger"
	"github.com/sluice-project/sluice/workload"
)

// A tariff may charge for the peak draw of a period. Power up to the peak so far, the line, costs nothing extra.
// Each kW above it costs the whole period's charge, and earns only in the profitable hours that remain. Spread
// over those hours, the charge raises the price of a kWh above the line, and profit stays concave in the draw.
// That gives two problems. One treats the line as a cap. The other raises the price of every kWh and refunds the
// part below the line. The cap's shadow price says which has the optimum: while a kW is worth no more than the
// charge, the first problem's proof holds for all draws. Board poses the one that the present draw suggests, and
// Decide the other if the result points there. Neither sees a device or gang that straddles the line, so small
// fleets try that too.

// side selects the problem for a site: beyond the line, or below it with an allowance for one device or gang.
type side struct {
	beyond bool
	across int64 // across is the allowance in watts.
}

const (
	// fewDevices is the largest fleet for which straddling the line is tried, at most maxCrossings times.
	fewDevices   = 200
	maxCrossings = 6
)

// Peak is a site's position against its peak draw of the period.
type Peak struct {
	ledger.PeakTerms
	Watts int64 // Watts is the peak so far, which costs nothing to reach again.
	// Micro is the present surcharge on each kWh above the peak. A use that can pay it earns the demand charge in the
	// remaining hours.
	Micro int64

	worth int64 // worth is what a kWh of such a use earns.
	line  int64 // No surcharge applies up to line: Watts, or a higher draw that will earn its charge.
	steep int64 // steep is the surcharge on each kWh by which a device or gang straddles the line.
	open  bool  // open says that the site could exceed the line.
	side  side
	root  int // root is the site's zone.
	aside int64
}

// PeakTerms returns a site's demand charge for the period of an instant, and for the next period.
func PeakTerms(set *config.Set, name workload.SiteName, at workload.Instant) [2]ledger.PeakTerms {
	site := set.Site(name)
	if site == nil {
		return [2]ledger.PeakTerms{}
	}
	zone := site.Location()
	terms := func(at workload.Instant) (t ledger.PeakTerms) {
		tariff := set.TariffAt(site, at)
		if tariff == nil {
			return t
		}
		d, months := tariff.DemandCharge, int64(1)
		if d == nil || d.Price.Micro <= 0 {
			d = &config.DemandCharge{Per: "month"}
		}
		if d.Per == "year" {
			months = 12
		}
		t = ledger.PeakTerms{Span: d.Span().Milliseconds(), MicroPerKW: d.Price.Micro, Minimum: d.Minimum}
		t.From, t.Until = config.PeriodOf(d.Per, at, zone)
		if d.Windowed() {
			t.Opens, t.Closes = d.Window(t.From, at, t.Until, zone)
		}
		if r := d.Ratchet; r != nil {
			t.Ratchet, t.Months = r.Share, r.LookbackMonths()
		}
		if tariff.Fixed != nil {
			t.Fixed = workload.Money(workload.MulDiv(tariff.Fixed.Micro, months, 1, workload.Up))
		}
		if !t.Charges() {
			return ledger.PeakTerms{}
		}
		return t
	}
	now := terms(at)
	if !now.Charges() {
		return [2]ledger.PeakTerms{}
	}
	return [2]ledger.PeakTerms{now, terms(now.Until)}
}

// PeakPrice is what each kWh above the highest draw costs beyond its tariff, if the
// draw lasts until the period ends.
func PeakPrice(t ledger.PeakTerms, now workload.Instant) int64 {
	hours := (int64(t.Until-now) + workload.HourMillis - 1) / workload.HourMillis
	return min(workload.MulDiv(t.MicroPerKW, 1, max(hours, 1), workload.Up), maxEnergyMicro)
}

// addPeaks adds the demand charge to the problem for each site that could exceed its peak.
func (eb *energyBuilder) addPeaks() {
	eb.peaks = map[workload.SiteName]Peak{}
	for _, name := range slices.Sorted(maps.Keys(eb.sites.byName)) {
		p, charged := eb.peak(name, eb.quotas[name].MicroPerKWh)
		if !p.Charges() {
			continue
		}
		p.line, p.steep = p.Watts, p.Micro
		if charged && p.Counts(eb.Now) {
			eb.shavePeak(name, &p)
		}
		if s, set := eb.terms.sides[name]; set {
			p.side = s
		}
		if p.open = charged && p.Counts(eb.Now) && eb.inventory.most(eb.problem, name, p.root)+p.aside > p.line; p.open {
			eb.applyPeak(name, p)
		}
		eb.peaks[name] = p
	}
}

// peak returns a site's position against its peak, given the quota's price per kWh. charged is false if the demand
// charge does not affect the decision.
func (eb *energyBuilder) peak(name workload.SiteName, quota int64) (p Peak, charged bool) {
	root, ok := eb.zones.at[zoneKey{site: name}]
	terms := PeakTerms(eb.Policy, name, eb.Now)[0]
	if !ok || !terms.Charges() {
		return p, false
	}
	p = Peak{PeakTerms: terms, root: root, aside: eb.fixedWatts(name), Micro: PeakPrice(terms, eb.Now)}
	standing := eb.excluded.standingWatts(name)
	p.Watts = standing // This applies until the books know the period.
	if eb.View.Book != nil {
		if known := eb.View.Book.Peaks[name]; known.From == terms.From && known.Until == terms.Until {
			p.Watts = known.Billed()
		}
	}
	p.side.beyond = standing > p.Watts
	if terms.MicroPerKW == 0 || eb.terms.rule.Myopic || eb.terms.rule.IgnoresPeaks {
		return p, false
	}
	if ahead, sees := eb.terms.forecasts[name]; sees {
		p.worth = ahead.peak.Peak(terms.MicroPerKW, quota, p.Watts)
		p.Micro = min(max(p.worth-ahead.future.Spans[0].Price-quota, 1), maxEnergyMicro)
	}
	return p, true
}

// shavePeak makes miners pause in the busy hours of jobs. A miner that earns its charge in a whole month does not
// earn it in those few hours, so the line is the draw that pays, and only jobs exceed it.
func (eb *energyBuilder) shavePeak(name workload.SiteName, p *Peak) {
	ahead, sees := eb.terms.forecasts[name]
	demands := eb.demands(name, p.Until)
	if !sees || demands == nil {
		return
	}
	quota := eb.quotas[name].MicroPerKWh
	line, loses := ahead.peak.Line(demands, p.MicroPerKW, quota, p.Watts)
	// A miner pauses as a whole, so a line that busy hours exceed by a part of one would cost more than it saves.
	step := int64(0)
	for _, m := range eb.problem.Mining {
		if c := eb.inventory.classes[m.Class]; c.site == name {
			step = max(step, m.WattsMeter-c.idle.Watts)
		}
	}
	line = max(line, min(line+step/2, demands[len(demands)-1].Above(p.worth)), p.Watts)
	p.line, p.side.beyond = line, eb.excluded.standingWatts(name) > line
	p.Micro = min(max(p.Micro, demands[0].BestMining()-ahead.future.Spans[0].Price-quota+1), maxEnergyMicro)
	p.steep = min(max(p.Micro, loses), maxEnergyMicro)
}

// applyPeak caps a site at its line or raises its price, depending on the side.
func (eb *energyBuilder) applyPeak(name workload.SiteName, p Peak) {
	if !p.side.beyond {
		eb.lowerCap(p.root, p.line+p.side.across-p.aside)
		return
	}
	eb.raisePrice(name, p.Micro)
}

// greatestStep is the most that one device or gang of a site adds to its draw.
func (b *Board) greatestStep(site workload.SiteName) int64 {
	step := int64(0)
	for _, m := range b.Problem.Mining {
		if c := b.inventory.classes[m.Class]; c.site == site && !m.Banned {
			step = max(step, m.WattsMeter-c.idle.Watts)
		}
	}
	for _, o := range b.Problem.Offers {
		if c := b.inventory.classes[o.Class]; c.site == site {
			step = max(step, o.WattsMeter-o.Width*c.idle.Watts)
		}
	}
	return step
}

// standingWatts is what a site's devices are ordered to draw now.
func (as *excluded) standingWatts(site workload.SiteName) int64 {
	sum := int64(0)
	for _, id := range as.ids {
		if as.View.Devices.Ref(id).Site == site {
			sum += as.draw(id)
		}
	}
	return sum
}

// Peaks returns the sites that pay a demand charge.
func (b *Board) Peaks() map[workload.SiteName]Peak { return b.energy.peaks }

// peakCorrection corrects the problem's demand charges, in micro-units per hour. Beyond the line, the problem also
// charged the draw below it. Below the line it charged nothing, though the idle draw alone may exceed it.
func (e *energy) peakCorrection() int64 {
	sum := int64(0)
	for name, p := range e.peaks { // Order does not matter for a sum.
		if p.open && p.side.beyond {
			sum += workload.MulDiv(p.Micro, p.line-p.aside, 1000, workload.Down)
		} else if p.open && p.side.across == 0 {
			sum -= workload.MulDiv(p.Micro, max(0, e.inventory.idleWatts(name)+p.aside-p.line), 1000, workload.Up)
		}
	}
	return sum
}

// unchargedPeakCost returns what the plan owes beyond what its problem charged. That happens if it was solved
// beyond the line but stays below, or if it straddles the line.
func (r *Round) unchargedPeakCost() int64 {
	sum := int64(0)
	for _, p := range r.Board.energy.peaks { // Order does not matter for a sum.
		switch over := r.draw[p.root] + p.aside - p.line; {
		case p.open && p.side.beyond && over < 0:
			sum += workload.MulDiv(p.Micro, -over, 1000, workload.Up)
		case p.open && p.side.across > 0 && over > 0:
			sum += workload.MulDiv(p.steep, over, 1000, workload.Up)
		}
	}
	return sum
}

// tryOtherSides solves the other side of the line for the sites whose result points there, and keeps the better
// round.
func (r *Round) tryOtherSides(budget decide.Budget) *Round {
	if r = r.crossForTargets(budget); r.Result.Stage == decide.StageHeld {
		return r // A change of price ends the hold.
	}
	few := len(r.Board.inventory.devices) <= fewDevices
	sides := map[workload.SiteName]side{}
	for _, name := range slices.Sorted(maps.Keys(r.Board.energy.peaks)) {
		p := r.Board.energy.peaks[name]
		switch {
		case !p.open:
		case few:
			r = r.better(r.decideWithSides(map[workload.SiteName]side{name: {beyond: !p.side.beyond}}, budget))
			for most, n := r.Board.greatestStep(name), 0; most > 0 && n < maxCrossings; n++ {
				o := r.decideWithSides(map[workload.SiteName]side{name: {across: most}}, budget)
				most = o.draw[p.root] + p.aside - p.line - 1
				r = r.better(o)
			}
		case r.favoursOtherSide(p):
			sides[name] = side{beyond: !p.side.beyond}
		}
	}
	if len(sides) > 0 {
		r = r.better(r.decideWithSides(sides, budget))
	}
	return r
}

// crossForTargets exceeds the lines if that brings a missed target closer. A line only saves money, and targets
// come before money.
func (r *Round) crossForTargets(budget decide.Budget) *Round {
	sides := map[workload.SiteName]side{}
	for name, p := range r.Board.energy.peaks { // Order does not matter for a set.
		if p.open && !p.side.beyond {
			sides[name] = side{beyond: true}
		}
	}
	if len(sides) == 0 || !slices.ContainsFunc(r.Result.Targets, func(t decide.TargetReport) bool { return t.Short > 0 }) {
		return r
	}
	if o := r.decideWithSides(sides, budget); o.compareShort(r) < 0 {
		return o
	}
	return r
}

// compareShort is negative where the round misses its rows by less than another, the first tier first.
func (r *Round) compareShort(o *Round) int {
	more := map[int]int64{}
	for _, t := range r.Result.Targets {
		more[r.Board.Problem.Rows[t.Row].Tier] += t.Short
	}
	for _, t := range o.Result.Targets {
		more[o.Board.Problem.Rows[t.Row].Tier] -= t.Short
	}
	for _, tier := range slices.Sorted(maps.Keys(more)) {
		if more[tier] != 0 {
			return cmp.Compare(more[tier], 0)
		}
	}
	return 0
}

func (r *Round) better(o *Round) *Round {
	if cmp.Or(o.compareShort(r), cmp.Compare(r.worth(), o.worth())) < 0 {
		return o
	}
	return r
}

// favoursOtherSide reports whether the result suggests a better plan on the other side of the line.
func (r *Round) favoursOtherSide(p Peak) bool {
	if p.side.beyond {
		return r.draw[p.root]+p.aside < p.line
	}
	for _, bind := range r.Result.Binding {
		if bind.Scope == "zone" && bind.Index == p.root {
			return bind.PriceMicroUnit > p.Micro
		}
	}
	return false
}

// decideWithSides solves the round again with other sides for some sites.
func (r *Round) decideWithSides(sides map[workload.SiteName]side, budget decide.Budget) *Round {
	b := r.Board
	t := b.terms
	t.sides = maps.Clone(sides)
	for name, p := range b.energy.peaks { // Order does not matter for a set.
		if _, changed := sides[name]; !changed {
			t.sides[name] = p.side
		}
	}
	o, _ := compose(b.View, b.Policy, b.Now, b.Wall, t).decide(r.warm, budget)
	return o
}

// whyPeakTooHigh reports whether the demand charge blocks a use that draws more watts per device: the higher peak
// would cost more than the use gains.
func (r *Round) whyPeakTooHigh(ci int, more int64, gain workload.Rate) ([]workload.Figure, bool) {
	b := r.Board
	p, ok := b.energy.peaks[b.inventory.classes[ci].site]
	if !ok || !p.open || more <= 0 || r.draw[p.root]+p.aside+more <= p.line {
		return nil, false
	}
	cost := workload.Rate(workload.MulDiv(p.Micro, more, 1000, workload.Up))
	if p.side.beyond && cost < gain { // Something else blocks it.
		return nil, false
	}
	return p.figures(), true
}

func (p Peak) figures() []workload.Figure {
	return []workload.Figure{workload.Power("highest draw so far", p.Watts), workload.Price("each kWh above costs", p.Micro), workload.When("until", p.Until)}
}

// peakCost returns a site's demand charge per hour at a given draw. Like the ledger, it spreads what is owed and
// not yet booked over the rest of the period.
func (e *energy) peakCost(name workload.SiteName, watts int64) workload.Rate {
	p, ok := e.peaks[name]
	if !ok {
		return 0
	}
	booked := workload.Money(0)
	if e.View.Book != nil {
		if known := e.View.Book.Peaks[name]; known.From == p.From {
			booked = known.Booked
		}
	}
	if !p.Counts(e.Now) {
		watts = 0
	}
	owed := int64(p.Cost(max(watts, p.Watts)) + p.Fixed - booked)
	return workload.Rate(workload.MulDiv(owed, workload.HourMillis, max(int64(p.Until-e.Now), workload.HourMillis), workload.Up))
}

// steadyPeakCost returns the demand charge per hour of a draw that lasts a whole period.
func (e *energy) steadyPeakCost(name workload.SiteName, watts int64) workload.Rate {
	p := e.peaks[name]
	return workload.Rate(workload.MulDiv(int64(p.Cost(watts)+p.Fixed), workload.HourMillis, max(int64(p.Until-p.From), 1), workload.Up))
}

// peakLimits returns, for each site's zone, the draw up to which new jobs do not change the peak.
func (r *Round) peakLimits() map[int]int64 {
	var out map[int]int64
	for _, p := range r.Board.energy.peaks { // Order does not matter for a map.
		if !p.open || p.side == (side{}) {
			continue // The zone's cap already enforces the line.
		}
		if out == nil {
			out = map[int]int64{}
		}
		out[p.root] = max(p.line-p.aside, r.draw[p.root])
		if limit := r.Board.Problem.Zones[p.root].CapW; limit >= 0 {
			out[p.root] = min(out[p.root], limit)
		}
	}
	return out
}
