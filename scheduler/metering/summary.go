package metering

import (
	"time"

	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

const (
	// largeFleet is the number of devices from which readers share one pass over them.
	largeFleet = 10_000
	// summaryTTL is how long such a pass serves other readers.
	summaryTTL = 10 * time.Second
)

// summary is the result of one pass over the devices.
type summary struct {
	draws   []Draw
	edition state.Edition
	taken   time.Time
}

// Draws returns the draw of every place, which the caller must not change. In a large fleet it
// reuses a recent pass under the same policy.
func (r *Recorder) Draws(snap *Snapshot, now workload.Instant) []Draw {
	last := r.newest.Load()
	if last != nil && snap.View.Devices.Len() >= largeFleet && last.edition == snap.View.Edition() && time.Since(last.taken) < summaryTTL {
		return last.draws
	}
	return r.refresh(snap, now)
}

// refresh makes a new pass, and keeps it for other readers.
func (r *Recorder) refresh(snap *Snapshot, now workload.Instant) []Draw {
	draws := snap.Draws(now)
	r.newest.Store(&summary{draws: draws, edition: snap.View.Edition(), taken: time.Now()})
	return draws
}
