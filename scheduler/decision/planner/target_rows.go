package planner

import (
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// A target's row bounds an amount of work, and never a ratio. Parking other work therefore brings no row closer.

// goal is a target in the numbers of one round.
type goal struct {
	*config.Target
	min, max workload.PPM // A negative bound is none.
	// part selects the work of the target's use. aside is its amount outside the decision.
	part  decide.Row
	aside int64
	// moving says that the total is the work of the plan. Otherwise it is total.
	moving bool
	total  int64
	whole  string // whole names the total.
}

func (rb *rowBuilder) addTarget(doc config.Key, t *config.Target) {
	if Unsupported(config.Document{Target: t}) != "" {
		return // stored by hand or by a later version; listed as such on the targets page
	}
	lo, hi, hasMin, hasMax := t.BoundsAt(rb.Now, TargetZone(rb.Policy.Set, t))
	classes, ok := rb.inventory.scopeOf(t.Scope)
	if ok && t.Use != allTrain {
		classes, ok = rb.inventory.withoutFailing(classes)
	}
	if !ok || (!hasMin && !hasMax) {
		return
	}
	g := &goal{Target: t, min: -1, max: -1, part: rb.partOf(t, classes)}
	rb.setTotal(g)
	if hasMin {
		g.min = lo
		rb.addBound(rowName{kind: doc.Kind, name: doc.Name, goal: g, sense: decide.AtLeast}, lo)
	}
	if hasMax {
		g.max = hi
		rb.addBound(rowName{kind: doc.Kind, name: doc.Name, goal: g, sense: decide.AtMost}, hi)
	}
}

// partOf returns a target's row without its bound.
func (rb *rowBuilder) partOf(t *config.Target, classes []int) decide.Row {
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

func (g *goal) mines() bool {
	return g.part.Part == decide.PartMining || g.part.Part == decide.PartCoin
}

// rounding keeps a whole amount within the bound.
func rounding(sense decide.Sense) workload.Rounding {
	if sense == decide.AtLeast {
		return workload.Up
	}
	return workload.Down
}

// addBound adds the row of a floor or a ceiling.
func (rb *rowBuilder) addBound(n rowName, share workload.PPM) {
	g := n.goal
	if g.moving {
		n.seeks = share
	} else {
		n.amount = share.Of(g.total, rounding(n.sense))
	}
	row := g.part
	row.Sense, row.Limit = n.sense, min(max(n.amount-g.aside, 0), maxMiningMicro)
	ofGPUs := !g.moving && g.Measure == config.MeasureDevices
	switch {
	case !g.moving && g.total == 0: // The row asks for nothing, but the target is still reported.
		row.Sense, row.Limit = decide.AtLeast, 0
	case n.seeks > 0 && n.sense == decide.AtMost:
		row = rb.replacing(g)
	case ofGPUs && row.Part == decide.PartJobs: // The solver is fastest with this kind.
		row = decide.Row{Kind: decide.RowAIShare, Tier: row.Tier, Sense: n.sense, Measure: decide.MeasureOwned, SharePPM: int64(share), Classes: row.Classes}
	case ofGPUs && row.Part == decide.PartTenant && n.sense == decide.AtMost && g.Scope == nil:
		// A plain ceiling on a tenant is a contract and does not yield.
		tenant := rb.tenants[row.Tenant]
		g.aside = rb.excluded.outside[tenant]
		row = decide.Row{Kind: decide.RowTenant, Sense: decide.AtMost, Limit: rb.left(tenant, n.amount), Tenant: row.Tenant}
	}
	rb.row(n, row)
}

// replacing returns the row of a ceiling on a moving total: a floor for other work on the devices that the use could
// have. The use thus stops only where other work takes its place.
func (rb *rowBuilder) replacing(g *goal) decide.Row {
	p, row := rb.problem, g.part
	usable := make([]bool, len(p.Classes))
	for _, m := range p.Mining {
		usable[m.Class] = usable[m.Class] || row.CountsCoin(m.Coin)
	}
	for _, o := range p.Offers {
		usable[o.Class] = usable[o.Class] || row.CountsTenant(p.Jobs[o.Job].Tenant)
	}
	row.Classes = slices.DeleteFunc(rb.inventory.listed(row.Classes), func(ci int) bool { return !usable[ci] })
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
