package api

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

func TestAnUnfinishedPeriodMeetsTheSamePartOfTheOneBefore(t *testing.T) {
	policy := config.NewSet(config.Document{Kind: config.KindSite, Name: "a", Site: &config.Site{Zone: "Europe/Berlin"}})
	berlin := config.Zone("Europe/Berlin")
	for _, c := range []struct{ from, to, now, want string }{
		{"2026-11-09", "2026-11-15", "2026-11-12 07:00", "2026-11-02 to 2026-11-05 07:00"},
		{"2026-10-26", "2026-10-26", "2026-10-26 07:00", "2026-10-19 to 2026-10-19 07:00"}, // The clocks changed in between.
		{"2026-11", "2026-11", "2026-11-03 15:00", "2026-10-01 to 2026-10-03 15:00"},
		{"2026-11-09", "2026-11-15", "2026-11-16 00:00", ""},
		{"2026-11-09", "2026-11-15", "2026-11-08 23:00", ""},
	} {
		first, _, _ := parsePeriod("from", c.from)
		_, last, _ := parsePeriod("to", c.to)
		now, _ := time.ParseInLocation("2006-01-02 15:04", c.now, berlin)
		later, got := [2]date{first, last}, ""
		if unfinished(policy, later, workload.InstantOf(now)) {
			earlier := periodBefore(later)
			cut := matchingMoment([2][2]date{earlier, later}, workload.InstantOf(now), berlin)
			got = earlier[0].String() + " to " + lastDay(policy, earlier, cut).String() + cut.Time().In(berlin).Format(" 15:04")
		}
		if got != c.want {
			t.Errorf("%s to %s at %s: got %q, want %q", c.from, c.to, c.now, got, c.want)
		}
	}
}
