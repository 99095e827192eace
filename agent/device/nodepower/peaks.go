package nodepower

import (
	"time"

	"github.com/sluice-project/sluice/workload"
)

const (
	// fullLoad is the level at which all GPUs work.
	fullLoad = 8
	// settleTime is how long after a change of load the meter may still show the load before.
	settleTime = maxAveraging + 5*time.Second
	// meanTime is the span of one mean. Single readings swing, as meter and GPUs are read apart.
	meanTime = time.Minute
	// maxPause is the longest time between two readings of one mean.
	maxPause = 30 * time.Second
	// peakPeriod is how long a peak counts at least.
	peakPeriod = 7 * 24 * time.Hour
	// stepWatts rounds the figures up, so that they seldom change a plan.
	stepWatts = 20
)

// Peaks learns from a meter the figures that a cap must leave room for. The zero value is ready.
type Peaks struct {
	Levels [fullLoad + 1]peak `json:"levels"`

	level       int
	since, last time.Time // The present mean begins at since.
	sum, count  int64
}

// peak holds the highest mean at one level of load, in the present period and in the one before.
type peak struct {
	Since  time.Time `json:"since"`
	Watts  int64     `json:"watts"`
	Before int64     `json:"before"`
}

func (p peak) highest() int64 { return min(max(p.Watts, p.Before, 0), workload.MaxNodeWatts) }

// Observe takes a reading of the node's own draw at a level of load. It reports whether Levels changed.
func (p *Peaks) Observe(own int64, level int, now time.Time) bool {
	pause := now.Sub(p.last)
	p.last = now
	if level != p.level || pause > maxPause || pause < 0 {
		p.level, p.since, p.sum, p.count = level, now.Add(settleTime), 0, 0
	}
	if now.Before(p.since) {
		return false
	}
	p.sum, p.count = p.sum+own, p.count+1
	if now.Sub(p.since) < meanTime {
		return false
	}
	mean := p.sum / p.count
	p.since, p.sum, p.count = now, 0, 0
	at := &p.Levels[level]
	switch {
	case now.Sub(at.Since) > peakPeriod:
		*at = peak{Since: now, Watts: mean, Before: at.Watts}
	case mean > at.Watts:
		at.Watts = mean
	default:
		return false
	}
	return true
}

// Draw returns an idle and a busy draw whose straight line lies on or above every peak. A stated
// figure serves until its load has been measured.
func (p *Peaks) Draw(stated workload.NodeDraw) workload.NodeDraw {
	var idle, busy int64
	for _, at := range p.Levels {
		busy = max(busy, at.highest())
	}
	if busy == 0 {
		return stated
	}
	if p.Levels[fullLoad].highest() == 0 {
		busy = max(busy, int64(stated.Busy))
	}
	switch {
	case p.Levels[0].highest() > 0:
	case stated.Busy > 0:
		idle = min(int64(stated.Idle), busy)
	default: // Nothing shows yet that rest saves anything.
		idle = busy
	}
	for level := range int64(fullLoad) { // Fans may reach their full speed before all GPUs work.
		above := max(fullLoad*p.Levels[level].highest()-level*busy, 0)
		idle = max(idle, workload.MulDiv(above, 1, fullLoad-level, workload.Up))
	}
	return workload.NodeDraw{Idle: roundUp(idle), Busy: roundUp(busy)}
}

func roundUp(watts int64) workload.BoardWatts {
	return workload.BoardWatts((watts + stepWatts - 1) / stepWatts * stepWatts)
}
