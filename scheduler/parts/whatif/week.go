package whatif

import (
	"fmt"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/workload"
)

// withWeek reads the cluster's recorded demand.
func (p baseState) withWeek() baseState {
	since := p.now
	p.service.source.Book(func(b *ledger.Book) { since = firstHour(b, p.now) })
	p.week = replay.RecordedWeek(p.v, since, p.now)
	p.fleetDailyJobs = dailyJobs(p.week)
	p.assumes = describeWeek(p.v, p.week)
	return p
}

// repeatWeek adds the demand of withWeek to the simulation, and moves it onto the sample if there is one.
func (s *simulation) repeatWeek() {
	if s.sample != nil {
		s.scene = s.sample.Scene(s.scene)
	}
	s.scene = s.week.Repeat(s.scene, s.excerpts)
	if s.isEstimated() && s.shareRounds(replay.BatchSpanFor(s.scene.Jobs)) {
		s.assumes = addClause(s.assumes, "close arrivals and ends share a round")
	}
}

// shareRounds lets the arrivals and ends within a span happen together, and reports whether that is worth it.
func (s *simulation) shareRounds(span time.Duration) bool {
	if 2*span < s.scene.Step {
		return false
	}
	s.scene.BatchSpan, s.scene.Step = span, time.Second
	return true
}

// maxDeviceRounds limits devices times rounds in a preview. It allows a week of quarter-hours for 600 devices.
const maxDeviceRounds = 600 * 4 * WeekHours

// limitRounds keeps a middling fleet's week quick by one round an hour, unless a sample or shared rounds do so.
func (s *simulation) limitRounds() {
	rounds := min(int(s.until.Sub(s.from)/s.scene.Step), 2*len(s.scene.Jobs)) // A job arrives and ends.
	if rounds*s.devices() > maxDeviceRounds && !s.isLarge() && s.sample == nil && s.scene.BatchSpan == 0 {
		s.scene.Step = time.Hour
		s.assumes = addClause(s.assumes, "to save time, jobs start only at full hours")
	}
}

// addClause joins two assumptions, of which the first may be empty.
func addClause(text, clause string) string {
	if text == "" {
		return clause
	}
	return text + "; " + clause
}

// describeWeek says which demand a simulation assumes, and whether its record is too short. A cluster without jobs has
// nothing to assume.
func describeWeek(v *state.View, w replay.Week) string {
	hours := w.Millis() / workload.HourMillis
	switch {
	case v.Jobs.Len() == 0 && len(v.Services) == 0:
		return ""
	case hours == 0:
		return "no new jobs, as the record is too short to repeat: less than a day"
	}
	length := fmt.Sprintf("%d days", hours/24)
	if hours <= 24 {
		length = fmt.Sprintf("%d h", hours)
	}
	text := fmt.Sprintf("a repeat of the last %s, with their jobs (%d)", length, len(w.Arrivals))
	if len(w.Sizes) > 0 {
		text += " and the load of services"
	}
	if w.Millis() < replay.WeekMillis {
		text += "; the record is too short to show a week"
	}
	if w.Cut {
		text += ", as the cluster keeps no older jobs"
	}
	return text
}

// firstHour returns the first hour of a book, or now if it has none. The book may be nil.
func firstHour(b *ledger.Book, now workload.Instant) workload.Instant {
	if b == nil {
		return now
	}
	if first, counted := b.FirstHour(); counted {
		return first
	}
	return now
}
