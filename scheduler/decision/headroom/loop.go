// Package headroom computes from a meter how much the devices behind it may draw. It is pure: the
// leader and the tests give it readings, draws and the time. DESIGN.md has the reasons for its rules.
package headroom

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
)

const (
	defaultStep  = 100
	defaultHold  = 5 * time.Second
	defaultDelay = 15 * time.Second
	defaultStale = 30 * time.Second
	// stopTime is how long devices may take to obey a lower bound.
	stopTime = 5 * time.Second
	// A fall within regretTime after a rise shows that the rise was too high.
	regretTime = 5 * time.Minute
)

// none stands for a limit or bound that does not exist.
const none = -1

// loop keeps the bound of one meter. The bound is the limit at the meter minus a reserve for the
// other loads, which are negative while the site generates more than they draw.
type loop struct {
	*config.Meter
	history
	began time.Time
	drawn int64 // It is the last draw of the devices.

	reserve  int64
	reserved bool      // It is false until a reading or an earlier leader's order gives a reserve.
	bound    int64     // It is the last result, or none.
	moved    time.Time // The bound last changed then.
	rose     time.Time // The reserve last shrank then.
	// shown says that a reading within the limit has come since the bound last fell.
	shown bool
	// overshoot is how much too high a recent rise was, and overshotAt when that showed.
	overshoot  int64
	overshotAt time.Time
}

func newLoop(m *config.Meter, now time.Time) loop {
	l := loop{Meter: m, began: now, bound: none}
	if m.AtGrid() { // A solar meter does not see the devices, so the age of its readings cannot mislead.
		l.delay = cmp.Or(m.Delay, defaultDelay)
	}
	return l
}

func (l *loop) step() int64 { return cmp.Or(l.Step, defaultStep) }

// Stale returns the time after the last reading by which devices are within the safe bound.
func (l *loop) Stale() time.Duration { return cmp.Or(l.Meter.Stale, defaultStale) }

// AddReading takes the power from the grid, or that of the solar plant. The source had it at the given time.
func (l *loop) AddReading(at time.Time, watts int64) {
	if !at.After(l.newest.at) {
		l.newest.watts, l.unread = watts, true
		return
	}
	if l.Silent(at) || l.newest.at.IsZero() {
		l.heardSince = at
	}
	if !l.newest.at.IsZero() {
		l.interval = at.Sub(l.newest.at)
	}
	l.newest, l.unread = point{at, watts}, true
}

// AddDraw takes the draw that the devices behind the meter report.
func (l *loop) AddDraw(at time.Time, watts int64) {
	l.drawn = watts
	if !l.AtGrid() {
		watts = 0
	}
	l.addDraw(at, watts, l.Stale())
}

// Newest returns the last reading, unless the meter is silent.
func (l *loop) Newest(now time.Time) (watts int64, fresh bool) {
	return l.newest.watts, !l.newest.at.IsZero() && !l.Silent(now)
}

// Silent reports whether the devices must fall to the safe bound. That is shortly before the stale time,
// so that they are down when it comes, but not before the meter's next reading is overdue.
func (l *loop) Silent(now time.Time) bool {
	if l.newest.at.IsZero() {
		return now.Sub(l.began) > l.Stale()
	}
	timeout := max(l.Stale()-stopTime, l.Stale()/2)
	if l.interval <= l.Stale() {
		timeout = max(timeout, min(l.interval*5/4, l.Stale()))
	}
	return now.Sub(l.newest.at) > timeout
}

// OtherPeak returns the most that the other loads are known to draw.
func (l *loop) OtherPeak() int64 {
	if stated := l.Meter.OtherPeak; stated != nil {
		return *stated
	}
	return (l.peak + l.step() - 1) / l.step() * l.step()
}

// boundFor returns what a limit at the meter leaves to the devices beside other loads.
func (l *loop) boundFor(limit, others int64) int64 { return max(limit-others, 0) / l.step() * l.step() }

// resume continues from the orders of an earlier leader.
func (l *loop) resume(limit, bound, peak int64) {
	l.peak = max(l.peak, peak)
	if limit != none {
		l.reserve, l.reserved, l.bound = limit-bound, true, bound
	}
}

// update returns the bound under a limit at the meter. Both may be none.
func (l *loop) update(now time.Time, limit int64) int64 {
	silent := l.Silent(now)
	fresh := l.unread && len(l.draws) > 0
	if fresh {
		l.addSample(now, l.AtGrid())
	}
	for _, s := range l.confirm(now, silent) {
		if s.at.After(l.rose) && s.low > l.reserve {
			l.reserve = s.low + l.margin(limit)
		}
	}
	switch {
	case silent:
		l.fallBack()
	case len(l.samples) > 0:
		l.follow(now, limit, fresh)
	case l.reserved && len(l.draws) > 0 && l.drawn <= l.boundFor(limit, l.OtherPeak()):
		// The nodes may have been without a leader for long. No miner starts before a reading has come.
		l.fallBack()
	}
	bound := int64(none)
	if limit != none && l.reserved {
		bound = l.boundFor(limit, l.reserve)
	}
	if bound != l.bound {
		l.shown = l.shown && l.bound != none && bound > l.bound
		l.bound, l.moved = bound, now
	}
	return bound
}

// fallBack reserves the peak of the other loads.
func (l *loop) fallBack() {
	if !l.reserved || l.reserve < l.OtherPeak() {
		l.reserve, l.reserved = l.OtherPeak(), true
	}
}

// follow moves the reserve by the newest sample, which is fresh the first time.
func (l *loop) follow(now time.Time, limit int64, fresh bool) {
	s := &l.samples[len(l.samples)-1]
	over := limit != none && s.reading > limit
	switch {
	case !l.reserved:
		l.reserve, l.reserved, s.answered = s.high, true, over
	case !l.AtGrid() && s.high > l.reserve:
		l.reserve = s.high + l.margin(limit)
	case over && !s.answered:
		s.answered = true
		l.makeRoom(now, limit, *s)
	case fresh && !over:
		l.shown = true
	}
	if fresh || !l.AtGrid() {
		l.fillRoom(now, limit)
	}
}

// makeRoom answers a reading above the limit. If the devices' draw has just changed, the reading may or
// may not show that. It counts as an old one only if it fits the reserve. Otherwise the worst case holds.
func (l *loop) makeRoom(now time.Time, limit int64, s sample) {
	others, tolerance := s.high, (s.high-s.low)/4
	if s.low <= l.reserve+tolerance && (!l.shown || s.low >= l.reserve-l.margin(limit)-tolerance) {
		others = s.low
	}
	more := others - l.reserve
	if more <= 0 {
		return
	}
	if now.Sub(l.rose) < regretTime && more <= l.scale(limit)/30 {
		l.overshoot, l.overshotAt = more, now
	}
	l.reserve = others + l.margin(limit)
}

// fillRoom shrinks the reserve once the other loads have clearly fallen, and are unlikely to return at once.
func (l *loop) fillRoom(now time.Time, limit int64) {
	if now.Sub(l.heardSince) < l.delay || now.Sub(l.moved) < cmp.Or(l.Hold, defaultHold) {
		return
	}
	margin := l.margin(limit)
	deadband := max(margin, l.bound/50)
	if now.Sub(l.overshotAt) < memory {
		deadband = max(deadband, l.overshoot*3/2)
	}
	reserve := l.recentPeak(now, l.delay) + margin
	if reserve < l.reserve-deadband && reserve > l.reserve-4*margin { // A few low readings in a row may be chance.
		reserve = l.recentPeak(now, regretTime) + margin
	}
	if reserve < l.reserve-deadband && !l.inDip(now, reserve) {
		l.reserve, l.rose = reserve, now
		l.confirm(now, true) // The order that lets miners start must carry the peak that has just passed.
	}
}

// scale returns the size of the site, against which margins are small.
func (l *loop) scale(limit int64) int64 { return max(limit, limit-l.reserve, 0) }

// margin returns the room for the meter's noise: three times the median change between two readings,
// but at most 2 % of the site.
func (l *loop) margin(limit int64) int64 {
	const fewest, most = 6, 60
	recent := l.samples[max(len(l.samples)-most, 0):]
	if len(recent) < fewest {
		return 0
	}
	changes := make([]int64, len(recent)-1)
	for i := range changes {
		change := recent[i+1].reading - recent[i].reading
		changes[i] = max(change, -change)
	}
	slices.Sort(changes)
	return min(3*changes[len(changes)/2], l.scale(limit)/50)
}

// reason explains the present bound, for the audit.
func (l *loop) reason(now time.Time, limit int64) string {
	watts, fresh := l.Newest(now)
	why := fmt.Sprintf("the meter reads %d W from the grid", watts)
	switch {
	case !fresh && l.OtherPeak() > 0:
		why = fmt.Sprintf("the meter is silent, other loads may draw %d W", l.OtherPeak())
	case !fresh:
		why = "the meter is silent"
	case !l.AtGrid():
		why = fmt.Sprintf("the site generates %d W", watts)
	}
	return fmt.Sprintf("%s, and %d W may come from the grid", why, limit)
}
