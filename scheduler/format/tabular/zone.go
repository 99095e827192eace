package tabular

import (
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

// zoneAbbreviations lists the zone abbreviations that have one meaning. EST, CST, IST and BST have several, so the user
// has to name the zone for them.
var zoneAbbreviations = map[string]struct {
	zone   string // In a column's name, the abbreviation means this zone, summer time included.
	offset int    // After a time in a cell, it means this many hours ahead of UTC.
}{
	"cet": {"Europe/Brussels", 1}, "cest": {"Europe/Brussels", 2}, "mez": {"Europe/Berlin", 1}, "mesz": {"Europe/Berlin", 2},
	"wet": {"Europe/Lisbon", 0}, "west": {"Europe/Lisbon", 1}, "eet": {"Europe/Helsinki", 2}, "eest": {"Europe/Helsinki", 3}, "msk": {"Europe/Moscow", 3},
	"edt": {"America/New_York", -4}, "cdt": {"America/Chicago", -5}, "mdt": {"America/Denver", -6}, "pdt": {"America/Los_Angeles", -7},
	"aest": {"Australia/Brisbane", 10}, "aedt": {"Australia/Sydney", 11}, "nzst": {"Pacific/Auckland", 12}, "nzdt": {"Pacific/Auckland", 13}, "jst": {"Asia/Tokyo", 9}, "sgt": {"Asia/Singapore", 8},
}

// prevailingZones maps the abbreviations by which American grid operators mean local time, summer time
// included.
var prevailingZones = map[string]string{"ept": "America/New_York", "cpt": "America/Chicago", "mpt": "America/Denver", "ppt": "America/Los_Angeles"}

var (
	zoneName   = pattern.New(`[A-Za-z_]+/[A-Za-z_-]+(/[A-Za-z_-]+)?`)
	zoneOffset = pattern.New(`(?:(?i:UTC|GMT) ?|^|[ (\[])([-+][0-9]{1,2})(?::?([0-9]{2}))?(?:[ )\]]|$)`)
	zoneWords  = pattern.New(`[\p{L}]+`)
	gmtPrefix  = pattern.New(`(?i)\b(gmt|utc)(interval|time|date|start|end|hour)`) // It matches names such as GMTIntervalEnd.
	// bracketedText matches the part of a column's name that holds its zone, or often its date format.
	bracketedText  = pattern.New(`[(\[]([^()\[\]]+)[)\]]`)
	dateFormatText = pattern.New(`(?i)^[ymdhst0-9 .:/_-]*$`)
)

// zoneInName reads the zone in a name such as "MTU (CET/CEST)", hour_utc, "time (Europe/Berlin)" or "Date
// (GMT+1)". It returns nil if the name states none.
func zoneInName(text string) (*time.Location, error) {
	if m := zoneOffset.FindStringSubmatch(text); m != nil {
		return fixedZone(m[1], m[2]), nil
	}
	for _, name := range zoneName.FindAllString(text, -1) {
		if zone, err := time.LoadLocation(titleCase(name)); err == nil {
			return zone, nil
		}
	}
	for _, word := range zoneWords.FindAllString(SplitWords(gmtPrefix.ReplaceAllString(text, "$1 $2")), -1) {
		switch w, a := strings.ToLower(word), zoneAbbreviations[strings.ToLower(word)]; {
		case w == "utc" || w == "gmt" || w == "zulu":
			return time.UTC, nil
		case a.zone != "":
			return time.LoadLocation(a.zone)
		case prevailingZones[w] != "":
			return time.LoadLocation(prevailingZones[w])
		case strings.Contains(" EST CST MST PST IST BST AST HST ET CT MT PT ", " "+word+" "):
			return nil, fmt.Errorf("time zone %q is ambiguous", word)
		}
	}
	for _, m := range bracketedText.FindAllStringSubmatch(text, -1) {
		word := strings.TrimSpace(m[1])
		if !dateFormatText.MatchString(word) && !hourEndingName.MatchString(word) && (strings.Contains(word, "/") || (word == strings.ToUpper(word) && len(word) <= 5)) {
			return nil, fmt.Errorf("%q is no zone that is known", word)
		}
	}
	return nil, nil
}

// titleCase turns europe/berlin into Europe/Berlin.
func titleCase(name string) string {
	b := []byte(strings.ToLower(name))
	for i := range b {
		if (i == 0 || strings.IndexByte("/_-", b[i-1]) >= 0) && b[i] >= 'a' && b[i] <= 'z' {
			b[i] -= 'a' - 'A'
		}
	}
	return string(b)
}

func fixedZone(hours, minutes string) *time.Location {
	h, _ := strconv.Atoi(hours)
	m, _ := strconv.Atoi(minutes)
	if hours[0] == '-' {
		m = -m
	}
	if h == 0 && m == 0 {
		return time.UTC
	}
	return time.FixedZone(fmt.Sprintf("%s%02d:%02d", hours[:1], max(h, -h), max(m, -m)), h*3600+m*60)
}

// zoneCache keeps loaded zones, because every poll needs them.
var zoneCache sync.Map

// LoadZone returns the IANA zone with a name, and tolerates wrong capitalisation.
func LoadZone(name string) (*time.Location, error) {
	kept, _ := zoneCache.Load(name)
	if zone, ok := kept.(*time.Location); ok {
		return zone, nil
	}
	if name != "Local" && name != "" {
		if zone, err := time.LoadLocation(name); err == nil {
			zoneCache.Store(name, zone)
			return zone, nil
		}
		if zone, err := time.LoadLocation(titleCase(name)); err == nil {
			return zone, nil
		}
	}
	return nil, workload.Errorf(workload.Invalid, "zone %q is not known", name).Hint("use a name of the IANA database, such as Europe/Berlin, America/Chicago or UTC")
}

// zoneOffsets converts wall-clock times of a zone to instants. It caches the offsets around the last day that
// it saw.
type zoneOffsets struct {
	loc           *time.Location
	day           int64
	before, after int64
	known         bool
}

func (o *zoneOffsets) offsetAt(instant int64) int64 {
	_, off := time.Unix(instant, 0).In(o.loc).Zone()
	return int64(off)
}

// instantsForWallTime returns the n Unix times at which the zone's clocks show the time wall. There are two when the clocks go
// back, and none when they skip that time.
func (o *zoneOffsets) instantsForWallTime(wall int64) (found [2]int64, n int) {
	if day := wall / 86400; !o.known || day != o.day {
		o.day, o.known = day, true
		o.before, o.after = o.offsetAt((day-1)*86400), o.offsetAt((day+2)*86400)
	}
	if o.before == o.after {
		found[0] = wall - o.before
		return found, 1
	}
	// The larger offset gives the earlier instant.
	for _, off := range [2]int64{max(o.before, o.after), min(o.before, o.after)} {
		if at := wall - off; o.offsetAt(at) == off {
			found[n] = at
			n++
		}
	}
	return found, n
}

// instantForAbbreviation returns the Unix time of a wall-clock time that is followed by a zone abbreviation such as CET. It
// also reports whether the abbreviation is known.
func (o *zoneOffsets) instantForAbbreviation(wall int64, abbreviation string) (int64, bool) {
	if o.loc != nil {
		found, n := o.instantsForWallTime(wall)
		for _, at := range found[:n] {
			if short, _ := time.Unix(at, 0).In(o.loc).Zone(); strings.EqualFold(short, abbreviation) {
				return at, true
			}
		}
	}
	a, known := zoneAbbreviations[strings.ToLower(abbreviation)]
	return wall - int64(a.offset)*3600, known
}
