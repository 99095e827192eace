package incident

import (
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/nextstep"
	"github.com/sluice-project/sluice/workload"
)

// Unchecked stands in for a List that has failed. It reports the server's faults, and keeps the log's
// incidents open, because nothing shows that they have ended.
func Unchecked(v *state.View, faults []Fault) []Incident {
	l := &list{Facts: Facts{Faults: faults}}
	l.findFailingChecks()
	checks := l.found
	for _, open := range v.Incidents {
		if slices.ContainsFunc(checks, func(i Incident) bool { return i.Key == open.Key }) {
			continue
		}
		kind, what, _ := strings.Cut(open.Key, "/")
		l.add(Incident{Key: open.Key, Kind: Kind(kind), What: what, Cost: Unpriced,
			LossOnly: strings.Contains(what, "/"+string(workload.NoAnswer)),
			Text:     "The server cannot check whether this incident lasts", Next: "see the incident check-failing", Step: nextstep.Shell("sluice doctor")})
	}
	return WithLogState(l.found, v)
}
