package api

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/workload"
)

// onlyChanges joins the neighbouring intervals of one use and reason. The books begin a new one whenever the draw or
// the hashrate moves.
func onlyChanges(history []ledger.Interval, now workload.Instant) (changes []ledger.Interval) {
	var wattMillis int64
	for _, iv := range history {
		end := cmp.Or(iv.To, now)
		if n := len(changes); n == 0 || !continues(changes[n-1], iv) {
			changes, wattMillis = append(changes, iv), iv.Watts*int64(end-iv.From)
			continue
		}
		joined := &changes[len(changes)-1]
		joined.To, joined.Estimated = iv.To, joined.Estimated || iv.Estimated
		joined.Revenue += iv.Revenue
		joined.Energy += iv.Energy
		wattMillis += iv.Watts * int64(end-iv.From)
		if end > joined.From {
			joined.Watts = wattMillis / int64(end-joined.From)
		}
	}
	return changes
}

func continues(before, iv ledger.Interval) bool {
	return before.To == iv.From && before.Use == iv.Use && before.Defies == iv.Defies && sameCause(before.Reason, iv.Reason)
}

// sameCause compares two reasons by their codes and by the rules and places that they name. Their numbers move with
// every price.
func sameCause(a, b workload.Reason) bool {
	names := func(r workload.Reason) (names []string) {
		for _, f := range r.Figures {
			if f.Unit == workload.UnitText {
				names = append(names, f.Text)
			}
		}
		return names
	}
	return a.Code == b.Code && (a.Code == workload.CodePrice || slices.Equal(names(a), names(b)))
}
