package planner

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/model/targetspec"
	"github.com/sluice-project/sluice/workload"
)

// A target's row bounds an amount of work, and never a ratio. Parking other work therefore brings no row closer.

// goal is a target in the numbers of one round.
type goal struct {
	*config.Target
	bounds config.Bounds // These are today's bounds.
	// part selects the work of the target's use. aside is its amount outside the decision.
	part  decide.Row
	aside int64
	// filled says that some of its GPUs have another scheduler. allocated is that scheduler's part of aside.
	filled    bool
	allocated int64
	// asideTotal is the part of a moving total that lies outside the decision.
	asideTotal int64
	draws      *bookedDraws // draws is set for a target of power.
	// other is set for a Target of revenue. If countsOther is set, aside and asideTotal include presentOther.
	other        *otherRevenue
	countsOther  bool
	presentOther state.TargetLevel
	// of says what the total counts. If it is moving, only a period uses total, as the mean so far.
	of     targetspec.Total
	total  int64
	period *period // period is nil if the bounds hold at every instant.
}

func (rb *rowBuilder) addTarget(doc config.Key, t *config.Target) {
	if !targetspec.Supported(t) {
		return // stored by hand or by a later version; listed as such on the targets page
	}
	bounds := t.BoundsAt(rb.Now, targetspec.Zone(rb.Policy.Set, t))
	classes, ok := rb.inventory.scopeOf(t.Scope)
	if ok && t.Use != targetspec.Training {
		classes, ok = rb.inventory.withoutFailing(classes)
	}
	if !ok || !bounds.Any() {
		return
	}
	g := &goal{Target: t, bounds: bounds, part: rb.partOf(t, classes)}
	g.of = rb.inventory.totalOf(t, classes)
	if t.Measure == config.MeasurePower {
		g.draws = rb.bookedDraws()
	}
	rb.setTotal(g)
	rb.addFilled(g)
	if t.Measure == config.MeasureRevenue && doc.Kind == config.KindTarget && rb.View.Book != nil {
		rb.addOtherRevenue(g)
	}
	g.period = rb.newPeriod(doc.Name, g)
	if bounds.Min != nil {
		rb.addBound(rowName{kind: doc.Kind, name: doc.Name, goal: g, sense: decide.AtLeast}, *bounds.Min)
	}
	if bounds.Max != nil {
		rb.addBound(rowName{kind: doc.Kind, name: doc.Name, goal: g, sense: decide.AtMost}, *bounds.Max)
	}
}

func (g *goal) scope() config.Scope { return *cmp.Or(g.Scope, &config.Scope{}) }

// terms returns what the log keeps of the goal.
func (g *goal) terms() state.TargetTerms {
	in := g.scope()
	subject := strings.Join([]string{g.Use, string(in.Site), string(in.Hall), string(in.Model)}, " ")
	return state.TargetTerms{Subject: strings.TrimSpace(subject), Measure: g.Measure, Whole: g.of.Name(), Per: g.Per, Bounds: g.bounds}
}

// partOf returns a target's row without its bound.
func (rb *rowBuilder) partOf(t *config.Target, classes []int) decide.Row {
	if t.Measure == config.MeasureRevenue {
		classes = rb.inventory.withoutHosted(classes)
	}
	row := decide.Row{Kind: decide.RowAmount, Tier: tierOf(t.Tier, unitOf(t.Measure)), Measure: decide.Measure(t.Measure), Classes: classes}
	switch kind, subject, _ := strings.Cut(t.Use, "/"); kind {
	case "training":
		row.Part = decide.PartJobs
	case "mining":
		row.Part = decide.PartMining
	case "coin":
		row.Part, row.Coin = decide.PartCoin, enlist(&rb.coins, workload.CoinName(subject))
	case "tenant":
		row.Part, row.Tenant = decide.PartTenant, enlist(&rb.tenants, workload.TenantName(subject))
	}
	return row
}

func bySense[T any](sense decide.Sense, floor, ceiling T) T {
	if sense == decide.AtLeast {
		return floor
	}
	return ceiling
}

// rounding keeps a whole amount within the bound.
func rounding(sense decide.Sense) workload.Rounding {
	return bySense(sense, workload.Up, workload.Down)
}

// asking returns a row's name with what its bound asks for in this round.
func (rb *rowBuilder) asking(n rowName, bound config.Bound) rowName {
	switch g := n.goal; {
	case g.period != nil:
		amount, late := rb.pace(g, n.sense)
		n.paced, n.late = amount, late
		if n.sense == decide.AtMost {
			n.allowance = rb.allowance(g)
		}
		if g.of.Moving && n.sense == decide.AtMost && bound.Value > 0 {
			n.seeks = min(max(shareOf(amount, g.total), 1), workload.One)
		} else {
			n.amount = amount
		}
	case g.of.Moving:
		n.seeks = workload.PPM(bound.Value)
	default:
		n.amount = bound.Amount(g.total, rounding(n.sense))
	}
	return n
}

// addBound adds the row of a floor or a ceiling.
func (rb *rowBuilder) addBound(n rowName, bound config.Bound) {
	n = rb.asking(n, bound)
	g := n.goal
	row := g.part
	row.Sense, row.Limit = n.sense, min(max(n.amount-g.aside, 0), maxMiningMicro)
	ofGPUs := !g.of.Moving && g.of.Kind == config.TotalJobGPUs && g.Per == ""
	switch {
	case !g.of.Moving && g.total == 0: // The row asks for nothing, but the target is still reported.
		row.Sense, row.Limit = decide.AtLeast, 0
	case n.seeks > 0 && n.sense == decide.AtMost:
		row = rb.replacing(g)
		if n.kind == config.KindCoin {
			row.Classes = rb.withPayingCoins(row)
		} else {
			row.NoJobs = g.of.OfMining() // No job lowers a coin's share of mining.
		}
		n.irreplaceable = len(row.Classes) == 0
	case ofGPUs && row.Part == decide.PartJobs && !g.filled: // The solver is fastest with this kind.
		row = decide.Row{Kind: decide.RowAIShare, Tier: row.Tier, Sense: n.sense, Measure: decide.MeasureOwned, SharePPM: bound.Value, Classes: row.Classes}
	case ofGPUs && row.Part == decide.PartTenant && n.sense == decide.AtMost && g.Scope == nil:
		// A plain ceiling on a tenant is a contract and does not yield.
		tenant := rb.tenants[row.Tenant]
		g.aside = rb.excluded.outside[tenant] + g.allocated
		row = decide.Row{Kind: decide.RowTenant, Sense: decide.AtMost, Limit: rb.left(tenant, n.amount), Tenant: row.Tenant}
	}
	rb.row(n, row)
}

// replacing returns the row of a ceiling on a moving total: a floor for other work on the devices that the use could
// have. The use thus stops only where other work takes its place. Any job lowers mining's share, wherever it runs.
func (rb *rowBuilder) replacing(g *goal) decide.Row {
	p, row := rb.problem, g.part
	usable := make([]bool, len(p.Classes))
	for _, m := range p.Mining {
		usable[m.Class] = usable[m.Class] || row.CountsCoin(m.Coin)
	}
	for _, o := range rb.offering.offers {
		for _, s := range o.segments() {
			usable[s.class] = usable[s.class] || row.CountsTenant(p.Jobs[o.job].Tenant)
		}
	}
	anywhere := row.Part == decide.PartMining || rb.terms.offsets && !g.Mines()
	row.Classes = slices.DeleteFunc(rb.inventory.listed(row.Classes), func(ci int) bool { return !usable[ci] && !anywhere })
	row.Sense, row.Others = decide.AtLeast, true
	row.Measure, row.Tier = decide.MeasureDevices, tierOf(g.Tier, inDevices)
	return row
}

// slack returns by how much a use's amount keeps the row's bound, in millionths of its unit.
func (n rowName) slack(part, total int64) int64 {
	above := (min(part, maxMiningMicro)-n.amount)*decide.PPM - int64(n.seeks)*min(total, maxMiningMicro)
	if n.sense == decide.AtMost {
		return -above
	}
	return above
}
