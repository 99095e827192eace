package state

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// reportAt applies a report on the targets at an hour of 1 January 1970.
func reportAt(s *State, hour workload.Instant, targets ...TargetStatus) Result {
	s.At = hour * workload.HourMillis
	return s.applyTargets(TargetsReported{Targets: targets})
}

func TestATargetsDayAddsUpItsReports(t *testing.T) {
	const hour = workload.HourMillis
	s := New()
	status := TargetStatus{Name: "t", Day: "1970-01-01", Ends: 4 * hour, Min: 50, Max: 60, Reached: 90, Cost: 7, Arrears: 100, Code: "above"}
	reportAt(s, 0, status)
	status.Reached, status.Unpriced, status.Arrears, status.Code = 30, true, 0, "below"
	reportAt(s, 1, status)
	status.Day, status.Ends = "1970-01-02", 48*hour
	reportAt(s, 24, status)
	reportAt(s, 26) // The target is deleted.
	want := []TargetDay{
		{Day: "1970-01-01", Millis: 4 * hour, Min: 50, Max: 60, Reached: 45, Cost: 107, Unpriced: 3 * hour, Code: "above"},
		{Day: "1970-01-02", Millis: 2 * hour, Min: 50, Max: 60, Reached: 30, Unpriced: 2 * hour, Code: "below"},
	}
	record := s.Targets["t"].Until(30 * hour)
	expect.Equal(t, "the first day", record.Between("1970-01-01", "1970-01-01"), want[:1])
	expect.Equal(t, "the second day", record.Between("1970-01-02", "1970-01-02"), want[1:])
	expect.Equal(t, "later days", len(record.Between("1970-01-03", "1970-01-09")), 0)
	expect.Equal(t, "peaks", record.Peaks(), nil)
	reportAt(s, 24*(TargetDaysKept+1))
	expect.Equal(t, "records on the last day kept", len(s.Targets), 1)
	reportAt(s, 24*(TargetDaysKept+2))
	expect.Equal(t, "records afterwards", len(s.Targets), 0)
}

func TestAReportNamesEachTargetOnceWithItsDay(t *testing.T) {
	good := TargetStatus{Name: "t", Day: "1970-01-01"}
	for _, bad := range []TargetStatus{good, {Name: "u"}, {Day: good.Day}} {
		expect.Equal(t, "refusal of "+bad.Name+" "+bad.Day, reportAt(New(), 0, good, bad).Error != "", true)
	}
}

func TestATallyBeginsAgainForAnotherSubjectOrMeasure(t *testing.T) {
	const hour = workload.HourMillis
	for terms, hours := range map[TargetTerms]int64{{Per: "day"}: 3, {Subject: "mining"}: 2, {Measure: config.MeasurePower}: 2} {
		s := New()
		status := TargetStatus{Name: "t", Day: "1970-01-01", Ends: 3 * hour, Code: "missed", Limits: []string{"jobs"}, Count: &TargetCount{Amount: 2, Total: 8, Missed: true}}
		reportAt(s, 0, status)
		status.Count = &TargetCount{TargetTerms: terms, Amount: 2, Total: 8}
		reportAt(s, 1, status)
		day := s.Targets["t"].Until(3 * hour).Today
		expect.Equal(t, "tally", day.Tally, TargetTally{terms, hours * hour, 2 * hours * hour, 8 * hours * hour, []TargetMiss{{"missed", "jobs", hour}}})
		expect.Equal(t, "cause", day.Limits, []string{"jobs"})
	}
}

func TestEachDayOfAMeanCountsWithItsOwnBounds(t *testing.T) {
	day := func(terms TargetTerms) TargetDay {
		return TargetDay{Tally: TargetTally{TargetTerms: terms, Millis: 1, AmountMillis: 2, TotalMillis: 8}}
	}
	days := []TargetDay{
		day(TargetTerms{Bounds: config.Bounds{Min: &config.Bound{Value: 500_000}}}),
		day(TargetTerms{Bounds: config.Bounds{Max: &config.Bound{Value: 6, Unit: config.UnitGPU}}}),
		day(TargetTerms{Subject: "another use"}),
	}
	expect.Equal(t, "mean", MeanOf(days, TargetTerms{}), TargetMean{Millis: 2, Amount: 2e6, Total: 8e6, Min: 3e6, Max: 4e6})
	for amount, want := range map[int64][2]bool{949: {true, false}, 950: {}, 1050: {}, 1051: {false, true}} {
		m := TargetMean{Amount: amount, Total: 1e6, Min: 1000, Max: 1000}
		expect.Equal(t, fmt.Sprint(amount, " is below and above"), [2]bool{m.BelowMin(), m.AboveMax()}, want)
	}
}
