package market

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestOptionsKnowTheirCoinsAndTheFirstMode(t *testing.T) {
	options := []Option{{ID: "BTC", Coin: "BTC"}, {ID: "BTC/low", Coin: "BTC"}, {ID: "KAS/miner", Coin: "KAS", Learned: true}}
	expect.Equal(t, "coins", CoinsOf(options), []workload.CoinName{"BTC", "KAS"})
	expect.Equal(t, "first modes", []bool{options[0].IsFirstMode(), options[1].IsFirstMode(), options[2].IsFirstMode()}, []bool{true, false, true})
}

func TestAnUntriedCardDrawsNoMoreThanItsLimit(t *testing.T) {
	for limit, want := range map[workload.BoardWatts]workload.BoardWatts{0: 300, 200: 200, 400: 300} {
		r := rating(config.NewSet(), workload.GPU, "m")
		r.PowerLimit = 300
		r.Profile = &config.DeviceProfile{Measure: true, Tuning: []config.Tuning{{PowerLimit: limit}}}
		expect.Equal(t, fmt.Sprint("under ", limit, " W"), r.learn(Option{}).Mode.Power, want)
	}
}
