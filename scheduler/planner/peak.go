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

// A tariff may charge for the highest draw of a period. Up to the highest so far
// power costs no more for it; each kW above costs the charge of the whole period, and
// earns in the hours that pay until it ends. Spread over those the charge makes a kWh above
// the line dearer, and the profit stays concave in the draw. So there are two
// questions: under the line, as if it were a cap, or above it, with every kWh dearer
// by that much and the line's worth of it given back. The price of the cap says which
// one holds the answer: while a kW is worth no more than the charge, its proof holds
// for all draws. Board asks the one that the standing draw suggests, Decide the other
// where the answer asks for it. Neither sees the device or gang that exceeds the line
// by a part of itself: small fleets are asked about that, too.

// side is where a site's draw is looked for: beyond its highest so far, or up to it
// and as much more as one device or gang may cross it by.
type side struct {
	beyond bool
	across int64 // watts
}

const (
	// fewDevices is the fleet up to which a single device or gang is worth asking
	// about, crossings how often that is done.
	fewDevices = 200
	crossings  = 6
)

// Peak is how a site stands to its highest draw of the period.
type Peak struct {
	ledger.PeakTerms
	Watts int64 // the highest draw so far, which may be repeated for nothing
	// Micro is what each kWh above costs beyond its tariff now: a use that carries it earns
	// the charge in the hours to come.
	Micro int64

	worth int64 // what a kWh of such a use earns
	line  int64 // up to this draw a kWh costs no more: Watts, or a higher draw that will earn its charge
	steep int64 // what each kWh costs by which a device or gang crosses the line
	open  bool  // it could be exceeded
	side  side
	root  int // zone of the site
	aside int64
}

// PeakTerms is what a site pays for its highest draw of the period that an instant
// lies in, and of the next.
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
			t.Ratchet, t.Months = r.Share, r.Back()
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

// addPeaks lets the highest draw of a period count where a site could exceed it.
func (eb *energyBuilder) addPeaks() {
	eb.peaks = map[workload.SiteName]Peak{}
	for _, name := range slices.Sorted(maps.Keys(eb.sites.byName)) {
		p, charged := eb.peak(name, eb.quotas[name].MicroPerKWh)
		if !p.Charges() {
			continue
		}
		p.line, p.steep = p.Watts, p.Micro
		if charged && p.Counts(eb.Now) {
			eb.shave(name, &p)
		}
		if s, set := eb.terms.sides[name]; set {
			p.side = s
		}
		if p.open = charged && p.Counts(eb.Now) && eb.stock.most(eb.problem, name, p.root)+p.aside > p.line; p.open {
			eb.pose(name, p)
		}
		eb.peaks[name] = p
	}
}

// peak is how a site stands to its highest draw where a quota makes each kWh so much dearer.
// charged is false where the draw decides nothing.
func (eb *energyBuilder) peak(name workload.SiteName, quota int64) (p Peak, charged bool) {
	root, ok := eb.zones.at[zoneKey{site: name}]
	terms := PeakTerms(eb.Policy, name, eb.Now)[0]
	if !ok || !terms.Charges() {
		return p, false
	}
	p = Peak{PeakTerms: terms, root: root, aside: eb.aside(name), Micro: PeakPrice(terms, eb.Now)}
	standing := eb.asides.standingWatts(name)
	p.Watts = standing // of a charge that the book does not have yet
	if eb.View.Book != nil {
		if known := eb.View.Book.Peaks[name]; known.From == terms.From && known.Until == terms.Until {
			p.Watts = known.Billed()
		}
	}
	p.side.beyond = standing > p.Watts
	if terms.MicroPerKW == 0 || eb.terms.rule.Myopic {
		return p, false
	}
	if ahead, sees := eb.terms.sights[name]; sees {
		p.worth = ahead.peak.Peak(terms.MicroPerKW, quota, p.Watts)
		p.Micro = min(max(p.worth-ahead.future.Spans[0].Price-quota, 1), maxEnergyMicro)
	}
	return p, true
}

// shave lets miners give way in the busy hours of jobs. A miner that earns its charge in a whole month
// does not earn it in those few hours, so the line is the draw that pays, and only jobs go beyond it.
func (eb *energyBuilder) shave(name workload.SiteName, p *Peak) {
	ahead, sees := eb.terms.sights[name]
	demands := eb.demands(name, p.Until)
	if !sees || demands == nil {
		return
	}
	quota := eb.quotas[name].MicroPerKWh
	line, loses := ahead.peak.Line(demands, p.MicroPerKW, quota, p.Watts)
	// A miner pauses as a whole, so a line that busy hours pass by a part of one would cost more than it saves.
	step := int64(0)
	for _, m := range eb.problem.Mining {
		if c := eb.stock.classes[m.Class]; c.site == name {
			step = max(step, m.WattsMeter-c.idle.Watts)
		}
	}
	line = max(line, min(line+step/2, demands[len(demands)-1].Above(p.worth)), p.Watts)
	p.line, p.side.beyond = line, eb.asides.standingWatts(name) > line
	p.Micro = min(max(p.Micro, demands[0].BestMining()-ahead.future.Spans[0].Price-quota+1), maxEnergyMicro)
	p.steep = min(max(p.Micro, loses), maxEnergyMicro)
}

// pose puts a site's question to the problem.
func (eb *energyBuilder) pose(name workload.SiteName, p Peak) {
	if !p.side.beyond {
		eb.lower(p.root, p.line+p.side.across-p.aside)
		return
	}
	eb.raise(name, p.Micro)
}

// greatestStep is the most that one device or gang of a site adds to its draw.
func (b *Board) greatestStep(site workload.SiteName) int64 {
	step := int64(0)
	for _, m := range b.Problem.Mining {
		if c := b.stock.classes[m.Class]; c.site == site && !m.Banned {
			step = max(step, m.WattsMeter-c.idle.Watts)
		}
	}
	for _, o := range b.Problem.Offers {
		if c := b.stock.classes[o.Class]; c.site == site {
			step = max(step, o.WattsMeter-o.Width*c.idle.Watts)
		}
	}
	return step
}

// standingWatts is what a site's devices are ordered to draw now.
func (as *asides) standingWatts(site workload.SiteName) int64 {
	sum := int64(0)
	for _, id := range as.ids {
		if as.View.Devices.Ref(id).Site == site {
			sum += as.draw(id)
		}
	}
	return sum
}

// Peaks are the sites that pay for their highest draw.
func (b *Board) Peaks() map[workload.SiteName]Peak { return b.energy.peaks }

// crossed is what the problem leaves out of the charges, in micro per hour: above the
// line the draw below it was charged, too, and under it nothing was, though the idle
// draw alone may exceed it.
func (e *energy) crossed() int64 {
	sum := int64(0)
	for name, p := range e.peaks { // a sum: order does not matter
		if p.open && p.side.beyond {
			sum += workload.MulDiv(p.Micro, p.line-p.aside, 1000, workload.Down)
		} else if p.open && p.side.across == 0 {
			sum -= workload.MulDiv(p.Micro, max(0, e.stock.idleWatts(name)+p.aside-p.line), 1000, workload.Up)
		}
	}
	return sum
}

// missed is what the answer owes beyond what its question charged: above the line
// where it stays below it after all, astride where it crosses it.
func (r *Round) missed() int64 {
	sum := int64(0)
	for _, p := range r.Board.energy.peaks { // a sum: order does not matter
		switch over := r.draw[p.root] + p.aside - p.line; {
		case p.open && p.side.beyond && over < 0:
			sum += workload.MulDiv(p.Micro, -over, 1000, workload.Up)
		case p.open && p.side.across > 0 && over > 0:
			sum += workload.MulDiv(p.steep, over, 1000, workload.Up)
		}
	}
	return sum
}

// cross asks the other question of the sites whose answer points across the line,
// and keeps the better answer.
func (r *Round) cross(budget decide.Budget) *Round {
	if r = r.crossForTargets(budget); r.Result.Stage == decide.StageHeld {
		return r // a price that moves ends the hold
	}
	few := len(r.Board.stock.devices) <= fewDevices
	sides := map[workload.SiteName]side{}
	for _, name := range slices.Sorted(maps.Keys(r.Board.energy.peaks)) {
		p := r.Board.energy.peaks[name]
		switch {
		case !p.open:
		case few:
			r = r.better(r.asked(map[workload.SiteName]side{name: {beyond: !p.side.beyond}}, budget))
			for most, n := r.Board.greatestStep(name), 0; most > 0 && n < crossings; n++ {
				o := r.asked(map[workload.SiteName]side{name: {across: most}}, budget)
				most = o.draw[p.root] + p.aside - p.line - 1
				r = r.better(o)
			}
		case r.points(p):
			sides[name] = side{beyond: !p.side.beyond}
		}
	}
	if len(sides) > 0 {
		r = r.better(r.asked(sides, budget))
	}
	return r
}

// crossForTargets goes beyond the lines where that brings a missed target closer. A line is a
// matter of money, and targets go before money.
func (r *Round) crossForTargets(budget decide.Budget) *Round {
	sides := map[workload.SiteName]side{}
	for name, p := range r.Board.energy.peaks { // a set: order does not matter
		if p.open && !p.side.beyond {
			sides[name] = side{beyond: true}
		}
	}
	if len(sides) == 0 || !slices.ContainsFunc(r.Result.Targets, func(t decide.TargetReport) bool { return t.Short > 0 }) {
		return r
	}
	if o := r.asked(sides, budget); o.compareShort(r) < 0 {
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

// points reports whether the answer to one question says that the other has a
// better one.
func (r *Round) points(p Peak) bool {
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

// asked is the round's answer where some sites are asked about another side.
func (r *Round) asked(sides map[workload.SiteName]side, budget decide.Budget) *Round {
	b := r.Board
	t := b.terms
	t.sides = maps.Clone(sides)
	for name, p := range b.energy.peaks { // a set: order does not matter
		if _, changed := sides[name]; !changed {
			t.sides[name] = p.side
		}
	}
	o, _ := compose(b.View, b.Policy, b.Now, b.Wall, t).decide(r.warm, budget)
	return o
}

// tooHigh says that a use which draws so much more per device would raise the
// highest draw of the period by more than it gains, if that is what stops it.
func (r *Round) tooHigh(ci int, more int64, gain workload.Rate) ([]workload.Figure, bool) {
	b := r.Board
	p, ok := b.energy.peaks[b.stock.classes[ci].site]
	if !ok || !p.open || more <= 0 || r.draw[p.root]+p.aside+more <= p.line {
		return nil, false
	}
	cost := workload.Rate(workload.MulDiv(p.Micro, more, 1000, workload.Up))
	if p.side.beyond && cost < gain { // something else stops it
		return nil, false
	}
	return p.figures(), true
}

func (p Peak) figures() []workload.Figure {
	return []workload.Figure{workload.Power("highest draw so far", p.Watts), workload.Price("each kWh above costs", p.Micro), workload.When("until", p.Until)}
}

// peakCost is what a site's highest draw costs per hour if it draws so much, as the
// ledger books it: what is owed and not booked yet, over what is left of the period.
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
	owed := int64(p.Owes(max(watts, p.Watts)) + p.Fixed - booked)
	return workload.Rate(workload.MulDiv(owed, workload.HourMillis, max(int64(p.Until-e.Now), workload.HourMillis), workload.Up))
}

// peakOf is what a steady draw would cost per hour in a whole period.
func (e *energy) peakOf(name workload.SiteName, watts int64) workload.Rate {
	p := e.peaks[name]
	return workload.Rate(workload.MulDiv(int64(p.Owes(watts)+p.Fixed), workload.HourMillis, max(int64(p.Until-p.From), 1), workload.Up))
}

// ridge is, by zone of a site, the draw up to which arrivals change nothing about its
// highest.
func (r *Round) ridge() map[int]int64 {
	var out map[int]int64
	for _, p := range r.Board.energy.peaks { // a map again: order does not matter
		if !p.open || p.side == (side{}) {
			continue // the cap holds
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
