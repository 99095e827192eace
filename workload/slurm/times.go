package slurm

import (
	"time"

	"github.com/sluice-project/sluice/workload"
)

// ParseTime reads a span as time limits are written: 10, 10:30, 1:00:00, 1-12. Zero is
// no limit.
func ParseTime(text string) (time.Duration, error) { return parseTime(text) }

// ParsePast parses a time for sacct, in the forms of --begin, such as now-2days. A time of day means
// its latest occurrence.
func ParsePast(text string, now time.Time) (time.Time, error) {
	if t, ok := parseMoment(text, now, true); ok {
		return t, nil
	}
	return time.Time{}, workload.Errorf(workload.Invalid, "Invalid time specification: %s", text).Hint("2026-11-20, 2026-11-20T08:00, 08:00, today, now or now-2days")
}
