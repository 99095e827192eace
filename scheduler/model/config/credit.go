package config

import (
	"time"

	"github.com/sluice-project/sluice/workload"
)

// PromisedWatts returns the power for which the calendar's credit pays, or 0 if it is not known.
func (c *Calendar) PromisedWatts(site *Site) int64 {
	if bound, bounded := c.Bound(site); bounded && c.Promised == 0 {
		return max(site.Power.Cap-bound, 0)
	}
	return c.Promised
}

// Standby returns the calendar of the time in which the grid may call.
func (c Calendar) Standby() *Calendar {
	if c.Calls != nil {
		c.Calls, c.Dates = nil, nil
	}
	return &c
}

// Season returns the annual season that contains an instant or, without one, the calendar's term.
func (c *Calendar) Season(at workload.Instant, zone *time.Location) (season workload.Window) {
	if c.Annual == nil {
		season.From, _ = c.From.Begins(zone)
		season.Until, _ = c.Until.Ends(zone)
		return season
	}
	annual := Calendar{Annual: c.Annual}
	for _, span := range annual.Spans(at-366*dayMillis, at+366*dayMillis, zone) {
		if span.From <= at {
			season = span
		}
	}
	if season.Millis() > 366*dayMillis { // The season lasts all year.
		season.From, season.Until = PeriodOf("year", at, zone)
	}
	return season
}

func (c *Calendar) checkCredit(bad report) {
	if c.Credit == nil {
		if c.Promised != 0 {
			bad("promised", "is the power that a credit pays for: give credit")
		}
		return
	}
	switch _, per := c.Credit.Per(); {
	case c.Reduce == nil && (c.Floor == nil || c.Promised == 0):
		bad("credit", "belongs to a promise to the grid: needs reduce, or floor and promised")
	case c.Credit.Micro < 0:
		bad("credit", "must not be negative")
	case per == "season" && c.Annual == nil && (c.From == "" || c.Until == ""):
		bad("credit", "is paid for a season: give annual, or from and until")
	}
}
