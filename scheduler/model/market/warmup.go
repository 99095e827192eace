package market

import (
	"slices"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// Default warm-ups. An ASIC restarts its boards for a new pool, and a GPU's miner builds a DAG and tunes.
const (
	asicWarmup = 3 * time.Minute
	gpuWarmup  = 40 * time.Second
)

// WarmupKey names the starts that take about equally long.
type WarmupKey struct {
	Model     workload.ModelName `json:"model"`
	Algorithm string             `json:"algorithm"`
	// Miner is empty for an ASIC, whose start does not depend on the program that controls it.
	Miner string `json:"miner,omitempty"`
}

// Warmup is the measured time from the start of mining to a steady hashrate.
type Warmup struct {
	WarmupKey
	Duration time.Duration `json:"duration"`
}

// Warmups lists the measured warm-ups, the oldest first. A list is replaced, never edited.
type Warmups []Warmup

// maxWarmups bounds the list. The oldest entry gives way.
const maxWarmups = 1024

// Find returns a measured warm-up.
func (ws Warmups) Find(key WarmupKey) (time.Duration, bool) {
	for _, w := range ws {
		if w.WarmupKey == key {
			return w.Duration, true
		}
	}
	return 0, false
}

// With returns a copy in which a warm-up replaces the one of its key.
func (ws Warmups) With(w Warmup) Warmups {
	out := slices.DeleteFunc(slices.Clone(ws), func(old Warmup) bool { return old.WarmupKey == w.WarmupKey })
	out = append(out, w)
	return out[max(len(out)-maxWarmups, 0):]
}

// WarmupKey returns the key of the device's starts on a coin.
func (r Rating) WarmupKey(coin workload.CoinName, miner string) WarmupKey {
	key := WarmupKey{Model: r.Device.Model}
	if c := r.Policy.Coin(coin); c != nil {
		key.Algorithm = c.Algorithm
	}
	if r.Device.Kind != workload.ASIC {
		key.Miner = miner
	}
	return key
}

// Warmup returns the time that the device needs to reach a steady hashrate on a coin. The longer of the measured
// and the typed figure counts, since people also type one to spare their machines. The default of the device's
// kind serves without either.
func (r Rating) Warmup(coin workload.CoinName, miner string) time.Duration {
	var measured time.Duration
	var known bool
	if !r.Device.Sim {
		measured, known = r.Warmups.Find(r.WarmupKey(coin, miner))
	}
	switch {
	case r.Profile != nil && r.Profile.Switch != nil:
		return max(r.Profile.Switch.Warmup, measured)
	case known:
		return measured
	case !r.Measures || r.Device.Sim:
		return 0
	case r.Device.Kind == workload.ASIC:
		return asicWarmup
	}
	return gpuWarmup
}
