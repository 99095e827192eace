package leader

import (
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/planner"
	"github.com/sluice-project/sluice/scheduler/decision/preview"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// The leader logs the targets' status when a target begins, ends or is no longer met. Prices change all
// the time, so it otherwise logs only as often as a daily mean requires.
const (
	statusEvery    = 15 * 60_000 // It is in market milliseconds.
	minShareChange = 1_000       // A share must move by more than this many ppm.
)

// Targets returns the command that logs the targets' status after a round. It reports false if the log
// is up to date, or if an older server could not read the command. Pricing the targets takes as long as
// several rounds.
func Targets(v *state.View, r *planner.Round, market workload.Instant) (state.Command, bool) {
	list := r.Targets()
	if !v.Has(state.FeatureTargetHistory) || !statusOutdated(v, list, market) {
		return state.Command{}, false
	}
	trial := preview.TrialOf(r)
	told := state.TargetsReported{Targets: []state.TargetStatus{}}
	for _, t := range list {
		t.Price(trial.Cost(t.Name))
		day, ends := dayOf(r.Board.Policy.Set, t.Name, market)
		told.Targets = append(told.Targets, state.TargetStatus{Name: t.Name, Day: day, Ends: ends, Min: t.Min, Max: t.Max, Reached: t.Actual,
			Cost: t.Cost.Rate, Unpriced: !t.Cost.Known, Unclear: t.Cost.Unclear, Code: t.Code, Limits: t.Limits})
	}
	return state.Command{Actor: "scheduler", Targets: &told}, true
}

// statusOutdated reports whether the logged status of the targets is out of date.
func statusOutdated(v *state.View, list []planner.Target, market workload.Instant) bool {
	known := 0
	for _, r := range v.Targets { // The loop only counts, so order does not matter.
		if r.Now != nil {
			known++
		}
	}
	if known != len(list) {
		return true
	}
	return slices.ContainsFunc(list, func(t planner.Target) bool {
		r := v.Targets[t.Name]
		if r.Now == nil {
			return true
		}
		moved := max(t.Actual-r.Now.Reached, r.Now.Reached-t.Actual)
		missed := state.TargetStatus{Min: t.Min, Max: t.Max, Reached: t.Actual}.Missed() > 0
		return market >= r.Now.Ends || market-r.Since >= statusEvery || t.Min != r.Now.Min || t.Max != r.Now.Max || (moved > minShareChange && missed != (r.Now.Missed() > 0))
	})
}

// dayOf returns a target's date at an instant, and the end of that day.
func dayOf(policy *config.Set, name string, at workload.Instant) (day string, ends workload.Instant) {
	d, _ := policy.Get(config.Key{Kind: config.KindTarget, Name: name})
	now := at.Time().In(planner.TargetZone(policy, d.Target))
	y, m, date := now.Date()
	return now.Format(time.DateOnly), workload.InstantOf(time.Date(y, m, date+1, 0, 0, 0, 0, now.Location()))
}
