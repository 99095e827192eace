package leader

import (
	"time"

	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// Draws makes of samples what the accounts shall know of the power that devices draw: the
// first figure soon, so that little is estimated, and others only where they differ. The
// zero value has looked at nothing yet.
type Draws struct {
	seen map[workload.DeviceID]drawing
}

// drawing adds up looks at one device while it does one thing.
type drawing struct {
	since       workload.Instant
	watts       int64 // the sum
	looks, dark int64 // with a figure and, since the last one, without
}

const (
	// DrawsEvery is between two looks.
	DrawsEvery = 10 * time.Second
	firstLooks = 3 // that the first figure of a use is the mean of
	moreLooks  = 6 // of every later one; and after so many without any nobody measures it
	// drawMoves is by how much, in ppm, a figure must have moved to be told again.
	drawMoves = workload.PPM(50_000)
)

// Look takes the newest samples and returns what is news to the log.
func (d *Draws) Look(v *state.View, sample func(workload.DeviceID) (workload.Sample, bool)) (state.Command, bool) {
	seen := make(map[workload.DeviceID]drawing, len(d.seen))
	news := &state.DevicesDrew{}
	for _, id := range v.DeviceIDs() {
		dev := v.Devices.At(id)
		if dev.Sim || !dev.Settled() || dev.Use.Kind == workload.Unknown || dev.Use.Kind == workload.Offline {
			continue
		}
		now := d.seen[id]
		if now.since != dev.Since {
			now = drawing{since: dev.Since}
		}
		if s, known := sample(id); known && s.Watts > 0 && s.Age == 0 {
			now.watts, now.looks, now.dark = now.watts+s.Watts, now.looks+1, 0
		} else {
			now.dark++
		}
		enough := int64(moreLooks)
		if dev.Draw == 0 {
			enough = firstLooks
		}
		switch {
		case now.dark >= moreLooks && dev.Draw > 0:
			news.Devices = append(news.Devices, state.DeviceDrew{Device: id, Since: dev.Since})
			now = drawing{since: dev.Since}
		case now.looks >= enough:
			if mean := (now.watts + now.looks/2) / now.looks; max(mean-dev.Draw, dev.Draw-mean) > drawMoves.Of(dev.Draw, workload.Down) {
				news.Devices = append(news.Devices, state.DeviceDrew{Device: id, Since: dev.Since, Watts: mean})
			}
			now = drawing{since: dev.Since}
		}
		seen[id] = now
	}
	d.seen = seen
	return state.Command{Actor: "scheduler", Drew: news}, len(news.Devices) > 0
}
