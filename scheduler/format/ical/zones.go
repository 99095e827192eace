package ical

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	ics "github.com/arran4/golang-ical"

	"github.com/sluice-project/sluice/workload/pattern"
)

const (
	// zoneYearsAhead is how long after the last day a zone's rules are followed, for events that end later.
	zoneYearsAhead = 10
	// maxHomeZones bounds the zones of a file in which a time is tried as the edge of a day.
	maxHomeZones = 10
)

// location finds a zone by its IANA name, its definition in the file, or the name that Windows gives it.
func (r *reader) location(id string) (*time.Location, error) {
	if zone, known := r.zones[id]; known {
		return zone, nil
	}
	zone, err := time.LoadLocation(id)
	if err != nil || id == "Local" {
		zone, err = r.definedZone(id)
	}
	if err != nil {
		zone = ics.WindowsTimezoneToIANA(id)
	}
	if zone == nil {
		return nil, fmt.Errorf("the zone %q %w: export the calendar with times in UTC", id, err)
	}
	r.zones[id] = zone
	return zone, nil
}

// transition is a change of a zone's offset from UTC, in seconds.
type transition struct {
	at       int64
	from, to int
}

// definedZone builds a zone from its VTIMEZONE.
func (r *reader) definedZone(id string) (*time.Location, error) {
	definition := r.definitions[id]
	if definition == nil {
		return nil, errors.New("is no IANA name, and the file does not define it")
	}
	var all []transition
	for _, part := range definition.Components {
		var observance *ics.ComponentBase
		switch part := part.(type) {
		case *ics.Standard:
			observance = &part.ComponentBase
		case *ics.Daylight:
			observance = &part.ComponentBase
		default:
			continue
		}
		more, err := r.transitions(observance)
		if err != nil {
			return nil, fmt.Errorf("has a bad VTIMEZONE (%w)", err)
		}
		all = append(all, more...)
	}
	if len(all) == 0 {
		return nil, errors.New("has an empty VTIMEZONE")
	}
	slices.SortStableFunc(all, func(a, b transition) int { return cmp.Compare(a.at, b.at) })
	return newZone(id, all)
}

// transitions lists the moments at which a zone's standard or daylight time begins.
func (r *reader) transitions(c *ics.ComponentBase) ([]transition, error) {
	from, errFrom := parseOffset(text(c, "TZOFFSETFROM"))
	to, errTo := parseOffset(text(c, "TZOFFSETTO"))
	if err := cmp.Or(errFrom, errTo); err != nil {
		return nil, err
	}
	before := time.FixedZone("", from)
	var listed []moment
	for _, p := range slices.Concat(c.GetProperties(ics.ComponentPropertyDtStart), c.GetProperties("RDATE")) {
		more, err := parseMoments(p.Value, before)
		if err != nil {
			return nil, err
		}
		listed = append(listed, more...)
	}
	if len(listed) == 0 || listed[0].whole {
		return nil, errors.New("DTSTART needs a date and a time")
	}
	repeated, err := r.repetitions(c, listed[0], r.end.AddDate(zoneYearsAhead, 0, 0))
	var all []transition
	for _, m := range listed {
		repeated = append(repeated, m.Time)
	}
	for _, t := range repeated {
		all = append(all, transition{t.Unix(), from, to})
	}
	return all, err
}

var offset = pattern.New(`^([+-])(\d\d)(\d\d)(\d\d)?$`)

func parseOffset(text string) (seconds int, err error) {
	parts := offset.FindStringSubmatch(text)
	if parts == nil {
		return 0, fmt.Errorf("%.20q is not an offset such as +0100", text)
	}
	for _, part := range parts[2:] {
		n, _ := strconv.Atoi(part) // An empty part is 0.
		seconds = seconds*60 + n
	}
	if parts[1] == "-" {
		seconds = -seconds
	}
	return seconds, nil
}

// newZone builds a zone from ascending transitions. Package time takes them only as a TZif file (RFC 8536).
func newZone(name string, all []transition) (*time.Location, error) {
	offsets := []int{all[0].from} // The first holds before all transitions, so none may point to it.
	var times, kinds []byte
	for _, t := range all {
		kind := 1 + slices.Index(offsets[1:], t.to)
		if kind == 0 {
			kind, offsets = len(offsets), append(offsets, t.to)
		}
		if kind > 255 {
			return nil, errors.New("has too many offsets")
		}
		times, kinds = binary.BigEndian.AppendUint64(times, uint64(t.at)), append(kinds, byte(kind))
	}
	header := func(transitions, types, letters int) []byte {
		h := append([]byte("TZif2"), make([]byte, 15)...)
		for _, n := range []int{0, 0, 0, transitions, types, letters} {
			h = binary.BigEndian.AppendUint32(h, uint32(n))
		}
		return h
	}
	data := slices.Concat(header(0, 0, 0), header(len(all), len(offsets), 1), times, kinds)
	for _, seconds := range offsets {
		data = append(binary.BigEndian.AppendUint32(data, uint32(int32(seconds))), 0, 0)
	}
	return time.LoadLocationFromTZData(name, append(data, 0))
}

// dayOf returns the day that a moment stands for in a series of whole days, as midnight of UTC. Publishers
// write such a day as the first or last second of their own day, and often convert it to UTC.
func (r *reader) dayOf(m moment) time.Time {
	if m.utc {
		zones := r.homeZones()
		edge := slices.IndexFunc(zones, func(zone *time.Location) bool {
			return isMidnight(m.In(zone)) || isMidnight(m.Add(time.Second).In(zone))
		})
		return dateOf(m.In(zones[max(edge, 0)]))
	}
	return dateOf(m.Time)
}

// homeZones returns the zones that may be the publisher's: the first ones of the file, the site's and UTC.
func (r *reader) homeZones() []*time.Location {
	if r.home == nil {
		for _, id := range r.zoneIDs[:min(len(r.zoneIDs), maxHomeZones)] {
			if zone, err := r.location(id); err == nil {
				r.home = append(r.home, zone)
			}
		}
		r.home = append(r.home, r.zone, time.UTC)
	}
	return r.home
}

func isMidnight(t time.Time) bool { return t.Hour() == 0 && t.Minute() == 0 && t.Second() == 0 }

// dateOf returns the date that a time has in its own zone, as midnight of UTC.
func dateOf(t time.Time) time.Time {
	return time.Date(t.Year(), t.Month(), t.Day(), 0, 0, 0, 0, time.UTC)
}
