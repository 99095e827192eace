package headroom

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
)

func TestWhenAMeterCountsAsSilent(t *testing.T) {
	stale := time.Minute
	usual := max(stale-stopTime, stale/2)
	for interval, timeout := range map[time.Duration]time.Duration{time.Second: usual, stale: stale, 2 * stale: usual} {
		l, last := loop{Meter: &config.Meter{Stale: stale}}, second(0).Add(interval)
		l.AddReading(second(0), 1)
		l.AddReading(last, 2)
		l.AddReading(last.Add(-1), 3) // An older time must not shorten the timeout.
		expect.Equal(t, fmt.Sprint("every ", interval), fmt.Sprint(l.Newest(last.Add(timeout))), "3 true")
		expect.Equal(t, fmt.Sprint("every ", interval, ", later"), fmt.Sprint(l.Newest(last.Add(timeout+1))), "3 false")
		expect.Equal(t, "reason", l.reason(last.Add(timeout+1), 9), "the meter is silent, and 9 W may come from the grid")
	}
}

func TestTheMarginFollowsTheMetersNoise(t *testing.T) {
	l := loop{Meter: &config.Meter{}}
	for i := range 10 {
		l.samples = append(l.samples, sample{at: second(i), reading: int64(1000 - 10*i), high: int64(100 - i)})
	}
	expect.Equal(t, "margin", l.margin(1e6), 30)
	expect.Equal(t, "the peak of three seconds", l.recentPeak(second(9), 3*time.Second), 94)
}
