package targets

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/planner"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// record logs two days of a floor of 25 % of 8 GPUs. Its deepest miss is short, and has another cause than its longest.
func record(t *testing.T, per string) []state.TargetDay {
	s, at := state.New(), workload.InstantOf(time.Date(2027, 3, 30, 0, 0, 0, 0, time.UTC))
	terms := state.TargetTerms{Subject: "training", Measure: config.MeasureDevices, Whole: "GPUs", Per: per, Bounds: config.Bounds{Min: &config.Bound{Value: 250_000}}}
	for i, step := range []struct {
		hours, gpus int64
		limits      []string
	}{{1, 0, []string{planner.LimitDwell}}, {12, 1, []string{planner.LimitJobs}}, {11, 4, nil}, {24, 4, nil}} {
		_, midnight := config.PeriodOf("day", at, time.UTC)
		status := state.TargetStatus{Name: "ai", Day: string(config.DateOf(at, time.UTC)), Ends: midnight, Min: 250_000, Max: -1, Reached: workload.PPM(step.gpus * 125_000),
			Cost: 10, Limits: step.limits, Count: &state.TargetCount{TargetTerms: terms, Amount: step.gpus, Total: 8, Missed: step.limits != nil}}
		c := state.Command{Version: state.SchemaVersion, Request: state.NewRequestID(at, fmt.Sprint(i)), At: at, Wall: at,
			Targets: &state.TargetsReported{Targets: []state.TargetStatus{status}}}
		if r := s.Apply(s.Index+1, c); r.Error != "" {
			t.Fatal(r.Error)
		}
		at += workload.Instant(step.hours * workload.HourMillis)
	}
	return s.Targets["ai"].Until(at).Between("2027-03-01", "2027-03-31")
}

func TestAMonthHasShareHoursCausesAndCost(t *testing.T) {
	const rest = ", 395833 ppm, 13 h, 480 micro, 12 h: Too few jobs that fit are queued. 1 h: Some devices changed their use too recently (Cluster.minDwell)."
	for _, c := range []struct{ per, today, want string }{
		{"", "2027-04-01", "missed at times, 3.2 of 8 GPUs on average"},
		{"month", "2027-03-31", "behind at times, 152 of 384 GPU-hours"},
		{"month", "2027-04-01", "met, 152 of 384 GPU-hours"},
	} {
		m := Months(record(t, c.per), config.Date(c.today))[0]
		got := fmt.Sprintf("%s, %s, %d ppm, %d h, %d micro, %s", m.Result, m.Count, m.Reached, m.Missed/workload.HourMillis, m.Cost, m.Why())
		if got != c.want+rest {
			t.Errorf("per %q on %s:\ngot  %s\nwant %s", c.per, c.today, got, c.want+rest)
		}
	}
}
