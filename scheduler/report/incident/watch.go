package incident

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// Watch finds out which incidents begin and end, for the log. The zero Watch has seen
// nothing.
type Watch struct {
	gone map[string]workload.Instant // since when, by the real clock
}

// resolveAfter is how long an incident must be gone to be over, in milliseconds of the real
// clock. One that comes back sooner goes on, and its owner keeps it.
const resolveAfter = 2 * 60_000

// Changes compares what the log has with what is broken now; false: nothing is new.
func (w *Watch) Changes(logged []state.Incident, now []Incident, wall workload.Instant) (state.IncidentsChanged, bool) {
	var c state.IncidentsChanged
	lasts := make(map[string]bool, len(now))
	for _, i := range now {
		lasts[i.Key] = true
		if i.Log.Key == "" {
			c.Begun = append(c.Begun, i.Key)
		}
	}
	gone := map[string]workload.Instant{}
	for _, i := range logged {
		if lasts[i.Key] {
			continue
		}
		since, known := w.gone[i.Key]
		if !known {
			since = wall
		}
		if wall-since >= resolveAfter {
			c.Ended = append(c.Ended, i.Key)
		}
		gone[i.Key] = since
	}
	w.gone = gone
	slices.Sort(c.Begun)
	return c, len(c.Begun)+len(c.Ended) > 0
}
