package prices

import (
	"github.com/sluice-project/sluice/scheduler/connect/feed"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// refuseTooFine turns readings into faults while the log can hold none of their digits.
func refuseTooFine(v *state.View, readings []feed.Reading) []feed.Reading {
	for i, r := range readings {
		if !v.Has(state.FeatureExactQuotes) && r.Observation.NeedsExact() {
			err := workload.Errorf(workload.Unavailable, "the older servers of this cluster cannot store %s", r.Observation.Exact).Hint("upgrade every server, then run sluice cluster raise")
			readings[i] = feed.Reading{Feed: r.Feed, Err: err}
		}
	}
	return readings
}

// forLog returns observations in a form that every server of the cluster reads.
func forLog(v *state.View, observations []market.Observation) []market.Observation {
	if v.Has(state.FeatureExactQuotes) {
		return observations
	}
	var rounded []market.Observation
	for _, o := range observations {
		rounded = append(rounded, o.Rounded())
	}
	return rounded
}
