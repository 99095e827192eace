package planner

import (
	"fmt"
	"math"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/decide/solve"
	"github.com/sluice-project/sluice/scheduler/model/targetspec"
	"github.com/sluice-project/sluice/workload"
)

// Limits of a target that are no rule or zone. Clients read these values.
const (
	LimitJobs      = "fitting jobs"
	LimitBlocked   = "blocked jobs"
	LimitProtected = "protected jobs"
	LimitDevices   = "devices"
	LimitCoins     = "minable coins"
	LimitOtherWork = "other work"
	LimitTime      = "time left"
	LimitDwell     = "Cluster.minDwell"
)

// limits names what keeps a missed target from getting closer, the main cause first.
func (r *Round) limits(rep decide.TargetReport) []string {
	b := r.Board
	row, floor := b.countedBy(rep.Row), b.Problem.Rows[rep.Row].Sense == decide.AtLeast
	if b.rows[rep.Row].irreplaceable || floor && !b.canGrow(row, r.Result.Plan) {
		return []string{r.lacking(rep.Row)}
	}
	if rep.With != decide.None {
		return []string{b.rowText(rep.With)}
	}
	out := append(r.limitingRules(rep.Row), r.limitingPromises(row, floor)...)
	if len(out) == 0 && floor { // An enumerated plan has no prices.
		out = r.limitingTenants(row)
	}
	const most = 4
	switch {
	case len(out) > most:
		return append(out[:most], fmt.Sprintf("%d more", len(out)-most))
	case len(out) > 0:
		return out
	case floor:
		return []string{r.lacking(rep.Row)}
	}
	return []string{LimitProtected} // Only work outside the decision is left to exceed a ceiling.
}

// limitingRules names the caps and rules that have a price in the proof of a row's tier.
func (r *Round) limitingRules(row int) (out []string) {
	b := r.Board
	tier := b.countedBy(row).Tier
	at := slices.IndexFunc(r.Result.Cert.Tiers, func(t decide.TierProof) bool { return t.Tier == tier })
	if at < 0 {
		return nil
	}
	for _, l := range solve.Limiting(&b.Problem, &r.Result.Cert.Tiers[at]) {
		switch l.Scope {
		case "zone":
			out = append(out, "power of "+b.zones.name(l.Index))
		case "row":
			if r.hinders(l.Index, row) {
				out = append(out, b.rowText(l.Index))
			}
		case "moves":
			out = append(out, "Cluster.maxMoves")
		}
	}
	return out
}

// limitingTenants names the tenants' limits and maximums that leave no room for a waiting job which a floor would count.
func (r *Round) limitingTenants(floor decide.Row) (out []string) {
	b, p := r.Board, &r.Board.Problem
	for i, limit := range p.Rows {
		if limit.Kind == decide.RowTenant {
			limit.Part, limit.Measure = decide.PartTenant, decide.MeasureDevices
		}
		if limit.Part != decide.PartTenant || limit.Sense != decide.AtMost {
			continue
		}
		room := limit.Limit - b.amountOf(limit, r.Result.Plan)
		for f, o := range p.Offers {
			waits := r.Result.Plan.Jobs[o.Job] == decide.None && b.countsOffer(floor, f)
			if waits && b.amountOf(limit, decide.Plan{Jobs: []int{f}}) > room {
				out = append(out, b.rowText(i))
				break
			}
		}
	}
	return out
}

// limitingPromises names the dwell and the protection that keep devices out of a floor's work, or in a ceiling's.
func (r *Round) limitingPromises(row decide.Row, floor bool) (out []string) {
	b, p := r.Board, &r.Board.Problem
	open := b.growing(row, r.Result.Plan)
	blocks := func(class int, counted bool) bool { return floor && open[class] && !counted || !floor && counted }
	dwells := false
	for ci, c := range p.Classes {
		dwells = dwells || c.Resting > 0 && blocks(ci, false)
	}
	for k, m := range p.Mining {
		dwells = dwells || m.Locked > 0 && blocks(m.Class, b.countsCell(row, k))
	}
	if dwells || floor && r.dwellHoldsPower(row) {
		out = append(out, LimitDwell)
	}
	if slices.ContainsFunc(p.Jobs, func(j decide.Job) bool {
		inTheWay := func(s decide.Segment) bool { return blocks(s.Class, b.countsOffer(row, j.Current)) }
		return (j.Protected || j.Pinned) && j.Current != decide.None && slices.ContainsFunc(p.SegmentsOf(j.Current), inTheWay)
	}) {
		out = append(out, LimitProtected)
	}
	return out
}

// dwellHoldsPower reports whether a job that a floor counts lacks power which miners keep only for their dwell.
func (r *Round) dwellHoldsPower(floor decide.Row) bool {
	b, p := r.Board, &r.Board.Problem
	held, unlocked := make([]int64, len(r.draw)), make([]int64, len(r.draw))
	for k, cell := range r.Result.Plan.Cells {
		m := &p.Mining[k]
		watts := m.WattsMeter - p.Classes[m.Class].IdleWatts
		b.addToZones(held, m.Class, m.Locked*watts)
		b.addToZones(unlocked, m.Class, (cell.Keep+cell.Enter-m.Locked)*watts)
	}
	left := b.uncounted(floor, r.Result.Plan)
	for f, o := range p.Offers {
		if r.Result.Plan.Jobs[o.Job] != decide.None || left[o.Class] == 0 || !b.countsOffer(floor, f) {
			continue
		}
		c := &p.Classes[o.Class]
		for z := c.Zone; z != decide.None; z = b.zones.parent[z] {
			lacks := r.draw[z] - unlocked[z] + o.WattsMeter - o.Width*c.IdleWatts - b.headroom.capW[z]
			if b.headroom.capW[z] >= 0 && lacks > 0 && lacks <= held[z] {
				return true
			}
		}
	}
	return false
}

// hinders reports whether another row can keep a target's row from its bound. The proof also prices the rows of stronger
// tiers that have nothing to do with it, such as a floor for ASICs beside one for jobs with power to spare.
func (r *Round) hinders(other, row int) bool {
	b := r.Board
	if b.rows[row].agreesWith(b.rows[other]) {
		return false
	}
	theirs := b.Problem.Rows[other]
	if b.rows[other].goal == nil || theirs.Sense != decide.AtLeast || b.Problem.Rows[row].Sense != decide.AtLeast {
		return true
	}
	left := b.uncounted(b.countedBy(row), r.Result.Plan)
	var watts int64
	growing := b.growing(b.countedBy(row), r.Result.Plan)
	for ci, grows := range growing {
		if grows {
			watts += left[ci] * b.headroomStep(ci)
		}
	}
	for ci, grows := range growing {
		if !grows {
			continue
		}
		if full, _ := r.zoneWithout(ci, watts); full != decide.None || b.inRowScope(theirs, ci) {
			return true
		}
	}
	return false
}

// agreesWith reports whether two rows are targets that push the same work in the same direction.
func (n rowName) agreesWith(o rowName) bool {
	if n.goal == nil || o.goal == nil || n.goal.scope() != o.goal.scope() {
		return false
	}
	forJobs := func(n rowName) bool {
		return n.goal.Use == bySense(n.sense, targetspec.Training, targetspec.Mining)
	}
	return n.goal.Use == o.goal.Use && n.sense == o.sense || forJobs(n) && forJobs(o)
}

// lacking names what a floor has run out of: work or devices.
func (r *Round) lacking(i int) string {
	b := r.Board
	row, mines := b.countedBy(i), b.rows[i].goal.Mines()
	if row.Others {
		return LimitOtherWork
	}
	left, open, room := b.uncounted(row, r.Result.Plan), b.growing(row, r.Result.Plan), false
	for _, ci := range b.inventory.listed(row.Classes) {
		c := &b.inventory.classes[ci]
		if mines && c.banned != "" {
			return "Calendar/" + c.banned
		}
		if open[ci] { // A gang or a miner may exceed a cap that has no price.
			if z, _ := r.fullZone(ci); z != decide.None {
				return "power of " + b.zones.name(z)
			}
		}
		room = room || left[ci] > 0 && c.trainable()
	}
	switch {
	case mines && b.amountOf(row, r.Result.Plan) == 0:
		return LimitCoins
	case mines || !room:
		return LimitDevices
	}
	for id, why := range b.offering.waits { // Any such job gives the same answer.
		if why.Code != workload.CodeNoFit && (row.Part == decide.PartJobs || b.View.Jobs.Ref(id).Spec.Tenant == b.tenants[row.Tenant]) {
			return LimitBlocked
		}
	}
	return LimitJobs
}

// canGrow reports whether more devices could do the work that a row counts, if no rule stood in the way.
func (b *Board) canGrow(row decide.Row, plan decide.Plan) bool {
	return slices.Contains(b.growing(row, plan), true)
}

// growing marks the classes that have both further work for a row and devices to do it.
func (b *Board) growing(row decide.Row, plan decide.Plan) []bool {
	p, left := &b.Problem, b.uncounted(row, plan)
	open := make([]bool, len(p.Classes))
	for k, m := range p.Mining {
		open[m.Class] = open[m.Class] || left[m.Class] > 0 && !m.Banned && b.countsCell(row, k)
	}
	lowest := b.lowestPay(row, plan)
	for f, o := range p.Offers {
		for _, s := range b.offering.offers[f].segments() {
			paysMore := lowest != nil && o.Revenue()/o.Width > lowest[s.class]
			if open[s.class] || left[s.class] == 0 && !paysMore || !b.countsOffer(row, f) {
				continue
			}
			runs := plan.Jobs[o.Job]
			open[s.class] = runs == decide.None || o.Width > p.Offers[runs].Width || !b.countsOffer(row, runs)
		}
	}
	return open
}

// lowestPay returns the least that a plan's jobs pay for one device of each class. A row of revenue also grows if a
// better paying job takes such a device. The result is nil for other rows.
func (b *Board) lowestPay(row decide.Row, plan decide.Plan) []int64 {
	if row.Measure != decide.MeasureRevenue {
		return nil
	}
	lowest := slices.Repeat([]int64{math.MaxInt64}, len(b.Problem.Classes))
	for _, f := range plan.Jobs {
		if f == decide.None {
			continue
		}
		o := &b.Problem.Offers[f]
		for _, s := range b.Problem.SegmentsOf(f) {
			lowest[s.Class] = min(lowest[s.Class], o.Revenue()/o.Width)
		}
	}
	return lowest
}

// uncounted returns the devices of each class that do no work which a row counts.
func (b *Board) uncounted(row decide.Row, plan decide.Plan) []int64 {
	p := &b.Problem
	left := make([]int64, len(p.Classes))
	for ci, c := range p.Classes {
		left[ci] = c.Devices
	}
	for k, cell := range plan.Cells {
		if b.countsCell(row, k) {
			left[p.Mining[k].Class] -= cell.Keep + cell.Enter
		}
	}
	for _, f := range plan.Jobs {
		if f != decide.None && b.countsOffer(row, f) {
			for _, s := range p.SegmentsOf(f) {
				left[s.Class] -= s.Width
			}
		}
	}
	return left
}
