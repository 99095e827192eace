package planner

import (
	"time"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/decide"
	"github.com/sluice-project/sluice/scheduler/lookahead"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

const (
	// delayCost is what an hour of delay costs the owner, as a share of all that the job pays.
	// A job of low priority waits for any saving.
	delayCost workload.PPM = 200
	// laterMargin is the least time that a job which has waited keeps before its latest start.
	laterMargin = time.Hour
)

// later finds the jobs that had better wait for cheaper hours.
type later struct {
	*base
	stock  *stock
	paces  *paces
	values *values

	free  []int // by class: devices that no job holds; nil where no job may wait
	costs []*lookahead.Costs
	// tight: no more jobs begin to wait. Those that do go on, or all would start in the dear hours.
	tight bool
}

// newLater lets jobs wait only while devices are plenty and no target asks for jobs: a job that
// waits then finds room, and takes none from another.
func newLater(in *base, s *stock, ps *paces, q *queue, v *values) *later {
	l := &later{base: in, stock: s, paces: ps, values: v}
	if len(in.terms.sights) == 0 || in.terms.later {
		return l
	}
	for d := range in.Policy.OfKind(config.KindTarget) {
		if _, _, floor, _ := d.Target.BoundsAt(in.Now, TargetZone(in.Policy, d.Target)); floor {
			return l
		}
	}
	free, all, wanted := make([]int, len(s.classes)), 0, 0
	for i, c := range s.classes {
		if c.trainable() {
			free[i], all = len(c.devices), all+len(c.devices)
		}
	}
	for _, id := range in.active {
		a, _ := in.View.Jobs.Ref(id).Current()
		wanted += len(a.Devices)
		for _, dev := range a.Devices {
			if i, inside := s.place[dev]; inside {
				free[s.units[i].class]--
			}
		}
	}
	for _, k := range q.kins {
		wanted += len(k.members) * narrowest(k.spec.Gang)
	}
	if all == 0 || wanted > all {
		return l
	}
	l.tight = 3*wanted > 2*all
	l.free, l.costs = free, make([]*lookahead.Costs, len(s.classes))
	for ci, c := range s.classes {
		ahead, sees := in.terms.sights[c.site]
		if money, trains := ps.training(ci, 0, 0); sees && trains && c.trainable() {
			l.costs[ci] = ahead.future.Costs(s.modesOf(ci), money.Watts, 0)
		}
	}
	return l
}

// waits says why a queued job had better start later, if so. Its deadline and its time limit
// tell how long it may; published prices alone tell what that saves.
func (l *later) waits(j *state.Job) (workload.Reason, bool) {
	spec := &j.Spec
	if l.free == nil || spec.Value.Deadline == 0 || spec.Limits.Time == 0 || spec.Value.Priority == workload.High {
		return workload.Reason{}, false
	}
	if t := l.Policy.Tenant(spec.Tenant); t != nil && (t.Guarantee > 0 || t.Borrow > 0) {
		return workload.Reason{}, false // its jobs could all want the same hours of a limit
	}
	best, gain, gross, width := decide.None, workload.Rate(0), workload.Rate(0), narrowest(spec.Gang)
	for ci, c := range l.stock.classes {
		if l.free[ci] < width || !l.stock.trains(*spec, c) {
			continue
		}
		if m, ok := l.paces.training(ci, market.Bid(l.Policy, *spec), 0); ok && (best == decide.None || m.Net()-l.values.others[ci] > gain) {
			best, gain, gross = ci, m.Net()-l.values.others[ci], m.Gross
		}
	}
	if best == decide.None || l.costs[best] == nil || (j.Reason.Code != workload.CodeLater && (l.tight || l.free[best] < 2*width)) {
		return workload.Reason{}, false
	}
	left := runLeft(j, l.Wall)
	latest := spec.Value.Deadline - l.Now - left - max(workload.Instant(laterMargin.Milliseconds()), left/4)
	delay := delayCost.Of(int64(gross.Over(int64(left), workload.Up)), workload.Up)
	if spec.Value.Priority == workload.Low {
		delay = 1
	}
	now, _ := l.costs[best].From(0, int64(left/1000))
	then, known := l.costs[best].Cheapest(0, int64(latest/1000), int64(left/1000), delay, false)
	if !known || then.Start == 0 {
		return workload.Reason{}, false
	}
	return workload.Why(workload.CodeLater, workload.When("starts about", l.Now-l.Now%1000+workload.Instant(then.Start*1000)),
		workload.Amount("saves", workload.Money((now.Cost-then.Cost)*int64(width)))), true
}
