package config

import (
	"time"

	"github.com/sluice-project/sluice/workload"
)

// PeriodOf is the day, month or year of a zone that an instant lies in.
func PeriodOf(per string, at workload.Instant, zone *time.Location) (from, until workload.Instant) {
	y, m, d := at.Time().In(zone).Date()
	begin, end := time.Date(y, m, 1, 0, 0, 0, 0, zone), time.Date(y, m+1, 1, 0, 0, 0, 0, zone)
	switch per {
	case "day":
		begin, end = time.Date(y, m, d, 0, 0, 0, 0, zone), time.Date(y, m, d+1, 0, 0, 0, 0, zone)
	case "year":
		begin, end = time.Date(y, 1, 1, 0, 0, 0, 0, zone), time.Date(y+1, 1, 1, 0, 0, 0, 0, zone)
	}
	return workload.InstantOf(begin), workload.InstantOf(end)
}

// Month returns the budget month of an instant, in the time zone of the first site.
func (s *Set) Month(at workload.Instant) (from, until workload.Instant) {
	for d := range s.OfKind(KindSite) {
		return PeriodOf("month", at, d.Site.Location())
	}
	return PeriodOf("month", at, time.UTC)
}
