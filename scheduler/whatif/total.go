package whatif

import (
	"context"
	"fmt"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/scheduler/planner"
	"github.com/sluice-project/sluice/scheduler/policy/change"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

const (
	// maxTotalFleet is the largest fleet for which a preview has a total.
	maxTotalFleet = 20_000
	// minSamples and maxSamples bound the days from which a long target's total is estimated.
	minSamples, maxSamples = 3, 12
)

// term is the time in which a change has its effect.
type term struct {
	begins, ends workload.Instant
	path         bool // The change lasts, and the term ends with the last point of a glide path.
	targetsOnly  bool
}

// termOf returns the term of a change. ok is false if the change lasts and has no glide path.
func termOf(before *config.Set, c change.Change, now workload.Instant) (t term, ok bool) {
	t = term{begins: now + maxLead, targetsOnly: true}
	bounded := true
	for _, changed := range c.Diff {
		t.targetsOnly = t.targetsOnly && changed.Key.Kind == config.KindTarget
		for _, policy := range []*config.Set{before, c.After} {
			d, exists := policy.Get(changed.Key)
			if !exists {
				continue
			}
			begins, ends := documentTerm(policy, d, now)
			if last := pathEnd(policy, d); policy == c.After && ends == 0 && last > now {
				ends, t.path = last, true
			}
			bounded = bounded && ends != 0
			t.begins, t.ends = min(t.begins, max(begins, now)), max(t.ends, ends)
		}
	}
	return t, (bounded || t.path) && t.ends > t.begins && t.ends <= now+maxLead
}

// documentTerm returns when a document first and last has an effect. ends is 0 if it lasts.
func documentTerm(policy *config.Set, d config.Document, now workload.Instant) (begins, ends workload.Instant) {
	switch {
	case d.Override != nil:
		return d.Override.From, d.Override.Until
	case d.Target != nil:
		begins, _ = d.Target.From.Begins(planner.TargetZone(policy, d.Target))
		return begins, endOfTargetDay(policy, d.Target, d.Target.Until)
	case d.Calendar != nil:
		begins = now + maxLead
		for _, site := range policy.SitesUnder(d.Calendar, "") {
			zone := site.Site.Location()
			edge, more := d.Calendar.NextEdge(now, zone)
			if !more || d.Calendar.ActiveAt(now, zone) {
				edge = now
			}
			begins, ends = min(begins, edge.Add(-d.Calendar.Lead())), max(ends, d.Calendar.Ended(now+maxLead, zone))
		}
	}
	return begins, ends
}

// pathEnd returns the end of the day of a glide path's last point, or 0 for another document.
func pathEnd(policy *config.Set, d config.Document) workload.Instant {
	if d.Target == nil || len(d.Target.Glide) == 0 {
		return 0
	}
	return endOfTargetDay(policy, d.Target, d.Target.Glide[len(d.Target.Glide)-1].Date)
}

// endOfTargetDay returns the end of a day in a target's zone, or 0 for an empty date.
func endOfTargetDay(policy *config.Set, t *config.Target, day config.Date) workload.Instant {
	zone := planner.TargetZone(policy, t)
	begins, dated := day.Begins(zone)
	if !dated {
		return 0
	}
	_, ends := config.PeriodOf("day", begins, zone)
	return ends
}

// priceTerm returns the total of a change over its term. If that would take too long, it returns a
// note instead.
func (q question) priceTerm(ctx context.Context, t term) (total *Cost, note string, err error) {
	from, devices := q.startFor(t.begins, t.ends), q.v.Devices.Len()
	samples := min(quickDeviceHours/(24*int64(devices)), maxSamples)
	var cost Cost
	switch {
	case devices <= maxTotalFleet && isQuick(q.v, from, t.ends):
		cost, err = q.price(ctx, from, t.ends, true)
	case t.targetsOnly && samples >= minSamples && t.ends-t.begins > workload.Instant(samples)*dayMillis:
		cost, err = q.estimate(ctx, t, samples)
	default:
		days := (t.ends - q.now + dayMillis - 1) / dayMillis
		if days > 366 {
			return nil, "", nil // No command prices so long a time, and the rate serves as well.
		}
		return nil, fmt.Sprintf("the total until %s is not priced here: sluice policy plan --days %d", config.DateOf(t.ends-1, q.v.Policy.Zone()), days), nil
	}
	cost.Path = t.path
	return &cost, "", err
}

// estimate prices a long term by its last day, and by the middle days of equal parts of the rest. A
// target's cost moves slowly from day to day, whereas a calendar may hold on a few days only.
func (q question) estimate(ctx context.Context, t term, samples int64) (Cost, error) {
	total := Cost{From: t.begins, Until: t.ends, Known: true}
	lastDay := t.ends - dayMillis
	part := (lastDay - t.begins) / workload.Instant(samples-1)
	for i := range workload.Instant(samples) {
		from, millis := t.begins+i*part+(part-dayMillis)/2, part
		if i == workload.Instant(samples-1) {
			from, millis = lastDay, dayMillis
		}
		day, err := q.price(ctx, nextHour(from), nextHour(from)+dayMillis, false)
		if err != nil {
			return Cost{}, err
		}
		total.addSample(day, int64(millis))
	}
	return total, nil
}

// quickDeviceHours limits the plays that a person does not ask for by name.
const quickDeviceHours = 200_000

// isQuick reports whether a period is short enough to be decided as part of a preview.
func isQuick(v *state.View, from, until workload.Instant) bool {
	hours := int64(until-from+workload.HourMillis-1) / workload.HourMillis
	return until-from <= market.CurveAhead && hours*int64(v.Devices.Len()) <= quickDeviceHours
}

// startFor returns the instant from which a later period is priced. That is now, unless the way
// there is too long.
func (p present) startFor(begins, ends workload.Instant) workload.Instant {
	if isQuick(p.v, p.now, ends) {
		return p.now
	}
	return max(p.now, market.HourOf(begins)-workload.HourMillis)
}
