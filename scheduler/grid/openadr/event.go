package openadr

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

// Event is what Sluice reads of one.
type Event struct {
	ID          string            `json:"id"`
	Name        string            `json:"eventName"`
	Program     string            `json:"programID"`
	Priority    *int64            `json:"priority"`
	Targets     []json.RawMessage `json:"targets"` // names in 3.1, types with names in 3.0
	Duration    string            `json:"duration"`
	Descriptors []descriptor      `json:"payloadDescriptors"`
	Period      period            `json:"intervalPeriod"`
	Intervals   []struct {
		Period   period   `json:"intervalPeriod"`
		Payloads []values `json:"payloads"`
	} `json:"intervals"`

	malformed error
}

// UnmarshalJSON keeps an event of another shape from hiding the others.
func (e *Event) UnmarshalJSON(data []byte) error {
	type plain Event
	e.malformed = json.Unmarshal(data, (*plain)(e))
	for _, in := range e.Intervals {
		for i := range in.Payloads {
			in.Payloads[i].Type = word(in.Payloads[i].Type)
		}
	}
	return nil
}

// word is how types, units and targets are compared: a call must not be missed for its spelling.
func word(text string) string { return strings.ToUpper(strings.TrimSpace(text)) }

type descriptor struct {
	Type  string `json:"payloadType"`
	Units string `json:"units"`
}

type period struct {
	Start    string `json:"start"`
	Duration string `json:"duration"`
}

type values struct {
	Type   string `json:"type"`
	Values []any  `json:"values"`
}

// simple is the type of payload that is a level. The types in powers are a highest draw.
const simple = "SIMPLE"

var powers = []string{"IMPORT_CAPACITY_LIMIT", "DISPATCH_SETPOINT"}

// unfollowed are the types that may ask for less draw without naming a bound. People have to hear of them.
var unfollowed = []string{"DISPATCH_SETPOINT_RELATIVE", "DISPATCH_INSTRUCTION", "CONTROL_SETPOINT", "CONTROL_LEVEL_OFFSET",
	"CONTROL_LEVEL_OFFSET_PERCENT", "ALERT_GRID_EMERGENCY", "ALERT_BLACK_START"}

func asks(payloadType string) bool { return slices.Contains(unfollowed, payloadType) }

func (e *Event) has(is func(payloadType string) bool) bool {
	for _, in := range e.Intervals {
		if slices.ContainsFunc(in.Payloads, func(p values) bool { return is(p.Type) }) {
			return true
		}
	}
	return false
}

func bounds(payloadType string) bool {
	return payloadType == simple || slices.Contains(powers, payloadType)
}

func (e *Event) units(payloadType string) string {
	for _, d := range e.Descriptors {
		if word(d.Type) == payloadType && d.Units != "" {
			return d.Units
		}
	}
	return ""
}

func (e *Event) lacksUnits() bool {
	return e.has(func(t string) bool { return slices.Contains(powers, t) && e.units(t) == "" })
}

// concerns reports whether the event is for a site with these names.
func (e *Event) concerns(conf *config.OpenADR) bool {
	if e.Program != "" && e.Program != conf.Program {
		return false
	}
	ours := func(name any) bool {
		if n, is := name.(float64); is {
			name = strconv.FormatFloat(n, 'f', -1, 64)
		}
		return slices.ContainsFunc(conf.Targets, func(t string) bool { return word(t) == word(fmt.Sprint(name)) })
	}
	return len(e.Targets) == 0 || len(conf.Targets) == 0 || slices.ContainsFunc(e.Targets, func(target json.RawMessage) bool {
		var name any
		var typed values
		if json.Unmarshal(target, &typed) == nil {
			return slices.ContainsFunc(typed.Values, ours)
		}
		return json.Unmarshal(target, &name) == nil && ours(name)
	})
}

const (
	// atOnce is the start of an event that holds from whenever it is read; never ends none.
	atOnce workload.Instant = 0
	never  workload.Instant = math.MaxInt64
	// unbound stands for the watts of SIMPLE's level 0, which still outranks other events.
	unbound      = math.MaxInt64
	maxStretches = 10_000
)

// stretch is a time in which one event says one thing.
type stretch struct {
	from, until workload.Instant
	watts       int64
	says        string
}

// stretches lays the intervals on the clock, by section 7.3 of the user guide of version 3.1.
// An event that repeats is laid out for the time between two instants.
func (e *Event) stretches(levels []int64, from, until workload.Instant) ([]stretch, error) {
	var all []stretch
	var first, next workload.Instant
	read := bounds
	if !e.has(bounds) {
		read = asks
	}
	for i, in := range e.Intervals {
		start := next
		text := in.Period.Start
		if i == 0 && (text == "" || beginningOfTime(text)) {
			if text = cmp.Or(e.Period.Start, text); text == "" {
				return nil, errors.New("it has no start")
			}
		}
		if text != "" && !beginningOfTime(text) {
			t, err := instant(text)
			if err != nil {
				return nil, fmt.Errorf("its start %.40q is no instant with a zone", text)
			}
			start = max(workload.InstantOf(t), atOnce)
		}
		length := cmp.Or(in.Period.Duration, e.Period.Duration)
		end, err := after(start, length)
		switch {
		case err != nil:
			return nil, err
		case start == atOnce && end == start: // the way to cancel an event
		case end == start && start != never && start >= from-horizon:
			return nil, errors.New("an interval lasts no time, which may also mean for good")
		case start == atOnce && end != never:
			return nil, errors.New("it begins at once and has a duration, so its end is unknown")
		}
		if i == 0 {
			first = start
		}
		next = end
		for _, p := range in.Payloads {
			if !read(p.Type) || end == start {
				continue
			}
			if len(p.Values) == 0 || (len(p.Values) > 1 && end == never) || len(all)+len(p.Values) > maxStretches {
				return nil, fmt.Errorf("%s has %d values", p.Type, len(p.Values))
			}
			for k, value := range p.Values { // several values divide the interval evenly
				cut := func(k int) workload.Instant {
					return start + workload.Instant(workload.MulDiv(int64(end-start), int64(k), int64(len(p.Values)), workload.Down))
				}
				watts, says, err := e.watts(p.Type, value, levels)
				if err != nil && end > from {
					return nil, err
				}
				if err == nil {
					all = append(all, stretch{cut(k), cut(k + 1), watts, says})
				}
			}
		}
	}
	return e.repeated(all, first, next, from, until)
}

// repeated lets the intervals, which last from first to last, fill the event's own duration.
func (e *Event) repeated(once []stretch, first, last, from, until workload.Instant) (all []stretch, err error) {
	if e.Duration == "" || last <= first || len(once) == 0 {
		return once, nil
	}
	end, err := after(first, e.Duration)
	if err != nil || end == first { // PT0S is the specification's default: no duration is given
		return once, err
	}
	cycle, shift := last-first, workload.Instant(0)
	if last != never && from > last {
		shift = (from - first) / cycle * cycle
	}
	for ; first+shift < end; shift += cycle {
		for _, s := range once {
			s.from, s.until = s.from+shift, min(s.until+shift, end)
			if s.from < s.until {
				all = append(all, s)
			}
		}
		if len(all) > maxStretches {
			return nil, fmt.Errorf("it repeats into more than %d intervals", maxStretches)
		}
		if last == never || last+shift >= until {
			break
		}
	}
	return all, nil
}

func (e *Event) watts(payloadType string, value any, levels []int64) (watts int64, says string, err error) {
	n, is := value.(float64)
	says = payloadType + " " + strconv.FormatFloat(n, 'f', -1, 64)
	switch units := e.units(payloadType); {
	case asks(payloadType):
		return 0, "", fmt.Errorf("it says %s %.80q, which names no highest draw", payloadType, fmt.Sprint(value))
	case !is || n < 0 || n > 1e9:
		return 0, "", fmt.Errorf("%s has the value %.40q", payloadType, fmt.Sprint(value))
	case payloadType != simple && word(units) != "KW":
		return 0, "", fmt.Errorf("%s has the unit %.20q, not KW", payloadType, units)
	case payloadType != simple:
		return int64(math.Round(n * 1000)), says + " KW", nil
	case n != math.Trunc(n) || n > 3:
		return 0, "", fmt.Errorf("%s is none of the levels 0 to 3", says)
	case n == 0:
		return unbound, says, nil
	case len(levels) == 0:
		return 0, "", fmt.Errorf("it says %s, and openadr.levels names no bound", says)
	}
	return levels[min(int(n), len(levels))-1], says, nil
}

// instant reads RFC 3339, also with a space before the time or an offset without a colon.
func instant(text string) (time.Time, error) {
	text = strings.Replace(text, " ", "T", 1)
	if t, err := time.Parse("2006-01-02T15:04:05Z0700", text); err == nil {
		return t, nil
	}
	return time.Parse(time.RFC3339, text)
}

func beginningOfTime(start string) bool { return strings.HasPrefix(start, "0001-01-01") }

var duration = pattern.New(`^P(?:(\d{1,9})Y)?(?:(\d{1,9})M)?(?:(\d{1,9})W)?(?:(\d{1,9})D)?(?:T(?:(\d{1,9})H)?(?:(\d{1,9})M)?(?:(\d{1,10}(?:\.\d+)?)S)?)?$`)

// after adds a duration of ISO 8601. One of a century or more, such as P9999Y, has no end; so has
// an interval without any, as in the Linux Foundation's OpenLEADR.
func after(start workload.Instant, text string) (workload.Instant, error) {
	if text == "" || start == never {
		return never, nil
	}
	parts := duration.FindStringSubmatch(text)
	if parts == nil || strings.HasSuffix(text, "P") || strings.HasSuffix(text, "T") {
		return 0, fmt.Errorf("its duration %.40q is not of the form PT1H30M", text)
	}
	var n [7]float64
	for i := range n {
		n[i], _ = strconv.ParseFloat(parts[i+1], 64) // an empty part is 0
	}
	seconds := ((n[2]*7+n[3])*24+n[4])*3600 + n[5]*60 + n[6]
	if n[0]+n[1]/12+seconds/(365*86400) >= 100 {
		return never, nil
	}
	return workload.InstantOf(start.Time().UTC().AddDate(int(n[0]), int(n[1]), 0)) + workload.Instant(math.Round(seconds*1000)), nil
}
