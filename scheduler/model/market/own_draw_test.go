package market

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

const terahash = 1_000_000_000_000_000

// ratedASIC returns the rating of a machine with its own reading and its model's, in TH/s.
func ratedASIC(name workload.ModelName, own, model Reading) Rating {
	list := func(r Reading) Readings {
		if r.Hashrate == 0 {
			return nil
		}
		r.Algorithm, r.Hashrate, r.Rated = "sha256d", r.Hashrate*terahash, max(r.Rated*terahash, -1)
		return Readings{r}
	}
	r := rating(config.NewSet(), workload.ASIC, name)
	r.Device.Algorithm, r.Catalogue, r.OwnDraws = "sha256d", true, true
	r.Own, r.Model = list(own), list(model)
	return r
}

var sha256Option = Option{Mode: config.Mode{Algorithm: "sha256d"}}

func TestAnASICsDrawFollowsItsOwnModeAndRate(t *testing.T) {
	typed := Option{Mode: config.Mode{Algorithm: "sha256d", Hashrate: 200 * terahash, Power: 4000}}
	for name, c := range map[string]struct {
		own           Reading
		listed, typed workload.BoardWatts
	}{
		"no reading":         {Reading{}, 3500, 4000},
		"normal":             {Reading{Hashrate: 196, Rated: 200}, 3500, 4000},
		"a named low mode":   {Reading{Hashrate: 140, Rated: -1}, 2450, 2800},
		"between two steps":  {Reading{Hashrate: 141, Rated: -1}, 2538, 2900},
		"a lower ideal rate": {Reading{Hashrate: 143, Rated: 140}, 2450, 2800},
		"low without a word": {Reading{Hashrate: 140}, 2450, 4000},
		"weak":               {Reading{Hashrate: 120, Rated: 200}, 3500, 4000},
		"crawls in low mode": {Reading{Hashrate: 10, Rated: -1}, 1225, 1400},
		"overclocked":        {Reading{Hashrate: 240, Rated: 200}, 4200, 4800},
		"an absurd rate":     {Reading{Hashrate: 900}, 7000, 8000},
		"an absurd ideal":    {Reading{Hashrate: 200, Rated: 900}, 3500, 4000},
		"a dead board":       {Reading{Hashrate: 133, Rated: 133, Boards: workload.One * 2 / 3}, 2392, 2734},
	} {
		for _, others := range []Reading{{}, {Hashrate: 140}, {Hashrate: 200}, {Hashrate: 140, Watts: 2000}} {
			r := ratedASIC("Antminer S21", c.own, others)
			what := fmt.Sprintf("%s beside %d TH/s at %d W", name, others.Hashrate, others.Watts)
			o := r.learn(sha256Option)
			expect.Equal(t, what, o.Watts, c.listed)
			expect.Equal(t, what+", measured", o.WattsMeasured, false)
			expect.Equal(t, what+", typed", r.Measure(typed).Watts, c.typed)
			expect.Equal(t, what+", at unknown work", r.WorkingWatts(), max(c.listed, 3500))
		}
	}
}

func TestOtherSensorsDoNotVouchForAnUnlistedASIC(t *testing.T) {
	r := ratedASIC("Antminer S21 Imm.", Reading{Hashrate: 200}, Reading{Hashrate: 140, Watts: 2000})
	expect.Equal(t, "watts", r.learn(sha256Option).Watts, 3600)
}

func TestOlderLogsKeepTheModelsDraw(t *testing.T) {
	r := ratedASIC("Antminer S21", Reading{Hashrate: 200}, Reading{Hashrate: 140})
	r.OwnDraws = false
	expect.Equal(t, "watts", r.learn(sha256Option).Watts, 2450)
}
