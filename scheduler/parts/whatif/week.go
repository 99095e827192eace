package whatif

import (
	"fmt"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/workload"
)

// repeatWeek adds the cluster's recorded demand to the simulation.
func (s *simulation) repeatWeek() {
	since := s.now
	s.service.source.Book(func(b *ledger.Book) {
		if b != nil && len(b.Hours) > 0 {
			since = b.Hours[0].At
		}
	})
	week := replay.RecordedWeek(s.v, since, s.now)
	s.scene, s.assumes = week.Repeat(s.scene), describeWeek(week)
}

// maxDeviceRounds limits devices times rounds in a preview. It allows a week of quarter-hours for 600 devices.
const maxDeviceRounds = 600 * 4 * WeekHours

// limitRounds keeps the preview of a large and busy fleet quick, by one round an hour.
func (s *simulation) limitRounds() {
	rounds := min(int(s.until.Sub(s.from)/s.scene.Step), 2*len(s.scene.Jobs)) // A job arrives and ends.
	if rounds*s.v.Devices.Len() > maxDeviceRounds {
		s.scene.Step = time.Hour
		s.assumes += "; to save time, jobs start only at full hours"
	}
}

// describeWeek says which demand a simulation assumes, and whether its record is too short.
func describeWeek(w replay.Week) string {
	hours := w.Millis() / workload.HourMillis
	if hours == 0 {
		return "only the present jobs and replicas, as the record is too short: less than a day"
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
