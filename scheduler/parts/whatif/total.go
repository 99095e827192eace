package whatif

import (
	"fmt"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/targetspec"
	"github.com/sluice-project/sluice/scheduler/parts/policy/change"
	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/workload"
)

const (
	// maxDevicesForExactTotal is the largest fleet that plays a short change whole, although it has a sample.
	maxDevicesForExactTotal = 20_000
	// minSamples and maxSamples bound the number of days sampled to estimate a long-lasting target's cost.
	minSamples, maxSamples = 3, 12
	// weekOfSamples has each weekday, and the last day.
	weekOfSamples = 8
)

// effectPeriod is the period in which a policy change has an effect.
type effectPeriod struct {
	begins, ends      workload.Instant
	endsWithGlidePath bool // The change is permanent, and the period ends with the last point of a glide path.
	targetsOnly       bool
}

// effectPeriodOf returns the period in which a change has an effect. ok is false if the change is permanent and has no
// glide path.
func effectPeriodOf(before *config.Set, c change.Change, now workload.Instant) (t effectPeriod, ok bool) {
	t = effectPeriod{begins: now + maxLookahead, targetsOnly: true}
	bounded := true
	for _, changed := range c.Diff {
		t.targetsOnly = t.targetsOnly && changed.Key.Kind == config.KindTarget
		for _, policy := range []*config.Set{before, c.After} {
			d, exists := policy.Get(changed.Key)
			if !exists {
				continue
			}
			begins, ends := documentEffectPeriod(policy, d, now)
			if last := glidePathEnd(policy, d); policy == c.After && ends == 0 && last > now {
				ends, t.endsWithGlidePath = last, true
			}
			bounded = bounded && ends != 0
			t.begins, t.ends = min(t.begins, max(begins, now)), max(t.ends, ends)
		}
	}
	return t, (bounded || t.endsWithGlidePath) && t.ends > t.begins && t.ends <= now+maxLookahead
}

// documentEffectPeriod returns when a policy document's effect begins and ends. ends is 0 if the effect is permanent.
func documentEffectPeriod(policy *config.Set, d config.Document, now workload.Instant) (begins, ends workload.Instant) {
	switch {
	case d.Override != nil:
		return d.Override.From, d.Override.Until
	case d.Target != nil:
		begins, _ = d.Target.From.Begins(targetspec.Zone(policy, d.Target))
		return begins, endOfTargetDay(policy, d.Target, d.Target.Until)
	case d.Calendar != nil:
		begins = now + maxLookahead
		for _, site := range policy.SitesUnder(d.Calendar, "") {
			zone := site.Site.Location()
			edge, more := d.Calendar.NextEdge(now, zone)
			if !more || d.Calendar.ActiveAt(now, zone) {
				edge = now
			}
			begins, ends = min(begins, edge.Add(-d.Calendar.Lead())), max(ends, d.Calendar.Ended(now+maxLookahead, zone))
		}
	}
	return begins, ends
}

// glidePathEnd returns the end of the day of a glide path's last point, or 0 for another document.
func glidePathEnd(policy *config.Set, d config.Document) workload.Instant {
	if d.Target == nil || len(d.Target.Glide) == 0 {
		return 0
	}
	return endOfTargetDay(policy, d.Target, d.Target.Glide[len(d.Target.Glide)-1].Date)
}

// endOfTargetDay returns the end of a day in a target's zone, or 0 for an empty date.
func endOfTargetDay(policy *config.Set, t *config.Target, day config.Date) workload.Instant {
	zone := targetspec.Zone(policy, t)
	begins, dated := day.Begins(zone)
	if !dated {
		return 0
	}
	_, ends := config.PeriodOf("day", begins, zone)
	return ends
}

// listTotal returns the periods that give the cost of a change over the whole time of its effect. If those would take
// too long, it adds a note for the user instead.
func (q changeQuery) listTotal(t effectPeriod, costs *ChangeCosts) []pricing {
	from, samples := q.simulationStart(t.begins, t.ends), q.sampleDays()
	isLong := t.ends-t.begins > workload.Instant(samples)*dayMillis
	total := &Cost{From: t.begins, Until: t.ends, Known: true, Path: t.endsWithGlidePath}
	switch {
	case q.isQuickToSimulate(from, t.ends) || (t.targetsOnly && !isLong && q.isEstimated()):
		costs.Total = total
		return []pricing{{query: q, from: from, until: t.ends, isTotal: true, keep: func(cost Cost) {
			cost.Path = total.Path
			*total = cost
		}}}
	case t.targetsOnly && isLong:
		costs.Total = total
		return q.listSampleDays(t, samples, total)
	}
	if days := (t.ends - q.now + dayMillis - 1) / dayMillis; days <= 366 { // No command prices a longer time, and the rate serves as well.
		last := config.DateOf(t.ends-1, q.v.Policy.Zone())
		costs.Notes = append(costs.Notes, fmt.Sprintf("the total until %s is not priced here: sluice policy plan --days %d", last, days))
	}
	return nil
}

// sampleDays returns from how many days a long target's total is estimated.
func (p baseState) sampleDays() int64 {
	switch {
	case !p.isLarge() && p.sample == nil:
		return min(quickDeviceHours/(24*int64(p.devices())), maxSamples)
	case p.dailyEffort() <= maxUnaskedEffort:
		return weekOfSamples
	}
	return minSamples
}

// listSampleDays extrapolates a long period's cost from its last day and from the middle days of equal parts of the
// rest. That suits targets, whose cost changes slowly, but not calendars, which may apply on few days.
func (q changeQuery) listSampleDays(t effectPeriod, samples int64, total *Cost) (list []pricing) {
	lastDay := t.ends - dayMillis
	part := (lastDay - t.begins) / workload.Instant(samples-1)
	for i := range workload.Instant(samples) {
		from, millis := t.begins+i*part+(part-dayMillis)/2, part
		if part >= replay.WeekMillis {
			from = nearestWeekday(from, t.begins+2*i*dayMillis) // The samples take the weekdays in turn.
		}
		if i == workload.Instant(samples-1) {
			from, millis = lastDay, dayMillis
		}
		keep := func(day Cost) { total.addSample(day, int64(millis)) }
		list = append(list, pricing{query: q, from: nextHour(from), until: nextHour(from) + dayMillis, keep: keep})
	}
	return list
}

// nearestWeekday moves an instant by at most three days, to the weekday of an earlier one.
func nearestWeekday(at, earlier workload.Instant) workload.Instant {
	days := (at - earlier) / dayMillis
	return at - ((days+3)%7-3)*dayMillis
}

// quickDeviceHours limits devices times hours in simulations that the user did not request explicitly.
const quickDeviceHours = 200_000

// isQuickToSimulate reports whether a period is short enough to be simulated as part of a preview.
func (p baseState) isQuickToSimulate(from, until workload.Instant) bool {
	hours := int64(until-from+workload.HourMillis-1) / workload.HourMillis
	return until-from <= market.CurveAhead && hours*int64(p.devices()) <= quickDeviceHours
}

// simulationStart returns the instant at which to start simulating a future period. That is now, or shortly before
// the period if simulating all the time until its end would take too long.
func (p baseState) simulationStart(begins, ends workload.Instant) workload.Instant {
	if p.isQuickToSimulate(p.now, ends) {
		return p.now
	}
	return max(p.now, market.HourOf(begins)-workload.HourMillis)
}
