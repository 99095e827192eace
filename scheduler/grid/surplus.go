package grid

import (
	"bytes"
	"cmp"
	"encoding/json"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/tabular"
	"github.com/sluice-project/sluice/workload"
)

const (
	// lag is how far a meter and the devices' own figures may be apart in time.
	lag          = 3 * time.Second
	defaultHold  = 5 * time.Second
	defaultStep  = 100
	defaultStale = 30 * time.Second
	mostWatts    = 1e10
)

// point is a power at a moment of the real clock.
type point struct {
	at    time.Time
	watts int64
}

// surplus works out what the devices of a site may draw by its meter. It reads no clock.
//
// A meter at the grid also sees the devices, so their draw is taken out of its reading. While that
// draw moves, the two do not belong together, and a bound made of them would swing. So a reading
// gives a range, by the lowest and highest draw around it, and the bound moves only where the
// whole range demands it.
type surplus struct {
	*config.Meter
	began    time.Time
	readings []point // from the grid, or generated
	draws    []point
	moved    time.Time // when the bound did
}

// watts reads a message.
func (m *surplus) watts(message []byte) (int64, error) {
	message = bytes.Trim(message, "\ufeff\x00") // a byte-order mark, and the end of a string of C
	text, err := tabular.SelectJSON(string(message), m.Path)
	switch {
	case err != nil && !json.Valid(message):
		return 0, workload.Errorf(workload.Invalid, "a message on %s says %.60q, which is not JSON", m.Topic, message).Hint("for a bare number leave meter.path out")
	case err != nil:
		return 0, workload.Errorf(workload.Invalid, "a message on %s has nothing at %s", m.Topic, m.Path).Hint("look at a message, and correct meter.path")
	}
	n, err := strconv.ParseFloat(strings.Trim(text, "\" \t\r\n"), 64)
	n *= map[string]float64{"W": 1, "kW": 1e3, "MW": 1e6}[m.Unit]
	if err != nil || !(math.Abs(n) <= mostWatts) {
		return 0, workload.Errorf(workload.Invalid, "a message on %s says %.60q, which is no power", m.Topic, text).Hint("for a message in JSON give meter.path")
	}
	if m.Measures == config.MeasuresExport {
		n = -n
	}
	return int64(math.Round(n)), nil
}

func (m *surplus) stale() time.Duration { return cmp.Or(m.Stale, defaultStale) }

// read takes a reading. Ten a second are enough of a meter that sends more.
func (m *surplus) read(at time.Time, watts int64) {
	if n := len(m.readings); n > 0 && at.Sub(m.readings[n-1].at) < 100*time.Millisecond {
		m.readings[n-1].watts = watts
		return
	}
	m.readings = append(since(m.readings, at.Add(-lag)), point{at, watts})
}

// drew takes the draw of the devices.
func (m *surplus) drew(at time.Time, watts int64) {
	m.draws = append(since(m.draws, at.Add(-m.stale()-2*lag)), point{at, watts})
}

// since drops the points before the one that holds at a moment.
func since(points []point, at time.Time) []point {
	for len(points) > 1 && !points[1].at.After(at) {
		points = points[1:]
	}
	return points
}

func (m *surplus) newest(now time.Time) (point, bool) {
	if n := len(m.readings); n > 0 && now.Sub(m.readings[n-1].at) <= m.stale() {
		return m.readings[n-1], true
	}
	return point{}, false
}

// silent reports a meter that has had its time to speak.
func (m *surplus) silent(now time.Time) bool {
	_, fresh := m.newest(now)
	return !fresh && now.Sub(m.began) > m.stale()
}

// spare is the range of what the site generates beyond its other loads, with the reading that says so.
func (m *surplus) spare(now time.Time) (low, high int64, by point, known bool) {
	by, known = m.newest(now)
	if !known || !m.AtGrid() {
		return max(by.watts, 0), max(by.watts, 0), by, known
	}
	by = since(m.readings, now.Add(-lag))[0]
	around := since(m.draws, by.at.Add(-lag))
	if now.Sub(by.at) < lag || len(around) == 0 || around[len(around)-1].at.Before(by.at) {
		return 0, 0, by, false // the devices have not told of that moment yet
	}
	if end := slices.IndexFunc(around, func(p point) bool { return !p.at.Before(by.at.Add(lag)) }); end >= 0 {
		around = around[:end+1]
	}
	byWatts := func(a, b point) int { return cmp.Compare(a.watts, b.watts) }
	return slices.MinFunc(around, byWatts).watts - by.watts, slices.MaxFunc(around, byWatts).watts - by.watts, by, true
}

// bound is what the devices may draw from now on, and why. held is their present bound, and limit
// the lowest of the site's other caps; of all three -1 stands for none.
func (m *surplus) bound(now time.Time, held, limit int64) (watts int64, why string) {
	allowed := int64(-1) // from the grid
	switch {
	case m.Import != nil:
		allowed = *m.Import
	case !m.AtGrid():
		allowed = 0
	}
	if m.silent(now) && allowed >= 0 {
		if held >= 0 && held < allowed {
			return held, ""
		}
		return allowed, "the meter has been silent for " + workload.FormatSpan(m.stale())
	}
	if m.AtGrid() && limit >= 0 && (allowed < 0 || limit < allowed) {
		allowed = limit
	}
	low, high, by, known := m.spare(now)
	switch {
	case allowed < 0:
		return -1, ""
	case !known:
		return held, ""
	}
	step := cmp.Or(m.Step, defaultStep)
	down := func(spare int64) int64 { return max(allowed+spare, 0) / step * step }
	why = "the site generates " + strconv.FormatInt(by.watts, 10) + " W"
	if m.AtGrid() {
		why = "the meter reads " + strconv.FormatInt(by.watts, 10) + " W from the grid"
	}
	why += ", and " + strconv.FormatInt(allowed, 10) + " W may come from the grid"
	switch {
	case held < 0 || (down(high) < held && allowed+high < held):
		m.moved = now
		return down(high), why
	case down(low) > held+held/50 && now.Sub(m.moved) >= cmp.Or(m.Hold, defaultHold):
		m.moved = now
		return down(low), why
	}
	return held, ""
}
