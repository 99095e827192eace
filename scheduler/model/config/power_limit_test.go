package config

import (
	"fmt"
	"slices"
	"testing"
	_ "time/tzdata"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestACardsPowerLimitIsItsOwnOrElseItsModels(t *testing.T) {
	profile := &DeviceProfile{Tuning: []Tuning{{PowerLimit: 300}, {Device: "n/1", PowerLimit: 200}}}
	card := func(id workload.DeviceID, limits workload.PowerRange) workload.Device {
		return workload.Device{ID: id, Kind: workload.GPU, PowerRange: limits}
	}
	for name, tc := range map[string]struct {
		profile *DeviceProfile
		device  workload.Device
		want    workload.BoardWatts
	}{
		"the model's":          {profile, card("n/0", workload.PowerRange{}), 300},
		"its own":              {profile, card("n/1", workload.PowerRange{}), 200},
		"below what it takes":  {profile, card("n/1", workload.PowerRange{Min: 250}), 250},
		"it takes no limit":    {profile, card("n/0", workload.PowerRange{Fixed: true}), 0},
		"an ASIC":              {profile, workload.Device{Kind: workload.ASIC}, 0},
		"no profile":           {nil, card("n/0", workload.PowerRange{}), 0},
		"only a cap on mining": {&DeviceProfile{Tuning: []Tuning{{PowerCap: 300}}}, card("n/0", workload.PowerRange{Min: 250}), 0},
	} {
		expect.Equal(t, name, tc.profile.PowerLimitOf(&tc.device), tc.want)
	}
}

func TestAJobsSpeedIsInterpolatedBetweenStepsAndEstimatedBelowThem(t *testing.T) {
	stepped := &TrainingProfile{Power: 400, Steps: []PowerStep{{Cap: 300, Speed: 900_000}, {Cap: 200, Speed: 600_000}}}
	// The estimate is 1 - (1 - limit/power)^2: 3/4 at 200 W and 7/16 at 100 W. So 100 W give 7/12 of the speed at 200 W.
	for limit, want := range map[workload.BoardWatts]workload.PPM{500: 1e6, 400: 1e6, 350: 950_000, 300: 900_000, 250: 750_000, 200: 600_000, 100: 350_000} {
		expect.Equal(t, fmt.Sprint(limit, " W"), stepped.StepAt(limit), PowerStep{Cap: limit, Speed: want})
	}
	expect.Equal(t, "200 W without steps", (&TrainingProfile{Power: 400}).StepAt(200).Speed, 750_000)
}

func TestAModesHashrateFallsWithItsDrawUnderALimit(t *testing.T) {
	mode := Mode{Hashrate: 1000, Power: 200, PowerCap: 250}
	for limit, want := range map[workload.BoardWatts]Mode{
		0: mode, 300: mode, 220: {Hashrate: 1000, Power: 200, PowerCap: 220}, 150: {Hashrate: 750, Power: 150, PowerCap: 150},
	} {
		expect.Equal(t, fmt.Sprint(limit, " W"), mode.Limited(limit), want)
	}
	expect.Equal(t, "a mode without a cap", Mode{Power: 200}.Limited(300), Mode{Power: 200, PowerCap: 300})
}

func TestACardHasOneLimitAtATime(t *testing.T) {
	others := []Tuning{{Device: "n/1", PowerLimit: 100}, {Device: "n/0", Algorithm: "a", PowerCap: 100}}
	p := DeviceProfile{Tuning: slices.Clone(others)}
	for _, step := range []struct {
		limit      workload.BoardWatts
		miningOnly bool
		want       []Tuning
	}{
		{300, false, []Tuning{{Device: "n/0", PowerLimit: 300}}},
		{250, true, []Tuning{{Device: "n/0", PowerCap: 250}}},
		{200, false, []Tuning{{Device: "n/0", PowerLimit: 200}}},
		{0, false, nil},
	} {
		p.SetCardLimit("n/0", step.limit, step.miningOnly)
		expect.Equal(t, fmt.Sprint("after ", step.limit, " W"), p, DeviceProfile{Measure: true, Tuning: slices.Concat(others, step.want)})
	}
	typed, empty := DeviceProfile{Training: &TrainingProfile{}}, DeviceProfile{}
	typed.SetCardLimit("n/0", 300, false)
	empty.SetCardLimit("n/0", 0, false)
	expect.Equal(t, "measures: a profile with figures, and one after a removal", []bool{typed.Measure, empty.Measure}, []bool{false, false})
}

func TestFaultsOfPowerLimits(t *testing.T) {
	for keys, want := range map[string]string{
		"tuning: [{powerLimit: 200W}]":                              "",
		"tuning: [{powerLimit: 200W, fan: 50%}]":                    "needs measure: true",
		"tuning: [{powerLimit: 20W}]":                               "is not above the idle draw",
		"measure: true, tuning: [{algorithm: a, powerLimit: 200W}]": "for a alone, write powerCap",
		"measure: true, tuning: [{device: n/0}]":                    "sets nothing on n/0",
	} {
		wantFault(t, "{kind: DeviceProfile, model: g1, idle: 20W, training: {speed: 1, power: 300W}, "+keys+"}", want)
	}
}
