package leader

import (
	"maps"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/nodeplan"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// RampStarts returns the commands that start the gangs that a ramp limit now allows.
func RampStarts(v *state.View, now Now) (due []state.Command) {
	late := workload.Instant(now.toMarket(workload.TurnTimeout.Milliseconds(), workload.Up))
	for _, site := range slices.Sorted(maps.Keys(v.Lines)) {
		if given, news := nodeplan.Turns(v, site, now.Market, late); news {
			due = append(due, state.Command{Actor: "scheduler", Turns: &given})
		}
	}
	return due
}
