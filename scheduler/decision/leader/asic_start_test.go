package leader

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestASlowStartCountsOnlyWithAHigherDrawOrOnceALowModeIsSteady(t *testing.T) {
	for name, tc := range map[string]struct {
		sample      workload.Sample
		warm        bool
		profileRate bool
		want        []bool // after the first and the second sample
	}{
		"a tenth above its reading": {workload.Sample{Watts: 3630}, true, false, []bool{false, false}},
		"more than that":            {workload.Sample{Watts: 3631}, true, false, []bool{true, true}},
		"a tenth above its profile": {workload.Sample{Watts: 3301}, true, true, []bool{true, true}},
		"in its warm-up":            {workload.Sample{Watts: 3631}, false, false, []bool{false, false}},
		"a low mode in its warm-up": {workload.Sample{Rated: -1}, false, false, []bool{false, true}},
	} {
		v := miningView(t, 1)
		option := market.Option{Mode: config.Mode{Hashrate: 1000, Power: 3000}, Hashrate: 1000, Watts: 3300}
		a := asicStart{option: option, began: noon, mode: asicMode{outdated: true, profileRate: tc.profileRate}}
		if !tc.warm {
			a.warmup = time.Hour
		}
		tc.sample.Hashrate = 500
		var got []bool
		for n := range workload.Instant(2) {
			got = append(got, a.settled(newValuer(v, noon+n), v.Devices.Ref("n/0"), tc.sample, 0))
		}
		expect.Equal(t, name, got, tc.want)
	}
}
