package leader

import (
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/planner"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// The log hears how the targets stand when one begins, ends or is met no longer, and
// else as often as a day's mean needs it: prices move all the time.
const (
	standingEvery = 15 * 60_000 // market milliseconds
	noted         = 1_000       // ppm of a share
)

// Targets returns the command that tells the log how the targets stand after a round;
// none where it knows, or where an older server could not read it. To price them takes
// some rounds' time.
func Targets(v *state.View, r *planner.Round, market workload.Instant) (state.Command, bool) {
	list := r.Targets()
	if v.AtVersion4() || !due(v, list, market) {
		return state.Command{}, false
	}
	trial := r.Trial()
	told := state.TargetsStood{Targets: []state.TargetStood{}}
	for _, t := range list {
		t.Price(trial.Cost(t.Name))
		day, ends := dayOf(r.Board.Policy, t.Name, market)
		told.Targets = append(told.Targets, state.TargetStood{Name: t.Name, Day: day, Ends: ends, Min: t.Min, Max: t.Max, Reached: t.Actual,
			Cost: t.Cost.Rate, Unpriced: !t.Cost.Known, Unclear: t.Cost.Unclear, Code: t.Code, Limits: t.Limits})
	}
	return state.Command{Actor: "scheduler", Targets: &told}, true
}

// due reports whether what the log has of the targets is no longer about right.
func due(v *state.View, list []planner.Target, market workload.Instant) bool {
	known := 0
	for _, r := range v.Targets { // any or none: order does not matter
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
		missed := state.TargetStood{Min: t.Min, Max: t.Max, Reached: t.Actual}.Missed() > 0
		return market >= r.Now.Ends || market-r.Since >= standingEvery || t.Min != r.Now.Min || t.Max != r.Now.Max || (moved > noted && missed != (r.Now.Missed() > 0))
	})
}

// dayOf is the day of a target at an instant, and when it ends.
func dayOf(policy *config.Set, name string, at workload.Instant) (day string, ends workload.Instant) {
	d, _ := policy.Get(config.Key{Kind: config.KindTarget, Name: name})
	now := at.Time().In(planner.TargetZone(policy, d.Target))
	y, m, date := now.Date()
	return now.Format(time.DateOnly), workload.InstantOf(time.Date(y, m, date+1, 0, 0, 0, 0, now.Location()))
}
