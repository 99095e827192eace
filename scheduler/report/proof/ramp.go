package proof

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// RampPlace returns the place at which the draw under a site's ramp limit is recorded.
func RampPlace(site workload.SiteName, r config.Ramp) state.Place {
	if r.Whole() || r.Hall != "" {
		return state.Place{Site: site, Hall: r.Hall}
	}
	return state.Place{Site: site, Group: r.Name}
}

func (l *listing) ramps(month workload.Instant) {
	for _, r := range l.site.Site.Ramps(l.name) {
		l.all = append(l.all, Obligation{Subject{Place: RampPlace(l.name, r), Kind: Rise, Document: l.site.Key()}, Terms{Watts: r.Limit, Period: month}, l.site})
	}
}

// lows is a sliding minimum: the last minute's samples that no later one undercuts, oldest first.
type lows []low

type low struct {
	at    workload.Instant
	watts int64
}

// rise adds a sample and returns its excess over the lowest of the preceding minute. If that minute has
// none, it compares with the last sample.
func (l *lows) rise(at workload.Instant, watts int64) int64 {
	for len(*l) > 1 && (*l)[0].at < at-minute {
		*l = (*l)[1:]
	}
	*l = append(slices.DeleteFunc(*l, func(o low) bool { return o.watts >= watts }), low{at, watts})
	return watts - (*l)[0].watts
}

// steepest returns the report's greatest rise in a minute.
func (r *Report) steepest() (watts int64) {
	for _, row := range r.Rows {
		watts = max(watts, row.Rise)
	}
	return watts
}

func (r *Report) rampVerdict(kept bool) string {
	rose := "the steepest rise was " + formatInt(r.steepest()) + " W in a minute"
	if kept {
		return "kept: " + rose
	}
	return "not kept: " + rose
}
