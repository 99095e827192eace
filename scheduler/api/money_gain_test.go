package api

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestGainsFollowTheClustersDays(t *testing.T) {
	zone := time.FixedZone("east", 2*3600)
	var hours []ledger.Hour
	for i := range workload.Instant(72) {
		hours = append(hours, ledger.Hour{At: i * workload.HourMillis, Gain: 1, Compared: 1})
	}
	hours, err := hoursWithin(hours, &sluicev1.GetMoneyRequest{FromDay: "1970-01-02", UntilMs: 50 * workload.HourMillis}, zone)
	var points []*sluicev1.MoneyPoint
	for _, h := range hours {
		points = append(points, point(h))
	}
	if days := gainsByDay(points, zone); err != nil || len(days) != 2 || days[0].GetGainMicro() != 24 || days[1].GetGainMicro() != 4 {
		t.Errorf("got %v and %v, want gains of 24 and 4", days, err)
	}
}

func TestAGainIsNoShareOfATinyBaseline(t *testing.T) {
	for baseline, want := range map[int64]int64{200: 500_000, 100: 1_000_000, 99: 0, -200: 0} {
		uncompared := &sluicev1.MoneyPoint{Revenue: 900, BaselineMicro: 500}
		totals := sluicev1.MoneyTotals{GainPpm: gainShare([]*sluicev1.MoneyPoint{uncompared, {Revenue: 1000, BaselineMicro: baseline, GainMicro: 100, ComparedMs: 1}})}
		if got := totals.GetGainPpm(); got != want {
			t.Errorf("a baseline of %d: got %d ppm, want %d", baseline, got, want)
		}
	}
}

func TestAReportReachesBackToItsStartWithinItsLimit(t *testing.T) {
	const running = 100_000 * workload.HourMillis
	for from, want := range map[int64]int64{0: 0, 1: maxMoneyHours, running - 5*workload.HourMillis: 5 + 2, 2 * running: 1} {
		expect.Equal(t, fmt.Sprint("hours from ", from), hoursSinceStart(&sluicev1.GetMoneyRequest{FromMs: from}, running, time.UTC), want)
	}
}

func TestAReportFromADayReachesBackToThatDaysStart(t *testing.T) {
	running := start.Add(30 * time.Hour)
	day := config.DateOf(running, time.UTC)
	begins, _ := day.Begins(time.UTC)
	want := hoursSinceStart(&sluicev1.GetMoneyRequest{FromMs: int64(begins)}, running, time.UTC)
	expect.Equal(t, "hours", hoursSinceStart(&sluicev1.GetMoneyRequest{FromDay: string(day)}, running, time.UTC), want)
}
