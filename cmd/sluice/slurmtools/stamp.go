package slurmtools

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// slurmStamp writes a time as Slurm does, without a zone.
func slurmStamp(ms int64, none string) string { return stampAs("", ms, time.Time{}, none) }

// stamp formats a time of a job as SLURM_TIME_FORMAT asks.
func (j slurmJob) stamp(ms int64, none string) string {
	return stampAs(j.clock.form, ms, time.UnixMilli(j.wall()), none)
}

// stampAs formats a time by a value of SLURM_TIME_FORMAT: standard, relative, or a strftime format.
func stampAs(form string, ms int64, now time.Time, none string) string {
	if ms == 0 {
		return none
	}
	t := time.UnixMilli(ms)
	if form == "relative" {
		form = relativeForm(t, now)
	}
	if !strings.Contains(form, "%") {
		return t.Format("2006-01-02T15:04:05")
	}
	return strftime(form, t)
}

// relativeForm returns a strftime format that is shorter the closer t is to now.
func relativeForm(t, now time.Time) string {
	midnight := func(t time.Time) time.Time {
		year, month, day := t.Date()
		return time.Date(year, month, day, 0, 0, 0, 0, time.UTC)
	}
	switch days := int(midnight(t).Sub(midnight(now)).Hours() / 24); {
	case days == -1:
		return "Ystday %H:%M"
	case days == 0:
		return "%H:%M:%S"
	case days == 1:
		return "Tomorr %H:%M"
	case days < -365 || days > 365:
		return "%-d %b %Y"
	case days < -1 || days > 6:
		return "%-d %b %H:%M"
	}
	return "%a %H:%M"
}

// strftimeLayouts maps the conversions of strftime to Go's layouts.
var strftimeLayouts = map[byte]string{
	'a': "Mon", 'A': "Monday", 'b': "Jan", 'B': "January", 'h': "Jan", 'c': "Mon Jan _2 15:04:05 2006", 'd': "02", 'D': "01/02/06", 'e': "_2", 'F': "2006-01-02", 'H': "15", 'I': "03", 'j': "002",
	'm': "01", 'M': "04", 'p': "PM", 'r': "03:04:05 PM", 'R': "15:04", 'S': "05", 'T': "15:04:05", 'x': "01/02/06", 'X': "15:04:05", 'y': "06", 'Y': "2006", 'z': "-0700", 'Z': "MST",
}

func strftime(form string, t time.Time) string {
	var b strings.Builder
	for i := 0; i < len(form); i++ {
		if form[i] != '%' || i+1 == len(form) {
			b.WriteByte(form[i])
			continue
		}
		i++
		bare := form[i] == '-' && i+1 < len(form) // A minus turns padding off.
		if bare {
			i++
		}
		text := ""
		switch c := form[i]; {
		case c == '%':
			text = "%"
		case c == 'n', c == 't':
			text = " " // Each job must stay on one line.
		case c == 's':
			text = strconv.FormatInt(t.Unix(), 10)
		case c == 'u':
			text = strconv.Itoa((int(t.Weekday())+6)%7 + 1)
		case c == 'w':
			text = strconv.Itoa(int(t.Weekday()))
		case c == 'V':
			_, week := t.ISOWeek()
			text = fmt.Sprintf("%02d", week)
		case strftimeLayouts[c] != "":
			text = t.Format(strftimeLayouts[c])
		default:
			text = "%" + string(c)
		}
		if bare {
			if short := strings.TrimLeft(text, "0 "); short != "" {
				text = short
			} else {
				text = "0"
			}
		}
		b.WriteString(text)
	}
	return b.String()
}
