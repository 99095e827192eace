package leader

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// ratedASIC returns a machine whose profile has 100 TH/s at 3000 W, and which may have a reading of those figures.
func ratedASIC(t *testing.T, read bool) (state.Rating, market.Option, market.Setting) {
	v := miningView(t, 1)
	d := v.Devices.Ref("n/0")
	d.Kind = workload.ASIC
	d.Model = "a1"
	option := market.Option{Mode: config.Mode{Algorithm: "sha256d", Hashrate: terahashes(100), Power: 3000}}
	setting, release := v.Rate(v.Policy, d).SettingOf(option)
	if read {
		d.Readings = market.Readings{{Setting: setting, Release: release, Hashrate: terahashes(100), Watts: 3000}}
	}
	return v.Rate(v.Policy, d), option, setting
}

func terahashes(n int64) int64 { return n * 1e15 }

func TestAHigherDrawCountsAfterTwoSamples(t *testing.T) {
	for name, tc := range map[string]struct {
		read       bool
		rate       int64
		watts      workload.BoardWatts
		want       int64 // TH/s of the new reading, or 0 for none
		wrongWatts bool
	}{
		"a new machine within 2 %":     {false, 90, 3060, 0, false},
		"a wrong profile":              {false, 90, 3061, 100, true},
		"a new machine in a high mode": {false, 115, 3600, 120, false},
		"the same within a tenth":      {false, 115, 3300, 0, false},
		"a known one within a tenth":   {true, 90, 3300, 0, false},
		"a known one in a high mode":   {true, 90, 3600, 120, false},
	} {
		rating, option, setting := ratedASIC(t, tc.read)
		var m asicMode
		shown := market.Reading{Hashrate: terahashes(tc.rate), Watts: tc.watts}
		_, atOnce := m.observe(rating, option, setting, shown)
		raised, rose := m.observe(rating, option, setting, shown)
		expect.Equal(t, name+": the rate", raised.Hashrate, terahashes(tc.want))
		expect.Equal(t, name+": at once, then, outdated, with the profile's rate", []bool{atOnce, rose, m.outdated, m.profileRate},
			[]bool{false, tc.want > 0, tc.want > 0, tc.wrongWatts})
	}
}

func TestMachinesThatChangeTheirModeForgetTheirSamplesButNotTheirLastTime(t *testing.T) {
	switched, same := subject{owner: owner{device: "n/0"}}, subject{owner: owner{device: "n/1"}}
	watching := func(s subject, rated int64) *watch {
		return &watch{subjects: []subject{s}, shown: market.Reading{Rated: rated}, asic: &asicStart{mode: asicMode{rated: 100}}}
	}
	sampled := func() *series { return &series{confirmed: noon, onTrial: 1} }
	r := Readings{devices: map[workload.DeviceID]*watch{"n/0": watching(switched, 50), "n/1": watching(same, 100)},
		series: map[subject]*series{switched: sampled(), same: sampled()}}
	r.restartSwitched(noon)
	expect.Equal(t, "the one that has switched", *r.series[switched], series{confirmed: noon})
	expect.Equal(t, "the other", *r.series[same], *sampled())
}
