package telemetry

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// A figure that is missing is the last good one with its age, and then
// unknown; a fresh one is never called old, and an old one never fresh.
func TestLastGoodWithItsAge(t *testing.T) {
	var g lastGood
	sample := func(watts, milliC int64, at time.Duration) workload.Sample {
		s := workload.UnknownSample("n1/0", 0)
		s.Watts, s.MilliC = workload.BoardWatts(watts), milliC
		return g.repeated(s, at)
	}
	for _, tt := range []struct {
		at            time.Duration
		watts, milliC int64 // told
		shownW        int64
		shownC        int64
		age           int64 // ms
	}{
		{1 * time.Second, -1, 60_000, -1, 60_000, 0}, // nothing was ever good
		{2 * time.Second, 200, 61_000, 200, 61_000, 0},
		{7 * time.Second, -1, 62_000, 200, 62_000, 5000},
		{10 * time.Second, -1, -1, 200, 62_000, 8000}, // the oldest counts
		{11 * time.Second, 210, -1, 210, 62_000, 4000},
		{12 * time.Second, 0, 50_000, 0, 50_000, 0}, // a zero is a measurement
		{42 * time.Second, -1, 50_000, 0, 50_000, 30_000},
		{43 * time.Second, -1, 50_000, -1, 50_000, 0}, // too old to be believed
		{44 * time.Second, 220, 50_000, 220, 50_000, 0},
	} {
		if s := sample(tt.watts, tt.milliC, tt.at); int64(s.Watts) != tt.shownW || s.MilliC != tt.shownC || s.Age != tt.age || s.MemoryUsed != -1 {
			t.Errorf("at %v: %+v", tt.at, s)
		}
	}
}
