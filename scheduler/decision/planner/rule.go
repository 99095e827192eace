package planner

import (
	"github.com/sluice-project/sluice/scheduler/decision/baseline"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// Rule is a strategy that a replay compares with the leader's. The zero value is the leader's own. Every rule
// keeps caps, bans, quotas, targets and dwell.
type Rule struct {
	// Myopic takes what pays in this hour: quotas, peaks and switches have no price, and no job waits for cheaper
	// hours.
	Myopic bool
	// Threshold is the gain, as a share of its gross, for which a myopic rule takes up mining.
	Threshold workload.PPM
	// Heedless decides as if energy were free.
	Heedless bool
	// FixedUses gives each GPU one use. Those in MiningGPUs only mine, and all others run jobs or idle.
	FixedUses  bool
	MiningGPUs map[workload.DeviceID]bool
	// JobsAtAnyPrice starts jobs whatever their energy costs, by arrival with backfill, as a batch scheduler does.
	JobsAtAnyPrice bool
	// DailyBudget spends a quota evenly over its days; see daily_budget.go.
	DailyBudget bool
	// IgnoresPeaks and IgnoresOffers decide as if the site had no demand charge, and no offer from the grid. The
	// books count both all the same.
	IgnoresPeaks, IgnoresOffers bool
	// Operator limits miners as the hall without Sluice does; see package baseline. With SharesPower they may use the power
	// of idle GPUs.
	Operator, SharesPower bool
	// Jobs is the load that the operator expects. If it is nil, the jobs of the last week stand in.
	Jobs map[baseline.GPUGroup]baseline.JobMean
	// Batched says that a round stands for several, so it asks about one more job for each free GPU.
	Batched bool
	// Yields is hindsight: what the fleet's mining earns in each hour, in any unit.
	Yields market.Curve
	// From and Until bound a replay. A quota period that they cut short gets a proportional amount.
	From, Until workload.Instant

	budgets map[workload.SiteName]dailyBudget
	timers  map[workload.SiteName]baseline.Timers
}

// Compose builds the problem under the rule. An earlier round, which may be nil, saves time and changes no result.
func (r Rule) Compose(last *Round, v *state.View, now, wall workload.Instant) *Board {
	if last == nil {
		return compose(v, v.Policy, now, wall, terms{rule: r})
	}
	return composeAfter(last.Board, v, v.Policy, now, wall, terms{rule: r})
}

// Quota returns the quota period of a site that contains an instant, and its watt-hours.
func (r Rule) Quota(site *config.Site, at workload.Instant) (from, until workload.Instant, wattHours int64) {
	begin, end := site.QuotaPeriod(at)
	from, until = max(begin, r.From), end
	if r.Until > at {
		until = min(end, r.Until)
	}
	return from, until, workload.MulDiv(site.EnergyQuota.Amount, int64(until-from), int64(end-begin), workload.Down)
}

// excuseJobs adds to each offer the price of the energy that the rule does not hold against jobs.
func (b *Board) excuseJobs() {
	rule := b.terms.rule
	if !rule.JobsAtAnyPrice && !rule.DailyBudget {
		return
	}
	for i := range b.Problem.Offers {
		o := &b.Problem.Offers[i]
		c := &b.inventory.classes[o.Class]
		price := b.energy.quotas[c.site].MicroPerKWh
		if rule.JobsAtAnyPrice {
			price = max(b.Problem.Zones[c.key.zone].EnergyMicroPerKWh, 0) + 1 // A job without a bid still beats rest.
		}
		o.NetMicroPerHour += workload.MulDiv(price, o.WattsMeter-o.Width*c.idle.Watts, 1000, workload.Up)
	}
}
