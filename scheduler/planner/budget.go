package planner

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/decide"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// A tenant's budget bounds what its jobs pay in a month. Nothing that runs is ever
// stopped for it, so that no work is lost: a job starts only where all that it can
// still cost fits what is left beside the jobs that run, in this month and in any
// later one. That is its price until its time limit ends, or for good without one.

// dues are what something can cost in this month, and at most in a later one.
type dues struct{ now, later workload.Money }

func (d dues) times(n int) dues {
	return dues{workload.Money(workload.MulDiv(int64(d.now), int64(n), 1, workload.Up)), workload.Money(workload.MulDiv(int64(d.later), int64(n), 1, workload.Up))}
}

func (d dues) plus(o dues) dues {
	return dues{workload.Money(workload.AddClamped(int64(d.now), int64(o.now))), workload.Money(workload.AddClamped(int64(d.later), int64(o.later)))}
}

func (d dues) less(o dues) dues { return dues{d.now - o.now, d.later - o.later} }

// fits reports whether dues can be paid from what is left; what costs nothing always can.
func (d dues) fits(left dues) bool {
	return (d.now == 0 || d.now <= left.now) && (d.later == 0 || d.later <= left.later)
}

// Budget is how a tenant stands this month.
type Budget struct {
	Amount workload.Money
	Spent  workload.Money
	Until  workload.Instant

	committed dues // what the jobs that run can still cost
}

// Committed is what the jobs that run can still cost this month.
func (u Budget) Committed() workload.Money { return u.committed.now }

// left is what jobs that start may cost.
func (u Budget) left() dues { return dues{u.Amount - u.Spent, u.Amount}.less(u.committed) }

// Budgets are those of all tenants that have one.
func Budgets(v *state.View, policy *config.Set, now, wall workload.Instant) map[workload.TenantName]Budget {
	var out map[workload.TenantName]Budget
	from, until := policy.Month(now)
	for d := range policy.OfKind(config.KindTenant) {
		if d.Tenant.Budget == nil {
			continue
		}
		if out == nil {
			out = map[workload.TenantName]Budget{}
		}
		u := Budget{Amount: workload.Money(d.Tenant.Budget.Micro), Until: until}
		if v.Book != nil {
			u.Spent = v.Book.Spent[workload.TenantName(d.Name)]
		}
		out[workload.TenantName(d.Name)] = u
	}
	if out == nil {
		return nil
	}
	hour := max(now-now%workload.HourMillis, from)
	for _, d := range v.Devices.All() { // sums: order does not matter
		u, has := out[d.Work.Tenant]
		if !has || d.Assigned.Kind != workload.Training {
			continue
		}
		if d.Use.Kind == workload.Training { // the accounts have what it cost before
			u.Spent += d.Work.Rate.Over(int64(max(now-max(hour, d.Since), 0)), workload.Down)
		}
		j := v.Jobs.At(d.Assigned.Job)
		u.committed = u.committed.plus(duesOf(&j, d.Work.Rate, now, until, wall))
		out[d.Work.Tenant] = u
	}
	for _, j := range v.Jobs.Refs() { // sums: order does not matter
		if u, has := out[j.Spec.Tenant]; has && j.Phase != workload.Active && prepaid(j, wall) {
			rate := market.Bid(policy, j.Spec)
			if p := policy.Profile(v.Devices.At(j.Reserved[0]).Model); p != nil && p.Training != nil {
				rate = workload.Rate(p.Training.Speed.Of(int64(rate), workload.Up))
			}
			u.committed = u.committed.plus(windowDues(j, rate, now, until, wall))
			out[j.Spec.Tenant] = u
		}
	}
	return out
}

// prepaid reports whether a budget holds a job's cost back before it starts: that of a reservation.
func prepaid(j *state.Job, wall workload.Instant) bool {
	_, until := j.Spec.Window()
	return len(j.Reserved) > 0 && wall < until
}

// windowDues is what the devices of a reservation can cost, each at a rate.
func windowDues(j *state.Job, rate workload.Rate, now, until, wall workload.Instant) dues {
	return duesOf(j, rate, min(now+max(j.Spec.NotBefore-wall, 0), until), until, wall).times(j.Spec.Gang.GPUs)
}

// longestMonth has a clock change in it.
const longestMonth = (31*24 + 1) * workload.HourMillis

// duesOf is what a device can still cost a job that pays a rate for it.
func duesOf(j *state.Job, rate workload.Rate, now, until, wall workload.Instant) dues {
	rest, later := int64(until-now), int64(longestMonth)
	if j.Spec.Limits.Time > 0 {
		left := int64(runLeft(j, wall))
		later = min(later, max(left-rest, 0))
		rest = min(rest, left)
	}
	return dues{rate.Over(max(rest, 0), workload.Up), rate.Over(later, workload.Up)}
}

// budgets is how the tenants that have one stand in this round.
type budgets struct {
	*base

	byTenant map[workload.TenantName]Budget
}

// costOf is what a job can cost its tenant on devices that bring so much; nothing
// where that has no budget.
func (bs *budgets) costOf(j *state.Job, money market.Money, width int) dues {
	u, has := bs.byTenant[j.Spec.Tenant]
	if !has || prepaid(j, bs.Wall) {
		return dues{}
	}
	return duesOf(j, money.Gross, bs.Now, u.Until, bs.Wall).times(width)
}

// whyBudget says that a job could pass its tenant's budget, of which so much is left
// for it.
func (bs *budgets) whyBudget(j *state.Job, cost, left dues) workload.Reason {
	u := bs.byTenant[j.Spec.Tenant]
	month, could, has := "this month", cost.now, left.now
	if cost.now <= left.now {
		month, could, has = "in a later month", cost.later, left.later
	}
	figures := []workload.Figure{workload.Amount("could cost "+month, could), workload.Amount("left for it", max(has, 0)), workload.Amount("budget", u.Amount),
		workload.Amount("spent", u.Spent), workload.When("until", u.Until)}
	if j.Spec.Limits.Time == 0 {
		figures = append(figures, workload.Name("would cost less with", "limits.time"))
	}
	return workload.Why(workload.CodeBudget, figures...)
}

// leastCost is the least that a job can cost on any class that suits it.
func (b *Board) leastCost(j *state.Job) dues {
	least := dues{}
	for ci, c := range b.stock.classes {
		if !b.stock.trains(j.Spec, c) {
			continue
		}
		money, _ := b.paces.training(ci, market.Bid(b.Policy, j.Spec), b.flexOf(j.Spec))
		if cost := b.budgets.costOf(j, money, narrowest(j.Spec.Gang)); least == (dues{}) || cost.now+cost.later < least.now+least.later {
			least = cost
		}
	}
	return least
}

// starting lists the queued jobs that the round starts, by position, the strongest first.
func (r *Round) starting() []int {
	b := r.Board
	var out []int
	for pos := range b.offering.jobs {
		if b.Problem.Jobs[pos].Current == decide.None && len(r.Jobs[pos]) > 0 {
			out = append(out, pos)
		}
	}
	slices.SortStableFunc(out, func(x, y int) int {
		return stronger(b.queue.memberOf(b.offering.jobs[x]), b.queue.memberOf(b.offering.jobs[y]))
	})
	return out
}

// overspent finds the tenants whose budgets do not carry together what the round
// would start. The strongest of those jobs start; the tenant's others wait for the
// next round, which knows what is left then.
func (r *Round) overspent() map[workload.JobID]workload.Reason {
	b := r.Board
	if len(b.budgets.byTenant) == 0 {
		return nil
	}
	left, kept, over := map[workload.TenantName]dues{}, map[workload.JobID]bool{}, map[workload.TenantName]bool{}
	for tenant, u := range b.budgets.byTenant { // a map again: order does not matter
		left[tenant] = u.left()
	}
	for _, pos := range r.starting() {
		j := b.View.Jobs.At(b.offering.jobs[pos])
		rest, has := left[j.Spec.Tenant]
		if !has {
			continue
		}
		if cost := b.budgets.costOf(&j, b.offering.offers[r.Placed.Uses[r.Jobs[pos][0]].Index].money, len(r.Jobs[pos])); cost.fits(rest) {
			left[j.Spec.Tenant], kept[j.ID] = rest.less(cost), true
		} else {
			over[j.Spec.Tenant] = true
		}
	}
	out := map[workload.JobID]workload.Reason{}
	for pos, id := range b.offering.jobs {
		if j := b.View.Jobs.At(id); over[j.Spec.Tenant] && !kept[id] && b.Problem.Jobs[pos].Current == decide.None {
			out[id] = b.budgets.whyBudget(&j, b.leastCost(&j), left[j.Spec.Tenant])
		}
	}
	return out
}

// purse is what the round's starts leave of the budgets.
func (r *Round) purse() map[workload.TenantName]dues {
	b := r.Board
	var out map[workload.TenantName]dues
	for tenant, u := range b.budgets.byTenant { // a map again: order does not matter
		if out == nil {
			out = map[workload.TenantName]dues{}
		}
		out[tenant] = u.left()
	}
	for pos, id := range b.offering.jobs {
		if j := b.View.Jobs.At(id); len(r.Jobs[pos]) > 0 && b.Problem.Jobs[pos].Current == decide.None {
			if left, has := out[j.Spec.Tenant]; has {
				out[j.Spec.Tenant] = left.less(b.budgets.costOf(&j, b.offering.offers[r.Placed.Uses[r.Jobs[pos][0]].Index].money, len(r.Jobs[pos])))
			}
		}
	}
	return out
}
