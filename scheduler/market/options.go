package market

import (
	"slices"
	"strconv"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/workload"
)

// Option is one way for one model to mine: a coin, a power mode, and the miner
// and pool that serve them.
type Option struct {
	ID    workload.OptionID
	Coin  workload.CoinName
	Mode  config.Mode
	Pool  workload.PoolName
	Miner string
	// Hash is the hashrate after the pool's and the developer's fee, in
	// milli-hashes/s, rounded down.
	Hash int64
	// Step is by how many steps of MeasureStep Hash was moved from the profile's
	// figure by what the device was seen to do.
	Step int
}

// Options lists every way in which a model can mine under a policy, ordered by
// id. devices names the kinds of device the miner must support ("cuda", "sim"
// ...). A coin without pool, or a mode that no miner of the catalogue supports,
// is no option. Only pools without a scope count; Pools.Options knows the others.
func Options(set *config.Set, model workload.ModelName, devices string) []Option {
	return Pools{}.Options(set, model, devices)
}

// Options lists the ways in which a model can mine for these pools.
func (p Pools) Options(set *config.Set, model workload.ModelName, devices string) []Option {
	profile := set.Profile(model)
	if profile == nil {
		return nil
	}
	var out []Option
	for coin := range set.OfKind(config.KindCoin) {
		pool, fee, ok := p.of(set, workload.CoinName(coin.Name))
		if !ok || coin.Coin == nil {
			continue
		}
		n := 0
		for _, mode := range profile.Modes {
			if mode.Algorithm != coin.Coin.Algorithm {
				continue
			}
			id := workload.OptionID(coin.Name)
			if n > 0 {
				id += workload.OptionID("#" + strconv.Itoa(n))
			}
			n++
			miner, devFee, ok := p.minerOf(set, mode.Algorithm, devices)
			if !ok {
				continue
			}
			hash := (workload.One - fee).Of(mode.Hashrate, workload.Down)
			hash = (workload.One - devFee).Of(hash, workload.Down)
			out = append(out, Option{ID: id, Coin: workload.CoinName(coin.Name), Mode: mode, Pool: pool, Miner: miner, Hash: hash})
		}
	}
	return out
}

// FindOption returns one of Options by id.
func FindOption(set *config.Set, pools Pools, model workload.ModelName, devices string, id workload.OptionID) (Option, bool) {
	for _, o := range pools.Options(set, model, devices) {
		if o.ID == id {
			return o, true
		}
	}
	return Option{}, false
}

// minerOf picks a miner: the one with the lowest developer's fee.
func (p Pools) minerOf(set *config.Set, algorithm, devices string) (string, workload.PPM, bool) {
	var best string
	var fee workload.PPM
	found := false
	for d := range set.OfKind(config.KindMiner) {
		if d.Miner != nil && slices.Contains(d.Miner.Algorithms, algorithm) && slices.Contains(d.Miner.Devices, devices) && p.allows(d.Name, algorithm) && (!found || d.Miner.DevFee < fee) {
			best, fee, found = d.Name, d.Miner.DevFee, true
		}
	}
	return best, fee, found
}

// DeviceClassOf names what a miner must support to drive a device.
func DeviceClassOf(d workload.Device) string {
	switch {
	case d.Sim:
		return "sim"
	case d.Driver == "nvml":
		return "cuda"
	}
	return d.Driver
}
