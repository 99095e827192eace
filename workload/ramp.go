package workload

import "time"

// Ramp is one node's part of a limit on how fast mining may start at a site. The nodes take
// turns by the market clock, so they keep the limit together without a leader: a node may start
// Step watts, at the boards, at At and again each Every milliseconds.
type Ramp struct {
	Step  BoardWatts `json:"step"`
	Every Instant    `json:"every"`
	At    Instant    `json:"at"`
}

// TurnTimeout is how long after the start of its turn a node may still use it. A node checks the clock
// at least once a second.
const TurnTimeout = 1500 * time.Millisecond

// Load is what the miners of one node can draw.
type Load struct {
	Watts   BoardWatts // Watts is the total at the boards.
	Largest BoardWatts // Largest is the draw of the largest device.
	PUE     PPM        // PUE converts watts at the boards to watts at the meter.
}

const (
	minuteMillis = 60_000
	IsolatedGap  = minuteMillis * 11 / 10 // IsolatedGap keeps a step in a minute of its own.
)

// Ramps lays out the turns of a site's nodes under a limit in watts a minute at the meter. The
// steps of any minute add up to no more than the limit. A device that is larger than the limit
// starts alone, and the site then waits until the limit has paid for it. The result is nil where
// the whole site fits into one second of the limit.
func Ramps(limit int64, loads []Load) []Ramp {
	var total int64
	for _, l := range loads {
		total += l.Watts.AtMeter(l.PUE)
	}
	if limit <= 0 || total <= limit/60 {
		return nil
	}
	out, meter := make([]Ramp, len(loads)), make([]int64, len(loads))
	alone := func(i int) bool { return loads[i].startsAlone(limit) }
	steps := rampSteps(limit, loads)
	var most int64
	for i, l := range loads {
		out[i].Step = steps[i]
		meter[i] = out[i].Step.AtMeter(l.PUE)
		if !alone(i) {
			most = max(most, meter[i])
		}
	}
	// A minute may contain one step more than the pace allows. A tenth is reserved for turns that are used
	// late, and for devices that respond late.
	pace := max(limit*9/10-most, 1)
	var at Instant
	for i := range loads {
		if meter[i] > 0 && !alone(i) {
			out[i].At = at
			at += Instant(MulDiv(meter[i], minuteMillis, pace, Up))
		}
	}
	shared := at > 0
	for i := range loads {
		if meter[i] > 0 && alone(i) {
			if shared {
				at, shared = at+IsolatedGap, false
			}
			out[i].At = at
			at += Instant(max(MulDiv(meter[i], minuteMillis, limit, Up), IsolatedGap))
		}
	}
	for i := range out {
		if out[i].Step > 0 {
			out[i].Every = at
		}
	}
	return out
}

// startsAlone reports whether the node's largest device needs a minute of its own.
func (l Load) startsAlone(limit int64) bool { return needsOwnMinute(limit, l.Largest.AtMeter(l.PUE)) }

func needsOwnMinute(limit, step int64) bool { return step > limit*2/5 }

// FitsAlone reports whether a step gets a minute of its own, and leaves room in it for some other watts.
func FitsAlone(limit, step, others int64) bool {
	return needsOwnMinute(limit, step) && step+others <= limit*9/10
}

// rampSteps returns each node's step, in whole devices. The nodes share a second's worth of the limit. Beside a
// device that starts alone their turns lie minutes apart, so they share a quarter of the limit.
func rampSteps(limit int64, loads []Load) []BoardWatts {
	shared := limit / 60
	var total int64
	for _, l := range loads {
		if l.startsAlone(limit) {
			shared = limit / 4
		} else {
			total += l.Watts.AtMeter(l.PUE)
		}
	}
	steps := make([]BoardWatts, len(loads))
	for i, l := range loads {
		steps[i] = l.Largest
		if l.Largest > 0 && !l.startsAlone(limit) {
			share := l.Watts.Scale(min(shared, total), total, Down)
			steps[i] *= max(share/l.Largest, 1)
		}
	}
	return steps
}

// RampGap returns how long nothing else may start before and after a step outside the nodes' turns, such
// as a gang. Steps with that gap add up to nine tenths of the limit in any minute. A larger step has a
// minute to itself, and the site then waits until the limit has paid for it.
func RampGap(limit, watts int64) (before, after Instant) {
	pace := max(limit*8/10, 1)
	before = Instant(min(MulDiv(max(watts-limit/10, 0), minuteMillis, pace, Up), IsolatedGap))
	after = Instant(min(MulDiv(watts, minuteMillis, pace, Up), max(MulDiv(watts, minuteMillis, limit, Up), IsolatedGap)))
	return before, after
}

// Turn returns the number of the latest turn that has begun by now.
func (r Ramp) Turn(now Instant) int64 { return int64((now - r.At + r.Every) / r.Every) }

// Allowed sums the steps of all turns that have begun by now.
func (r Ramp) Allowed(now Instant) BoardWatts { return BoardWatts(r.Turn(now)) * r.Step }

// StartDuration returns how many milliseconds a node may need to start a whole load.
func (r Ramp) StartDuration(l Load) Instant {
	if r.Step == 0 {
		return 0
	}
	surely := max(r.Step-l.Largest, r.Step/2, 1) // Devices of mixed sizes may not fill a step.
	return Instant(l.Watts/surely+2) * r.Every
}
