package targets

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestOnlyAClosedPeriodIsJudgedByItsMean(t *testing.T) {
	for per, want := range map[string][]string{
		"":      {"missed at times", "met"},
		"day":   {"met", "on track"}, // The first day has 56 of the 48 GPU-hours that it needs.
		"month": {"behind at times", "on track"},
	} {
		days := Days(record(t, per), "2027-03-31")
		expect.Equal(t, "results per "+per, []string{days[0].Result, days[1].Result}, want)
	}
	days := record(t, "day")
	expect.Equal(t, "a past month of good days", Months(days[:1], "2027-04-01")[0].Result, "met")
	good := days[0]
	days[0].Tally.AmountMillis = 47 * workload.HourMillis
	expect.Equal(t, "a past month with a bad day", Months([]state.TargetDay{good, days[0]}, "2027-04-01")[0].Result, "missed at times")
	expect.Equal(t, "a day that lacks one GPU-hour", Days(days, "2027-03-31")[0].Result, "missed")
}

func TestAMonthsMinimumIsTheMeanOfItsDays(t *testing.T) {
	days := []state.TargetDay{
		{Day: "2027-03-30", Millis: 1, Min: 0, Max: -1, Reached: 80, Cost: 1, Unpriced: 1},
		{Day: "2027-03-31", Millis: 3, Min: 40, Max: -1, Reached: 40, Cost: 2},
		{Day: "2027-04-01", Millis: 1, Min: -1, Max: 50},
	}
	expect.Equal(t, "months", Months(days, "2027-04-01"), []Summary{
		{Date: "2027-03", Millis: 4, Min: 30, Max: -1, Reached: 50, Cost: 3, Unpriced: 1, Result: "met"},
		{Date: "2027-04", Millis: 1, Min: -1, Max: 50, Result: "met"},
	})
}
