package state

import (
	"cmp"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/workload"
)

// MonthClosed signs the books of one month. What becomes known of it later is booked as a
// correction on the day on which it does.
type MonthClosed struct {
	Month  int    `json:"month"`  // yyyymm
	Digest string `json:"digest"` // of its rows, see books.Digest
	// Through is the entry of the log up to which the rows were added up.
	Through uint64 `json:"through"`
	Note    string `json:"note,omitempty"`
}

// ClosedMonth is that with who did it and when, by the real clock.
type ClosedMonth struct {
	MonthClosed
	By string           `json:"by,omitempty"`
	At workload.Instant `json:"at"`
}

func (s *State) applyClosed(c MonthClosed, by string) Result {
	name := MonthName(c.Month)
	if old, closed := s.ClosedMonth(c.Month); closed {
		return refuse(workload.Errorf(workload.Conflict, "%s was closed by %s", name, old.By).Hint("sluice report months"))
	}
	switch {
	case c.Month%100 < 1 || c.Month%100 > 12 || c.Digest == "":
		return refuse(workload.Errorf(workload.Invalid, "%d is no month, or its books have no digest", c.Month))
	case s.At < MonthEnd(s.Policy, c.Month):
		return refuse(workload.Errorf(workload.Conflict, "%s is not over at every site", name))
	case c.Through < s.Late:
		return refuse(workload.Errorf(workload.Conflict, "a price of an hour that is over came while %s was added up", name).Hint("close it again"))
	}
	return s.sign(ClosedMonth{MonthClosed: c, By: by, At: s.Wall})
}

// sign closes a month, or notes who did where policy wants a second person. Both sign the
// same books: where these have changed since, it begins anew.
func (s *State) sign(c ClosedMonth) Result {
	i := slices.IndexFunc(s.Closing, func(o ClosedMonth) bool { return o.Month == c.Month })
	others, second := slices.Clone(s.Closing), false
	if i >= 0 {
		old := s.Closing[i]
		others = slices.Delete(others, i, i+1)
		if old.Digest == c.Digest {
			if old.By == c.By {
				return refuse(workload.Errorf(workload.Conflict, "%s has closed %s already, and it takes a second person", c.By, MonthName(c.Month)).
					Hint("somebody else of finance or an admin: sluice report close %s", MonthName(c.Month)))
			}
			c.By, c.Note, second = old.By+", "+c.By, cmp.Or(c.Note, old.Note), true
		}
	}
	if !second && s.Policy.Cluster().SecondCloser {
		s.Closing = append(others, c)
		return Result{}
	}
	s.Closing = others
	if len(others) == 0 {
		s.Closing = nil
	}
	s.Closed = append(slices.Clip(s.Closed), c)
	return Result{}
}

// ClosingMonth finds who closed a month that waits for others.
func (s *State) ClosingMonth(month int) (ClosedMonth, bool) {
	i := slices.IndexFunc(s.Closing, func(c ClosedMonth) bool { return c.Month == month })
	if i < 0 {
		return ClosedMonth{}, false
	}
	return s.Closing[i], true
}

// ClosedMonth finds how a month was closed.
func (s *State) ClosedMonth(month int) (ClosedMonth, bool) {
	i := slices.IndexFunc(s.Closed, func(c ClosedMonth) bool { return c.Month == month })
	if i < 0 {
		return ClosedMonth{}, false
	}
	return s.Closed[i], true
}

// MonthEnd is when a month is over at every site.
func MonthEnd(policy *config.Set, month int) workload.Instant {
	end := func(zone *time.Location) workload.Instant {
		return workload.InstantOf(time.Date(month/100, time.Month(month%100)+1, 1, 0, 0, 0, 0, zone))
	}
	last := end(time.UTC)
	for d := range policy.OfKind(config.KindSite) { // the latest: order does not matter
		last = max(last, end(d.Site.Location()))
	}
	return last
}

// MonthName is a month as people write it.
func MonthName(month int) string {
	return time.Date(month/100, time.Month(month%100), 1, 0, 0, 0, 0, time.UTC).Format("2006-01")
}

// late notes that an hour that is over has changed.
func (s *State) late() {
	if !s.AtVersion4() {
		s.Late = s.Index
	}
}
