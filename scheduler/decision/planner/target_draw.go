package planner

import (
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// The solver counts the watts that work may draw, as caps need. A target counts the watts that the books will hold.

// drawDeadband is the share of the jobs' measured draw that a target must have to spare before it lets a measured job
// stop or resume. A draw that wavers around the bound would otherwise stop and start the same job.
const drawDeadband = 5 * workload.One / 100

// jobLoadTime is how long a job below a third of its rated draw may still be loading its data. It counts as unmeasured
// meanwhile, or a floor would start further jobs and soon stop them.
const jobLoadTime = 10 * time.Minute

// booksFilter says which entries of the books count for a goal. It returns nil for devices at every instant, as
// their result is the count of orders.
func (b *Board) booksFilter(g *goal) *state.TargetFilter {
	if !b.View.Has(state.FeatureBookedTargets) || g.Measure == config.MeasureDevices && (g.Per == "" || g.total == 0 && !g.of.Moving) {
		return nil
	}
	f := &state.TargetFilter{Use: g.Use, OwnOnly: g.of.OwnOnly}
	if g.Scope != nil {
		f.Site, f.Hall = g.Scope.Site, g.Scope.Hall
	}
	if g.Measure == config.MeasureDevices || g.Scope != nil && g.Scope.Model != "" {
		f.Models = b.countedModels(g)
	}
	if g.of.Moving {
		f.Total = g.totalUses()
	}
	return f
}

// countedModels lists the models of a goal's classes, and those of the same kinds outside the decision.
func (b *Board) countedModels(g *goal) (models []workload.ModelName) {
	kinds := map[workload.DeviceKind]bool{}
	for _, ci := range b.inventory.listed(g.part.Classes) {
		models = append(models, b.inventory.classes[ci].key.model)
		kinds[b.inventory.classes[ci].kind] = true
	}
	for _, d := range b.inventory.asideKind {
		decided := slices.ContainsFunc(b.inventory.classes, func(c class) bool { return c.key.model == d.Model })
		if !decided && kinds[d.Kind] && d.In(g.Scope) {
			models = append(models, d.Model)
		}
	}
	slices.Sort(models)
	return slices.Compact(models)
}

// totalUses lists the uses in a moving total.
func (g *goal) totalUses() []workload.UseKind {
	if g.of.OfMining() {
		return []workload.UseKind{workload.Mining}
	}
	return []workload.UseKind{workload.Mining, workload.Training}
}

// bookedDraws holds what the books count for one device at work.
type bookedDraws struct {
	// nodeIdle is each class's mean share of its nodes' idle draw, which the books give to the device's use.
	nodeIdle []int64
	// measured is each offer's measured draw at full speed, or 0.
	measured []workload.BoardWatts
}

// bookedDraws reads the measurements once for all targets of power.
func (rb *rowBuilder) bookedDraws() *bookedDraws {
	if rb.draws != nil {
		return rb.draws
	}
	s := rb.inventory
	rb.draws = &bookedDraws{nodeIdle: make([]int64, len(s.classes)), measured: make([]workload.BoardWatts, len(rb.offering.offers))}
	for ci, c := range s.classes {
		var sum workload.BoardWatts
		for _, i := range c.devices {
			sum += s.states[i].NodeDraw.Idle
		}
		rb.draws.nodeIdle[ci] = (sum / workload.BoardWatts(max(len(c.devices), 1))).AtMeter(c.pue)
	}
	for f, o := range rb.offering.offers {
		j, c := rb.View.Jobs.Ref(rb.offering.jobs[o.job]), &s.classes[o.class]
		a, _ := j.Current()
		watts := rb.measuredDraw(j, c.key.model)
		loading := j.Phase == workload.Active && rb.Now.Sub(a.Started) < jobLoadTime && 3*watts.AtMeter(c.pue) < o.money.Watts-c.nodeRise
		if !loading {
			rb.draws.measured[f] = watts
		}
	}
	rb.draws.expectOverdraw(s, rb.offering.offers)
	return rb.draws
}

// expectOverdraw counts an unmeasured job like the heaviest of its class, if that one exceeds the profile. A ceiling
// would otherwise start and stop each queued job in turn.
func (d *bookedDraws) expectOverdraw(in *inventory, offers []offer) {
	heaviest := make([]workload.BoardWatts, len(in.classes))
	for f, o := range offers {
		heaviest[o.class] = max(heaviest[o.class], d.measured[f])
	}
	for f, o := range offers {
		if c := &in.classes[o.class]; d.measured[f] == 0 && heaviest[o.class].AtMeter(c.pue)+c.nodeRise > o.money.Watts {
			d.measured[f] = heaviest[o.class]
		}
	}
}

// jobWatts returns the draw of one device of an offer. A job counts by its profile until it is measured.
func (d *bookedDraws) jobWatts(in *inventory, f int, s segment) int64 {
	c, watts := &in.classes[s.class], s.money.Watts
	if d.measured[f] > 0 {
		watts = d.measured[f].AtMeter(c.pue) + c.nodeRise
		if p := in.Policy.JobProfile(c.key.model); p != nil && p.Training != nil && s.money.Watts < p.Training.Power.AtMeter(c.pue)+c.nodeRise {
			watts = min(watts, s.money.Watts) // A power limit slows the job.
		}
	}
	return watts + d.nodeIdle[s.class]
}

// bookedAmount is amountOf as the books will count it.
func (b *Board) bookedAmount(g *goal, row decide.Row, plan decide.Plan) (sum int64) {
	if g.draws == nil {
		return b.amountOf(row, plan) - b.liftedRevenue(row, plan)
	}
	for k, cell := range plan.Cells {
		if m, n := &b.Problem.Mining[k], cell.Keep+cell.Enter; n > 0 && b.countsCell(row, k) {
			sum += n * (m.WattsMeter + g.draws.nodeIdle[m.Class])
		}
	}
	for _, f := range plan.Jobs {
		if f == decide.None || !b.countsOffer(row, f) {
			continue
		}
		for _, s := range b.offering.offers[f].segments() {
			if b.inRowScope(row, s.class) {
				sum += int64(s.width) * g.draws.jobWatts(b.inventory, f, s)
			}
		}
	}
	return sum
}

// liftedRevenue returns what a row counts for a plan's miners beyond their income, such as the lead of a trial.
func (b *Board) liftedRevenue(row decide.Row, plan decide.Plan) (sum int64) {
	for k, cell := range plan.Cells {
		if n := cell.Keep + cell.Enter; n > 0 && row.Measure == decide.MeasureRevenue && b.countsCell(row, k) {
			sum += n * b.mining.lift(&b.Problem, k)
		}
	}
	return sum
}

// presentWork returns the plan that changes nothing.
func (b *Board) presentWork() decide.Plan {
	plan := decide.Plan{Cells: make([]decide.CellPlan, len(b.Problem.Mining))}
	for k, m := range b.Problem.Mining {
		plan.Cells[k].Keep = m.Current
	}
	for _, j := range b.Problem.Jobs {
		plan.Jobs = append(plan.Jobs, j.Current)
	}
	return plan
}

// furtherWork lists each way to mine and each queued job's offers. It serves for sums, and is no valid plan.
func (b *Board) furtherWork() decide.Plan {
	plan := decide.Plan{Cells: make([]decide.CellPlan, len(b.Problem.Mining))}
	for k, m := range b.Problem.Mining {
		plan.Cells[k].Enter = b.Problem.Classes[m.Class].Devices - m.Current
	}
	for f, o := range b.Problem.Offers {
		if b.Problem.Jobs[o.Job].Current == decide.None {
			plan.Jobs = append(plan.Jobs, f)
		}
	}
	return plan
}

// boundsWatts reports whether a row keeps a target's amount of power.
func (n rowName) boundsWatts() bool {
	return n.goal != nil && n.goal.draws != nil && n.seeks == 0 && n.amount > n.goal.aside && n.goal.total > 0
}

// inSolverWatts converts booked watts by the ratio that some work has.
func (b *Board) inSolverWatts(g *goal, watts int64, work decide.Plan, round workload.Rounding) int64 {
	booked := b.bookedAmount(g, g.part, work)
	if booked == 0 {
		return watts
	}
	return workload.MulDiv(watts, b.amountOf(g.part, work), booked, round)
}

// withBookedLimits converts the targets' amounts of power to the solver's watts. The present work keeps the new limit
// exactly if its booked draw keeps the bound.
func (b *Board) withBookedLimits() *Board {
	for i, n := range b.rows {
		if !n.boundsWatts() {
			continue
		}
		g, present := n.goal, b.presentWork()
		limit := b.inSolverWatts(g, n.amount-g.aside, present, rounding(n.sense))
		if more := n.amount - g.aside - b.bookedAmount(g, g.part, present); more > 0 {
			limit = b.amountOf(g.part, present) + b.inSolverWatts(g, more, b.furtherWork(), rounding(n.sense))
		}
		if limit = min(limit, maxMiningMicro); limit != b.Problem.Rows[i].Limit {
			rows := slices.Clone(b.Problem.Rows)
			rows[i].Limit = limit
			b = b.withRows(rows)
		}
	}
	return b
}

// tightenedLimit returns a stricter limit for a row if a plan keeps it, but misses the bound in booked watts.
func (b *Board) tightenedLimit(i int, plan decide.Plan) int64 {
	n := b.rows[i]
	slack := b.steadySlack(n, plan)
	if slack >= 0 {
		return b.Problem.Rows[i].Limit
	}
	step := b.inSolverWatts(n.goal, workload.MulDiv(-slack, 1, decide.PPM, workload.Up), plan, workload.Up)
	return max(b.amountOf(n.goal.part, plan)+bySense(n.sense, step, -step), 0)
}

// steadySlack is the part of a row's slack that a plan may spend without a later round undoing it.
func (b *Board) steadySlack(n rowName, plan decide.Plan) int64 {
	slack := b.slackBeyondDeadband(n, plan)
	if n.pacesJobs() && b.startsCountedJob(n.goal, plan) {
		return min(slack, b.startSlack(n, plan))
	}
	return slack
}

// slackBeyondDeadband is a row's slack under a plan, less the deadband if the plan spends slack on a measured job.
func (b *Board) slackBeyondDeadband(n rowName, plan decide.Plan) int64 {
	g := n.goal
	slack := n.slack(b.reached(g, plan))
	if g.draws == nil {
		return slack
	}
	effect := func(f int) int64 { // It is what a measured job adds to the slack.
		if f == decide.None || g.draws.measured[f] == 0 {
			return 0
		}
		return n.slack(b.reached(g, decide.Plan{Jobs: []int{f}})) - n.slack(b.reached(g, decide.Plan{}))
	}
	spends, measured := false, int64(0)
	for pos, f := range plan.Jobs {
		planned := effect(f)
		spends = spends || planned < effect(b.Problem.Jobs[pos].Current)
		measured += max(planned, -planned)
	}
	if !spends {
		return slack
	}
	// The deadband never asks for more than the present work. One watt allows for rounding.
	spare := max(n.slack(b.reached(g, b.presentWork()))-decide.PPM, 0)
	return slack - min(drawDeadband.Of(measured, workload.Up), spare)
}
