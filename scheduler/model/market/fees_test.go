package market

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
)

func TestTheFeeOfTheAlgorithmChoosesTheMiner(t *testing.T) {
	both := []string{"kawpow", "etchash"}
	set := config.NewSet(
		doc(config.KindCoin, "ETC", func(d *config.Document) { d.Coin = &config.Coin{Algorithm: "etchash"} }),
		doc(config.KindCoin, "RVN", func(d *config.Document) { d.Coin = &config.Coin{Algorithm: "kawpow"} }),
		doc(config.KindPool, "etc", func(d *config.Document) { d.Pool = &config.Pool{Coin: "ETC"} }),
		doc(config.KindPool, "rvn", func(d *config.Document) { d.Pool = &config.Pool{Coin: "RVN"} }),
		doc(config.KindMiner, "flat", func(d *config.Document) {
			d.Miner = &config.Miner{Algorithms: both, Devices: []string{"cuda"}, DevFee: 10_000}
		}),
		doc(config.KindMiner, "varied", func(d *config.Document) {
			d.Miner = &config.Miner{Algorithms: both, Devices: []string{"cuda"}, DevFee: 20_000, DevFees: []config.AlgorithmFee{{Algorithm: "etchash", Fee: 5_000}}}
		}),
		doc(config.KindDeviceProfile, "g1", func(d *config.Document) {
			d.DeviceProfile = &config.DeviceProfile{Modes: []config.Mode{{Algorithm: "kawpow", Hashrate: 1000, Power: 200}, {Algorithm: "etchash", Hashrate: 1000, Power: 200}}}
		}),
	)
	got := Options(set, "g1", "cuda")
	if len(got) != 2 || got[0].Miner != "varied" || got[0].Hash != 995 || got[1].Miner != "flat" || got[1].Hash != 990 {
		t.Errorf("got %+v, want 995 of varied for ETC and 990 of flat for RVN", got)
	}
}
