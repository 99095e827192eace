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

// Event holds the fields of an OpenADR event that Sluice reads.
type Event struct {
	ID          string            `json:"id"`
	Name        string            `json:"eventName"`
	Program     string            `json:"programID"`
	Priority    *int64            `json:"priority"`
	Targets     []json.RawMessage `json:"targets"` // They are names in 3.1, and types with names in 3.0.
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
			in.Payloads[i].Type = normalize(in.Payloads[i].Type)
		}
	}
	return nil
}

// normalize prepares types, units and targets for comparison, so that no event is missed for its spelling.
func normalize(text string) string { return strings.ToUpper(strings.TrimSpace(text)) }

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

// A payload of type simple is a level. The types in powerTypes give a maximum draw.
const simple = "SIMPLE"

var powerTypes = []string{"IMPORT_CAPACITY_LIMIT", "DISPATCH_SETPOINT"}

// unsupportedTypes may ask for less draw without naming a limit. People must be told of such events.
var unsupportedTypes = []string{"DISPATCH_SETPOINT_RELATIVE", "DISPATCH_INSTRUCTION", "CONTROL_SETPOINT", "CONTROL_LEVEL_OFFSET",
	"CONTROL_LEVEL_OFFSET_PERCENT", "ALERT_GRID_EMERGENCY", "ALERT_BLACK_START"}

func isUnsupported(payloadType string) bool { return slices.Contains(unsupportedTypes, payloadType) }

func (e *Event) has(is func(payloadType string) bool) bool {
	for _, in := range e.Intervals {
		if slices.ContainsFunc(in.Payloads, func(p values) bool { return is(p.Type) }) {
			return true
		}
	}
	return false
}

func isLimit(payloadType string) bool {
	return payloadType == simple || slices.Contains(powerTypes, payloadType)
}

func (e *Event) units(payloadType string) string {
	for _, d := range e.Descriptors {
		if normalize(d.Type) == payloadType && d.Units != "" {
			return d.Units
		}
	}
	return ""
}

func (e *Event) lacksUnits() bool {
	return e.has(func(t string) bool { return slices.Contains(powerTypes, t) && e.units(t) == "" })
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
		return slices.ContainsFunc(conf.Targets, func(t string) bool { return normalize(t) == normalize(fmt.Sprint(name)) })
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
	// atOnce is the start of an event that applies as soon as it is read. never is the end of an endless one.
	atOnce workload.Instant = 0
	never  workload.Instant = math.MaxInt64
	// unbound stands for the watts of SIMPLE's level 0, which still outranks other events.
	unbound  = math.MaxInt64
	maxSpans = 10_000
)

// span is a period in which an event gives one value.
type span struct {
	from, until workload.Instant
	watts       int64
	label       string
}

// spans converts the intervals to absolute times, by section 7.3 of the user guide of version 3.1.
// A repeating event is expanded between from and until.
func (e *Event) spans(levels []int64, from, until workload.Instant) ([]span, error) {
	var all []span
	var first, next workload.Instant
	read := isLimit
	if !e.has(isLimit) {
		read = isUnsupported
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
			t, err := parseInstant(text)
			if err != nil {
				return nil, fmt.Errorf("its start %.40q is no instant with a zone", text)
			}
			start = max(workload.InstantOf(t), atOnce)
		}
		length := cmp.Or(in.Period.Duration, e.Period.Duration)
		end, err := addDuration(start, length)
		switch {
		case err != nil:
			return nil, err
		case start == atOnce && end == start: // This is how an event is cancelled.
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
			if len(p.Values) == 0 || (len(p.Values) > 1 && end == never) || len(all)+len(p.Values) > maxSpans {
				return nil, fmt.Errorf("%s has %d values", p.Type, len(p.Values))
			}
			for k, value := range p.Values { // Several values divide the interval evenly.
				cut := func(k int) workload.Instant {
					return start + workload.Instant(workload.MulDiv(int64(end-start), int64(k), int64(len(p.Values)), workload.Down))
				}
				watts, label, err := e.watts(p.Type, value, levels)
				if err != nil && end > from {
					return nil, err
				}
				if err == nil {
					all = append(all, span{cut(k), cut(k + 1), watts, label})
				}
			}
		}
	}
	return e.repeat(all, first, next, from, until)
}

// repeat repeats the intervals, which last from first to last, to fill the event's own duration.
func (e *Event) repeat(once []span, first, last, from, until workload.Instant) (all []span, err error) {
	if e.Duration == "" || last <= first || len(once) == 0 {
		return once, nil
	}
	end, err := addDuration(first, e.Duration)
	if err != nil || end == first { // PT0S is the specification's default, and means that no duration is given.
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
		if len(all) > maxSpans {
			return nil, fmt.Errorf("it repeats into more than %d intervals", maxSpans)
		}
		if last == never || last+shift >= until {
			break
		}
	}
	return all, nil
}

func (e *Event) watts(payloadType string, value any, levels []int64) (watts int64, label string, err error) {
	n, is := value.(float64)
	label = payloadType + " " + strconv.FormatFloat(n, 'f', -1, 64)
	switch units := e.units(payloadType); {
	case isUnsupported(payloadType):
		return 0, "", fmt.Errorf("it says %s %.80q, which names no highest draw", payloadType, fmt.Sprint(value))
	case !is || n < 0 || n > 1e9:
		return 0, "", fmt.Errorf("%s has the value %.40q", payloadType, fmt.Sprint(value))
	case payloadType != simple && normalize(units) != "KW":
		return 0, "", fmt.Errorf("%s has the unit %.20q, not KW", payloadType, units)
	case payloadType != simple:
		return int64(math.Round(n * 1000)), label + " KW", nil
	case n != math.Trunc(n) || n > 3:
		return 0, "", fmt.Errorf("%s is none of the levels 0 to 3", label)
	case n == 0:
		return unbound, label, nil
	case len(levels) == 0:
		return 0, "", fmt.Errorf("it says %s, and openadr.levels names no bound", label)
	}
	return levels[min(int(n), len(levels))-1], label, nil
}

// parseInstant reads RFC 3339, also with a space before the time or an offset without a colon.
func parseInstant(text string) (time.Time, error) {
	text = strings.Replace(text, " ", "T", 1)
	if t, err := time.Parse("2006-01-02T15:04:05Z0700", text); err == nil {
		return t, nil
	}
	return time.Parse(time.RFC3339, text)
}

func beginningOfTime(start string) bool { return strings.HasPrefix(start, "0001-01-01") }

var duration = pattern.New(`^P(?:(\d{1,9})Y)?(?:(\d{1,9})M)?(?:(\d{1,9})W)?(?:(\d{1,9})D)?(?:T(?:(\d{1,9})H)?(?:(\d{1,9})M)?(?:(\d{1,10}(?:\.\d+)?)S)?)?$`)

// addDuration adds an ISO 8601 duration. A century or more, such as P9999Y, means no end. So does a
// missing duration, as in the Linux Foundation's OpenLEADR.
func addDuration(start workload.Instant, text string) (workload.Instant, error) {
	if text == "" || start == never {
		return never, nil
	}
	parts := duration.FindStringSubmatch(text)
	if parts == nil || strings.HasSuffix(text, "P") || strings.HasSuffix(text, "T") {
		return 0, fmt.Errorf("its duration %.40q is not of the form PT1H30M", text)
	}
	var n [7]float64
	for i := range n {
		n[i], _ = strconv.ParseFloat(parts[i+1], 64) // An empty part is 0.
	}
	seconds := ((n[2]*7+n[3])*24+n[4])*3600 + n[5]*60 + n[6]
	if n[0]+n[1]/12+seconds/(365*86400) >= 100 {
		return never, nil
	}
	return workload.InstantOf(start.Time().UTC().AddDate(int(n[0]), int(n[1]), 0)) + workload.Instant(math.Round(seconds*1000)), nil
}
