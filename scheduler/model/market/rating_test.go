package market

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// The catalogue lists an Antminer S21 with 200 TH/s at 3,500 W.
func TestAnASICWithoutAnOrderDrawsByItsHashrate(t *testing.T) {
	typed := func(r *Rating) {
		r.Profile = &config.DeviceProfile{Modes: []config.Mode{sha256Mode(200, 4000, 0), sha256Mode(100, 1800, 0)}}
	}
	typedInOlderLog := func(r *Rating) {
		typed(r)
		r.OwnDraws = false
	}
	for name, c := range map[string]struct {
		change     func(*Rating)
		terahashes int64
		want       workload.BoardWatts
	}{
		"at its listed rate":                {func(*Rating) {}, 200, 3500},
		"in a low mode":                     {func(*Rating) {}, 140, 2450},
		"overclocked":                       {func(*Rating) {}, 240, 4200},
		"above its typed mode":              {typed, 240, 4800},
		"an unknown model":                  {func(r *Rating) { r.Device.Model = "new" }, 140, workload.ASIC.MaxWatts()},
		"an older log":                      {func(r *Rating) { r.OwnDraws = false }, 140, 3500},
		"an older log, near the first mode": {typedInOlderLog, 160, 4000},
		"an older log, near the other mode": {typedInOlderLog, 140, 1800},
	} {
		r := ratedASIC("Antminer S21", Reading{}, Reading{})
		r.PUE = 2 * workload.One
		c.change(&r)
		expect.Equal(t, name, r.Hashing(Reading{Hashrate: c.terahashes * terahash}), 2*int64(c.want))
	}
}

func TestADeviceCountsWithItsBestKnownDraws(t *testing.T) {
	r := rating(config.NewSet(), workload.GPU, "new")
	r.PUE = 2 * workload.One
	check := func(what string, rest, working workload.BoardWatts, typed, measured bool) {
		t.Helper()
		expect.Equal(t, what+": at rest and at work", []int64{r.Rest(), r.Working()}, []int64{2 * int64(rest), 2 * int64(working)})
		expect.Equal(t, what+": its rest is typed, and measured", []bool{r.RestTyped(), r.RestMeasured()}, []bool{typed, measured})
	}
	check("nothing is known", 0, workload.GPU.MaxWatts(), false, false)
	r.Profile = &config.DeviceProfile{Modes: []config.Mode{{Power: 220}, {Power: 200}}}
	check("with modes", 0, 220, false, false)
	r.Profile.Idle = 20
	r.Profile.Training = &config.TrainingProfile{Power: 300}
	check("with a whole profile", 20, 300, true, false)
	r.Model = Readings{{Watts: 25}, {Setting: Setting{Algorithm: "kawpow"}, Hashrate: 1, Watts: 310}}
	check("with its model's readings", 25, 310, true, true)
	r.Own = Readings{{Setting: Setting{Algorithm: "kawpow"}, Hashrate: 1, Watts: 320}, {Setting: Setting{Algorithm: "failed"}, Watts: 900}}
	check("with its own readings", 25, 320, true, true)

	expect.Equal(t, "against orders, while it obeys", r.Defied(), 0)
	r.Device.Defies.Cause = workload.OthersWork
	expect.Equal(t, "against orders, without a sensor", r.Defied(), 2*320)
	r.Device.Defies.Watts = 100
	expect.Equal(t, "against orders, with a sensor", r.Defied(), 2*100)
}
