package faultsim

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// knownFailure is a way in which Sluice still breaks a rule. A run counts it and goes on.
type knownFailure struct {
	name string
	rule rule
	// explains must be narrow, as it hides every violation that it accepts.
	explains func(w *world, violation string) bool
}

// knownFailures each have a scenario in known_test.go. That fails once Sluice is repaired, and the entry must go.
var knownFailures = []knownFailure{
	{"a hung canary keeps the place that a replica has left to it", ruleReplaces, hasHungCanary},
	{"a job stops for a bid that a foreign process keeps from its GPU", ruleStopCause, stopsBesideForeign},
}

// hasHungCanary accepts the time until the stall timeout fails an update for which a replica has made room.
func hasHungCanary(w *world, violation string) bool {
	return strings.Contains(violation, "has 1 dead") && slices.ContainsFunc(w.machines(), func(m *machine) bool {
		if !m.trains() || m.proc.service() == nil || m.proc.hung == 0 || w.now-m.proc.hung > workload.DefaultStallTimeout+replaceTimeout {
			return false
		}
		svc, exists := w.recordOf(m.proc.service())
		return exists && m.proc.run.Train.Spec.Replica.Revision > svc.Serving().Number
	})
}

// stopsBesideForeign accepts a stop in vain. The planner lets no foreign process protect a job, or any owner could start one.
func stopsBesideForeign(w *world, violation string) bool {
	return slices.ContainsFunc(w.machines(), func(m *machine) bool {
		return m.trains() && m.record().Foreign != "" && strings.Contains(violation, fmt.Sprintf(`job %d stops for the cause "rank"`, m.use().job.ID))
	})
}

// isKnown reports whether a known failure explains a violation, and counts it.
func (w *world) isKnown(r rule, violation string) bool {
	for _, k := range knownFailures {
		if k.rule == r && !w.o.Strict && k.explains(w, violation) {
			w.cover["known failure: "+k.name] = 1
			w.excused[r] = true
			return true
		}
	}
	return false
}
