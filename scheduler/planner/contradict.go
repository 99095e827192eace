package planner

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/decide"
	"github.com/sluice-project/sluice/scheduler/decide/lp"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// A target may be missed for want of jobs or of a good price: time may mend that.
// Others no jobs and no prices can satisfy together, such as a floor above
// another's ceiling. Whether that is so is a small linear program: may every group
// of like devices be shared out among the uses such that each rule holds? Where
// the answer is no, leaving out one rule after the other finds those that cannot
// hold together though each can without the rest.

// Conflict is documents that cannot all hold.
type Conflict struct {
	Documents []config.Key
	From      config.Date // since when; empty: now
	Text      string
	Next      string // what would do
	// Settled: it is clear who yields, by tier or because a rule that is no target
	// does not.
	Settled bool
}

// Conflicts finds what cannot hold together, on any day from now on, among the
// rules of a policy; only what concerns one of the documents is reported.
func Conflicts(v *state.View, policy *config.Set, about []config.Key, now workload.Instant) []Conflict {
	var out []Conflict
	fleet := groundsOf(v, policy)
	for _, day := range turningDays(policy, now) {
		p := newPuzzle(policy, fleet, about, day.at)
		if len(fleet) == 0 { // a policy may come before its first node: of nobody knows how many, only shares can be compared
			p.demands = slices.DeleteFunc(p.demands, func(c demand) bool { return c.target == nil })
		}
		if len(p.demands) == 0 {
			continue
		}
		for _, core := range p.cores(about) {
			c := p.describe(core)
			c.From = day.date
			if !slices.ContainsFunc(out, func(o Conflict) bool { return slices.Equal(o.Documents, c.Documents) }) {
				out = append(out, c)
			}
		}
	}
	return out
}

// nameRivals tells of missed targets which others they cannot hold beside.
func (r *Round) nameRivals(list []Target) {
	b := r.Board
	var missed []config.Key
	for _, t := range list {
		if len(t.Limits) > 0 {
			missed = append(missed, config.Key{Kind: config.KindTarget, Name: t.Name})
		}
	}
	if len(missed) == 0 || len(list) < 2 {
		return
	}
	var fleet []ground
	for _, c := range b.stock.classes {
		fleet = addGround(fleet, b.Policy, c.site, c.key.hall, c.key.model, c.kind, len(c.devices))
	}
	for _, core := range newPuzzle(b.Policy, fleet, missed, b.Now).cores(missed) {
		if slices.ContainsFunc(core, func(c demand) bool { return c.target == nil }) {
			continue // what the decision itself says of caps and quotas is closer
		}
		for i := range list {
			var others []string
			for _, c := range core {
				if c.doc.Name != list[i].Name {
					others = append(others, c.doc.String())
				}
			}
			if len(list[i].Limits) > 0 && len(others) < len(core) {
				list[i].Code, list[i].Limits = string(decide.TargetConflict), others
			}
		}
	}
}

// turningDay is one on which some target begins, ends or has a point of its path.
// In between all bounds move evenly, so that what holds on two of them in a row
// holds on the days between.
type turningDay struct {
	date config.Date // empty: today
	at   workload.Instant
}

// maxTurns bounds the days that are looked at, the nearest first.
const maxTurns = 100

func turningDays(policy *config.Set, now workload.Instant) []turningDay {
	out := []turningDay{{at: now}}
	for d := range policy.OfKind(config.KindTarget) {
		zone := TargetZone(policy, d.Target)
		days := []config.Date{d.Target.From, d.Target.Until}
		for _, g := range d.Target.Glide {
			days = append(days, g.Date)
		}
		for _, day := range days {
			if begins, err := time.ParseInLocation(time.DateOnly, string(day), zone); err == nil && workload.InstantOf(begins) > now {
				out = append(out, turningDay{day, workload.InstantOf(begins)})
			}
		}
	}
	slices.SortFunc(out, func(a, b turningDay) int { return cmp.Compare(a.at, b.at) })
	out = slices.Compact(out)
	return out[:min(len(out), maxTurns)]
}

// ground is devices that all rules see alike, as a part of the fleet.
type ground struct {
	site   workload.SiteName
	hall   workload.HallName
	model  workload.ModelName
	trains bool
	n      float64
	// What one draws at the meter, in kW, by use: the least and the most.
	rests, mines, jobs [2]float64
}

func groundsOf(v *state.View, policy *config.Set) []ground {
	type place struct {
		site  workload.SiteName
		hall  workload.HallName
		model workload.ModelName
		kind  workload.DeviceKind
	}
	counts := map[place]int{}
	for _, d := range v.Devices.All() { // counts, sorted below
		counts[place{d.Site, d.Hall, d.Model, d.Kind}]++
	}
	var out []ground
	for p, n := range counts {
		out = addGround(out, policy, p.site, p.hall, p.model, p.kind, n)
	}
	slices.SortFunc(out, func(a, b ground) int {
		return cmp.Or(cmp.Compare(a.site, b.site), cmp.Compare(a.hall, b.hall), cmp.Compare(a.model, b.model), cmp.Compare(a.n, b.n))
	})
	return out
}

// anyWatts is for models without a profile: they may draw anything.
var anyWatts = [2]float64{0, 100}

func addGround(list []ground, policy *config.Set, site workload.SiteName, hall workload.HallName, model workload.ModelName, kind workload.DeviceKind, n int) []ground {
	g := ground{site: site, hall: hall, model: model, trains: kind == workload.GPU, n: float64(n), rests: anyWatts, mines: anyWatts, jobs: anyWatts}
	i := slices.IndexFunc(list, func(o ground) bool {
		return o.site == site && o.hall == hall && o.model == model && o.trains == g.trains
	})
	if i >= 0 {
		list[i].n += g.n
		return list
	}
	if profile := policy.Profile(model); profile != nil {
		kW := func(board int64) float64 {
			return float64(market.MeterWatts(board, market.PUE(policy, site, hall))) / 1000
		}
		g.rests = [2]float64{kW(profile.Idle), kW(profile.Idle)}
		for i, m := range profile.Modes {
			if w := kW(m.Power); i == 0 {
				g.mines = [2]float64{w, w}
			} else {
				g.mines = [2]float64{min(g.mines[0], w), max(g.mines[1], w)}
			}
		}
		if t := profile.Training; t != nil {
			g.jobs = [2]float64{kW(t.Power), kW(t.Power)}
		}
	}
	return append(list, g)
}

func (g ground) in(s *config.Scope) bool {
	return s == nil || ((s.Site == "" || s.Site == g.site) && (s.Hall == "" || s.Hall == g.hall) && (s.Model == "" || s.Model == g.model))
}

// demand is what one rule asks.
type demand struct {
	doc    config.Key
	target *config.Target // nil: a rule of another kind
	text   string
	use    string // "": all that draws power
	scope  *config.Scope
	unit   int // inDevices, inPower or inMoney
	least  bool
	share  workload.PPM // of a target, and of a coin's own ceiling
	amount float64      // of the others: devices or kW
	// ofMining: the share is one of what mining brings.
	ofMining bool
}

// isShareOf tells whether a use is part of the total that the demand asks a share of.
func (c demand) isShareOf(use string) bool {
	switch {
	case c.ofMining:
		return isPart(use, allMine)
	case c.target == nil: // it asks for an amount
		return false
	case use == allRest: // only a share of all owned devices counts those that rest
		return c.target.Measure == config.MeasureDevices && c.target.Of != config.OfActive
	}
	return true
}

// puzzle asks whether rules can hold together on one day.
type puzzle struct {
	grounds []ground
	all     float64
	uses    []string
	demands []demand
}

const (
	allRest  = "parked"
	allMine  = "mining"
	allTrain = "training"
	ofCoin   = "coin/"
	ofTenant = "tenant/"
)

// isPart tells whether one use is the other or a part of it.
func isPart(use, of string) bool {
	return of == "" || use == of || (of == allMine && strings.HasPrefix(use, ofCoin)) || (of == allTrain && strings.HasPrefix(use, ofTenant))
}

// fewTenants is up to how many guarantees are looked at beside those that the
// question is about.
const fewTenants = 16

// newPuzzle lists the rules of a day. Those named in about stand last, so that a
// conflict is put down to them.
func newPuzzle(policy *config.Set, fleet []ground, about []config.Key, at workload.Instant) *puzzle {
	p := &puzzle{grounds: slices.Clone(fleet), uses: []string{allRest, allMine, allTrain}}
	for d := range policy.OfKind(config.KindTarget) {
		if Unsupported(d) == "" {
			p.addTarget(policy, d, at)
		}
	}
	for d := range policy.OfKind(config.KindSite) {
		p.addSite(d, at)
	}
	tenants := slices.Collect(policy.OfKind(config.KindTenant))
	for _, d := range tenants {
		if slices.Contains(p.uses, ofTenant+d.Name) || slices.Contains(about, d.Key()) || len(tenants) <= fewTenants {
			p.addTenant(d)
		}
	}
	for d := range policy.OfKind(config.KindCoin) {
		if limit := d.Coin.Risk.MaxShare; limit != nil && slices.Contains(p.uses, ofCoin+d.Name) {
			p.demands = append(p.demands, demand{doc: d.Key(), text: "at most " + showShare(*limit) + " of what mining brings", use: ofCoin + d.Name, unit: inMoney, share: *limit, ofMining: true})
		}
	}
	for _, g := range p.grounds {
		p.all += g.n
	}
	weight := func(c demand) int {
		switch {
		case slices.Contains(about, c.doc):
			return 2
		case c.target != nil:
			return 1
		}
		return 0
	}
	slices.SortStableFunc(p.demands, func(a, b demand) int { return weight(a) - weight(b) })
	return p
}

func (p *puzzle) addUse(use string) {
	if !slices.Contains(p.uses, use) {
		p.uses = append(p.uses, use)
	}
}

func (p *puzzle) addTarget(policy *config.Set, d config.Document, at workload.Instant) {
	t := d.Target
	lo, hi, hasMin, hasMax := t.BoundsAt(at, TargetZone(policy, t))
	if !hasMin && !hasMax {
		return
	}
	p.addUse(t.Use)
	if !slices.ContainsFunc(p.grounds, func(g ground) bool { return g.in(t.Scope) && g.trains }) { // its devices are still to come
		g := ground{trains: true, n: 1, rests: anyWatts, mines: anyWatts, jobs: anyWatts}
		if t.Scope != nil {
			g.site, g.hall, g.model = t.Scope.Site, t.Scope.Hall, t.Scope.Model
		}
		p.grounds = append(p.grounds, g)
	}
	c := demand{doc: d.Key(), target: t, use: t.Use, scope: t.Scope, unit: unitOf(t.Measure)}
	of := " of " + string(t.Measure)
	if t.Scope != nil {
		of += " in " + strings.Trim(fmt.Sprintf("%s/%s/%s", t.Scope.Site, t.Scope.Hall, t.Scope.Model), "/")
	}
	if hasMin {
		c.least, c.share, c.text = true, lo, t.Use+" at least "+showShare(lo)+of
		p.demands = append(p.demands, c)
	}
	if hasMax {
		c.least, c.share, c.text = false, hi, t.Use+" at most "+showShare(hi)+of
		c.ofMining = c.unit == inMoney && t.Scope == nil && strings.HasPrefix(t.Use, ofCoin)
		p.demands = append(p.demands, c)
	}
}

func showShare(s workload.PPM) string { return workload.Share("", s).Show("") }

// addSite adds the caps of a site and its halls, and the even pace of its quota.
func (p *puzzle) addSite(d config.Document, at workload.Instant) {
	limit := func(hall workload.HallName, watts int64, of string) {
		if watts > 0 {
			p.demands = append(p.demands, demand{doc: d.Key(), text: of + " " + workload.FormatWatts(watts), scope: &config.Scope{Site: workload.SiteName(d.Name), Hall: hall},
				unit: inPower, amount: float64(watts) / 1000})
		}
	}
	limit("", d.Site.Power.Cap, "power cap")
	for _, h := range d.Site.Power.Halls {
		limit(h.Name, h.Cap, "power cap of "+string(h.Name))
	}
	if q := d.Site.EnergyQuota; q != nil {
		from, until := d.Site.QuotaPeriod(at)
		limit("", workload.MulDiv(q.Amount, workload.HourMillis, max(int64(until-from), 1), workload.Down), "energy quota, on average")
	}
}

// addTenant adds what a tenant has for sure and what it may have at most.
func (p *puzzle) addTenant(d config.Document) {
	t := d.Tenant
	if t.Guarantee+t.Borrow == 0 {
		return
	}
	use := ofTenant + d.Name
	p.addUse(use)
	able := 0.0
	for _, g := range p.grounds {
		if g.trains {
			able += g.n
		}
	}
	p.demands = append(p.demands, demand{doc: d.Key(), text: fmt.Sprintf("at most %d GPUs", t.Guarantee+t.Borrow), use: use, unit: inDevices, amount: float64(t.Guarantee + t.Borrow)})
	if t.Guarantee > 0 {
		p.demands = append(p.demands, demand{doc: d.Key(), text: fmt.Sprintf("%d GPUs guaranteed", t.Guarantee), use: use, unit: inDevices, least: true, amount: min(float64(t.Guarantee), able)})
	}
}

// cores lists sets of rules that cannot hold together, though any part of them
// can, as far as they concern one of the documents.
func (p *puzzle) cores(about []config.Key) [][]demand {
	var out [][]demand
	demands := p.demands
	for len(demands) > 0 && !p.holds(demands) {
		core := slices.Clone(demands)
		for i := 0; i < len(core); {
			if rest := slices.Delete(slices.Clone(core), i, i+1); p.holds(rest) {
				i++
			} else {
				core = rest
			}
		}
		if len(core) == 0 {
			return out // not even the devices themselves fit
		}
		docs := map[config.Key]bool{}
		concerns := false
		for _, c := range core {
			docs[c.doc] = true
			concerns = concerns || slices.Contains(about, c.doc)
		}
		if concerns && len(docs) > 1 {
			out = append(out, core)
		}
		last := core[len(core)-1]
		demands = slices.DeleteFunc(slices.Clone(demands), func(c demand) bool { return c.doc == last.doc && c.text == last.text })
	}
	return out
}

// leastAtWork is what is at work, for each device, where a share is one of that:
// else all would rest, and any share of nothing would do.
const leastAtWork = 0.001

// slack is what a share of devices may be off by, being counted in millionths.
const slack = 2e-6

// holds tells whether the devices can be shared out such that the demands hold.
// Its unknowns are, by ground and use, devices, their kilowatts and what they
// bring, all as parts of the fleet.
func (p *puzzle) holds(demands []demand) bool {
	var m lp.Model
	type cell struct {
		g      ground
		use    string
		rows   [3][]int32
		values [3][]float64
	}
	cells := make([]cell, 0, len(p.grounds)*len(p.uses))
	for _, g := range p.grounds {
		sharedOut := m.AddRow(g.n/p.all, g.n/p.all)
		for _, use := range p.uses {
			if !g.trains && isPart(use, allTrain) {
				continue
			}
			c := cell{g: g, use: use}
			put := func(u, row int, v float64) {
				c.rows[u], c.values[u] = append(c.rows[u], int32(row)), append(c.values[u], v)
			}
			put(inDevices, sharedOut, 1)
			draws := g.drawsAt(use)
			least, most := m.AddRow(0, lp.Inf), m.AddRow(-lp.Inf, 0)
			put(inPower, least, 1)
			put(inDevices, least, -draws[0])
			put(inPower, most, 1)
			put(inDevices, most, -draws[1])
			cells = append(cells, c)
		}
	}
	for _, c := range demands {
		row, atWork := p.rowsOf(&m, c)
		for i := range cells {
			x := &cells[i]
			if !x.g.in(c.scope) || (c.unit == inDevices && !x.g.trains) {
				continue
			}
			v := 0.0
			if isPart(x.use, c.use) {
				v = 1
			}
			if c.isShareOf(x.use) {
				v -= float64(c.share) / float64(workload.One)
			}
			if v != 0 {
				x.rows[c.unit], x.values[c.unit] = append(x.rows[c.unit], int32(row)), append(x.values[c.unit], v)
			}
			if atWork >= 0 && x.use != allRest {
				x.rows[c.unit], x.values[c.unit] = append(x.rows[c.unit], int32(atWork)), append(x.values[c.unit], 1)
			}
		}
	}
	for _, c := range cells {
		for u := range c.rows {
			m.AddCol(0, 0, lp.Inf, c.rows[u], c.values[u])
		}
	}
	return lp.Solve(&m, nil, 0).Status != lp.Infeasible
}

// rowsOf adds the row of a demand, and one that keeps some of its devices at work
// where its share is of those; -1 where it needs none.
func (p *puzzle) rowsOf(m *lp.Model, c demand) (row, atWork int) {
	limit, atWork := c.amount/p.all, -1
	if c.least {
		row = m.AddRow(limit-slack, lp.Inf)
	} else {
		row = m.AddRow(-lp.Inf, limit+slack)
	}
	if c.target != nil && !c.ofMining && (c.unit != inDevices || c.target.Of == config.OfActive) {
		n := 0.0
		for _, g := range p.grounds {
			if g.in(c.scope) {
				n += g.n
			}
		}
		atWork = m.AddRow(leastAtWork*n/p.all, lp.Inf)
	}
	return row, atWork
}

func (g ground) drawsAt(use string) [2]float64 {
	switch {
	case use == allRest:
		return g.rests
	case isPart(use, allMine):
		return g.mines
	}
	return g.jobs
}

// describe names the rules of a core, and for each target what it could ask for
// beside the others.
func (p *puzzle) describe(core []demand) Conflict {
	c := Conflict{}
	var names, ways []string
	low, high := 101, 0
	yields := ""
	for i, x := range core {
		c.Documents = append(c.Documents, x.doc)
		names = append(names, fmt.Sprintf("%s (%s)", x.doc, x.text))
		if x.target == nil {
			c.Settled = true
			continue
		}
		tier := TierOf(x.target)
		low = min(low, tier)
		if tier > high {
			high, yields = tier, x.doc.String()
		}
		others := slices.Delete(slices.Clone(core), i, i+1)
		word := "max"
		if x.least {
			word = "min"
		}
		ways = append(ways, fmt.Sprintf("%s %s in %s", word, showShare(p.would(x, others)), x.doc))
	}
	slices.SortFunc(c.Documents, func(a, b config.Key) int { return cmp.Compare(a.String(), b.String()) })
	c.Documents = slices.Compact(c.Documents)
	slices.Sort(names)
	slices.Sort(ways)
	both := "both"
	if len(names) > 2 {
		both = "all"
	}
	c.Text = strings.Join(names[:len(names)-1], ", ") + " and " + names[len(names)-1] + " cannot " + both + " hold"
	if c.Settled = c.Settled || low < high; c.Settled {
		c.Text += "; " + yields + " yields"
	}
	c.Next = strings.Join(ways, ", or ") + " would do"
	return c
}

// would is the share nearest to what a target asks for that can hold beside others.
func (p *puzzle) would(x demand, others []demand) workload.PPM {
	const step = 100 // shown with two decimals of a percent
	good, bad := workload.PPM(0), x.share/step
	if !x.least {
		good = workload.One / step
	}
	for good-bad > 1 || bad-good > 1 {
		mid := (good + bad) / 2
		x.share = mid * step
		if p.holds(append(slices.Clone(others), x)) {
			good = mid
		} else {
			bad = mid
		}
	}
	return good * step
}
