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
	maxWatts     = 1e10
)

// point is a power at a moment of the real clock.
type point struct {
	at    time.Time
	watts int64
}

// surplus computes from a meter how much the devices of a site may draw. It reads no clock.
//
// A grid meter also sees the devices, so their draw is subtracted from its reading. While that draw
// changes, the two figures do not match in time, and a limit based on them would oscillate. Each
// reading therefore gives a range, from the lowest and highest draw around it. The limit moves only
// if the whole range demands it.
type surplus struct {
	*config.Meter
	began    time.Time
	readings []point // They measure grid import or generation.
	draws    []point
	moved    time.Time // The limit last changed then.
}

// parseWatts reads the power in a meter's message.
func (m *surplus) parseWatts(message []byte) (int64, error) {
	message = bytes.Trim(message, "\ufeff\x00") // Strip a byte-order mark and a C string's terminator.
	text, err := tabular.SelectJSON(string(message), m.Path)
	switch {
	case err != nil && !json.Valid(message):
		return 0, workload.Errorf(workload.Invalid, "a message on %s says %.60q, which is not JSON", m.Topic, message).Hint("for a bare number leave meter.path out")
	case err != nil:
		return 0, workload.Errorf(workload.Invalid, "a message on %s has nothing at %s", m.Topic, m.Path).Hint("look at a message, and correct meter.path")
	}
	n, err := strconv.ParseFloat(strings.Trim(text, "\" \t\r\n"), 64)
	n *= map[string]float64{"W": 1, "kW": 1e3, "MW": 1e6}[m.Unit]
	if err != nil || !(math.Abs(n) <= maxWatts) {
		return 0, workload.Errorf(workload.Invalid, "a message on %s says %.60q, which is no power", m.Topic, text).Hint("for a message in JSON give meter.path")
	}
	if m.Measures == config.MeasuresExport {
		n = -n
	}
	return int64(math.Round(n)), nil
}

func (m *surplus) stale() time.Duration { return cmp.Or(m.Stale, defaultStale) }

// addReading stores a reading. It keeps at most ten a second.
func (m *surplus) addReading(at time.Time, watts int64) {
	if n := len(m.readings); n > 0 && at.Sub(m.readings[n-1].at) < 100*time.Millisecond {
		m.readings[n-1].watts = watts
		return
	}
	m.readings = append(trimBefore(m.readings, at.Add(-lag)), point{at, watts})
}

// addDraw stores the draw of the devices.
func (m *surplus) addDraw(at time.Time, watts int64) {
	m.draws = append(trimBefore(m.draws, at.Add(-m.stale()-2*lag)), point{at, watts})
}

// trimBefore drops the points before the one that applies at a moment.
func trimBefore(points []point, at time.Time) []point {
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

// silent reports whether the meter has sent nothing for longer than its stale time.
func (m *surplus) silent(now time.Time) bool {
	_, fresh := m.newest(now)
	return !fresh && now.Sub(m.began) > m.stale()
}

// spare returns the range of the site's generation beyond its other loads, and the reading behind it.
func (m *surplus) spare(now time.Time) (low, high int64, by point, known bool) {
	by, known = m.newest(now)
	if !known || !m.AtGrid() {
		return max(by.watts, 0), max(by.watts, 0), by, known
	}
	by = trimBefore(m.readings, now.Add(-lag))[0]
	around := trimBefore(m.draws, by.at.Add(-lag))
	if now.Sub(by.at) < lag || len(around) == 0 || around[len(around)-1].at.Before(by.at) {
		return 0, 0, by, false // The devices have not reported that moment yet.
	}
	if end := slices.IndexFunc(around, func(p point) bool { return !p.at.Before(by.at.Add(lag)) }); end >= 0 {
		around = around[:end+1]
	}
	byWatts := func(a, b point) int { return cmp.Compare(a.watts, b.watts) }
	return slices.MinFunc(around, byWatts).watts - by.watts, slices.MaxFunc(around, byWatts).watts - by.watts, by, true
}

// bound returns what the devices may draw from now on, and why. held is their present bound, and
// limit is the lowest of the site's other caps. For all three, -1 means none.
func (m *surplus) bound(now time.Time, held, limit int64) (watts int64, why string) {
	allowed := int64(-1) // It is the allowed grid import.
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
