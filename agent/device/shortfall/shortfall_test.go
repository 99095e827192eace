package shortfall

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/workload"
)

const th = 1e15

// span is what a device tells for some minutes; rates are in TH/s.
type span struct {
	minutes            int
	rate, rated, watts int64
	setting            string
}

func TestWhoIsBelowItsUsualRate(t *testing.T) {
	order := &workload.MineOrder{Hashrate: 120 * th, Watts: 2760, Command: []string{"sluice", "agent", "steer"}}
	for name, c := range map[string]struct {
		spans   []span
		missing int64
	}{
		"well":                           {[]span{{30, 115, 0, -1, ""}}, 0},
		"nine minutes are too few":       {[]span{{20, 120, 0, -1, ""}, {9, 80, 0, -1, ""}}, 0},
		"a board dies":                   {[]span{{20, 120, 0, -1, ""}, {11, 80, 0, -1, ""}}, 40},
		"and never becomes usual":        {[]span{{20, 120, -1, -1, ""}, {600, 80, -1, -1, ""}}, 40},
		"it joins with a dead board":     {[]span{{11, 80, 0, -1, ""}}, 40},
		"a slower sort of its model":     {[]span{{30, 100, 100, -1, ""}}, 0},
		"a faster one":                   {[]span{{20, 140, 0, -1, ""}, {11, 120, 0, -1, ""}}, 20},
		"set to low power":               {[]span{{20, 120, 0, -1, "normal"}, {30, 84, -1, -1, "low"}}, 0},
		"it stops in low power":          {[]span{{20, 84, -1, -1, "low"}, {11, 0, 0, -1, ""}}, 84},
		"it has recovered":               {[]span{{20, 80, 0, -1, ""}, {2, 120, 0, -1, ""}}, 0},
		"silent":                         {[]span{{20, 120, 0, -1, ""}, {30, -1, 0, -1, ""}}, 0},
		"a rate beyond its draw":         {[]span{{11, 120, 0, 920, ""}}, 80},
		"tuned for efficiency, believed": {[]span{{30, 90, -1, 1500, "1500"}}, 0},
	} {
		var w Watch
		var s workload.Sample
		now := time.Hour
		for _, p := range c.spans {
			for range p.minutes * 6 {
				now += 10 * time.Second
				s = w.Observe(workload.Sample{At: workload.Instant(now.Milliseconds()), Hashrate: p.rate * th, Rated: p.rated * th, Watts: p.watts, Setting: p.setting}, order, now)
			}
		}
		if s.Shortfall.Missing != c.missing*th || (s.Watts == 920) != (s.Hashrate == -1) {
			t.Errorf("%s: %+v", name, s)
		}
		if s = w.Observe(workload.Sample{}, nil, now); s.Shortfall != (workload.Shortfall{}) {
			t.Errorf("%s, parked: %+v", name, s)
		}
	}
}
