package state

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestATargetsTimeCountsOnce(t *testing.T) {
	r := TargetRecord{Now: &TargetStatus{Ends: 100, Min: -1, Max: 0, Reached: 7}, Today: TargetDay{Day: "2026-01-01"}}
	expect.Equal(t, "days without time", len(r.Until(0).Between("2026-01-01", "2026-01-01")), 0)
	expect.Equal(t, "past days without time", r.startDay("2026-01-02").Days, nil)
	r = r.Until(10).Until(30)
	expect.Equal(t, "time", r.Today.Millis, 30)
	expect.Equal(t, "miss of a maximum of zero", r.Worst, 7)
	r.Days = make([]TargetDay, TargetDaysKept)
	expect.Equal(t, "days kept", len(r.startDay("2026-01-02").Days), TargetDaysKept)
}

func TestATargetsPeakDiffersByItsWatts(t *testing.T) {
	expect.Equal(t, "higher", TargetPeak{Watts: 2, WattsWithout: 1}.Differs(), true)
	expect.Equal(t, "equal", TargetPeak{Watts: 1, WattsWithout: 1}.Differs(), false)
}
