package export

import (
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/workload"
)

func TestGainFollowsTheSitesDays(t *testing.T) {
	var hours []ledger.Hour
	for h := range 30 {
		at := workload.InstantOf(time.Date(2027, 2, 28, 20+h, 0, 0, 0, time.UTC))
		hours = append(hours, ledger.Hour{At: at, Gain: 5, Compared: 1})
	}
	got := GainByDay(hours, "2027-03-01", "2027-03-31", time.FixedZone("", 3600))
	if want := []DayGain{{"2027-03-01", 120, 24}, {"2027-03-02", 15, 3}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
