package watchdog

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload/mining"
)

func TestTheMinuteInWhichAFaultIsFound(t *testing.T) {
	for name, c := range map[string]struct {
		stats  func(minute int64) mining.Stats
		fault  Fault
		minute int64
	}{
		"no rate after the warm-up":          {func(int64) mining.Stats { return mining.Stats{} }, Hung, 4},
		"no rate now and then":               {func(m int64) mining.Stats { return mining.Stats{Hashrate: m % 2 * 100} }, None, 20},
		"a pool's outage restarts the count": {func(m int64) mining.Stats { return mining.Stats{Idle: m == 3} }, Hung, 6},
		"69 %":                               {func(int64) mining.Stats { return mining.Stats{Hashrate: 69} }, Low, 7},
		"70 %":                               {func(int64) mining.Stats { return mining.Stats{Hashrate: 70} }, None, 20},
		"30 % rejected":                      {func(m int64) mining.Stats { return mining.Stats{Hashrate: 100, Accepted: 7 * m, Rejected: 3 * m} }, Rejected, 5},
		"20 % stale":                         {func(m int64) mining.Stats { return mining.Stats{Hashrate: 100, Accepted: 8 * m, Stale: 2 * m} }, Stale, 5},
	} {
		var w Watch
		fault, minute := None, int64(-1)
		for fault == None && minute < 20 {
			minute++
			fault, _ = w.Look(Rules{}, Look{At: time.Hour + time.Duration(minute)*time.Minute, Answered: true, Baseline: 100, Stats: c.stats(minute)})
		}
		expect.Equal(t, name, fault, c.fault)
		expect.Equal(t, name+": minute", minute, c.minute)
	}
}
