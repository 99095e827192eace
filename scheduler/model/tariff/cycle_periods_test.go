package tariff

import (
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestTheReadingDayMovesYearsButNoDays(t *testing.T) {
	site := &config.Site{Zone: "UTC", BillingDay: 15}
	midnight := func(day config.Date) workload.Instant {
		at, _ := day.Begins(time.UTC)
		return at
	}
	for _, c := range []struct {
		per             string
		at, from, until config.Date
	}{
		{"year", "2026-01-14", "2025-01-15", "2026-01-15"},
		{"year", "2026-06-01", "2026-01-15", "2027-01-15"},
		{"day", "2026-06-01", "2026-06-01", "2026-06-02"},
	} {
		expect.Equal(t, c.per+" of "+string(c.at), cycleOf(site).periodOf(c.per, midnight(c.at)), workload.Window{From: midnight(c.from), Until: midnight(c.until)})
	}
	expect.Equal(t, "the oldest load", OldestLoad(site, midnight("2026-06-01")), midnight("2023-01-15"))
	months := slices.Collect(Months(site, workload.Window{From: midnight("2026-01-14"), Until: midnight("2026-02-15")}))
	expect.Equal(t, "months up to a reading day", len(months), 2)
}
