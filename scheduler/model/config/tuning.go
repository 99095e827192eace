package config

import (
	"cmp"
	"fmt"
	"slices"
)

// Tuning is a power limit and clocks for mining. Unlike a Mode, it leaves hashrate and draw to a trial.
type Tuning struct {
	Algorithm string `json:"algorithm,omitempty" doc:"algorithm,word,all without an entry of their own,the entry's algorithm, spelt as in Coin"`
	PowerCap  int64  `json:"power_cap,omitempty" doc:"powerCap,watts,not set,the power limit that is set on the device while it mines"`
	Clocks    Clocks `json:"clocks,omitzero" doc:"clocks,,not set,the clocks that are set on a GPU while it mines, and restored afterwards"`
}

// TunedMode returns the mode, without figures, in which a device measures an algorithm. p may be nil.
func (p *DeviceProfile) TunedMode(algorithm string) Mode {
	mode := Mode{Algorithm: algorithm}
	if p == nil {
		return mode
	}
	for _, t := range p.Tuning {
		switch t.Algorithm {
		case algorithm:
			return Mode{Algorithm: algorithm, PowerCap: t.PowerCap, Clocks: t.Clocks}
		case "":
			mode.PowerCap, mode.Clocks = t.PowerCap, t.Clocks
		}
	}
	return mode
}

func (p *DeviceProfile) checkTuning(bad report) {
	for i, t := range p.Tuning {
		at := fmt.Sprintf("tuning[%d]", i)
		switch {
		case !p.Measure:
			bad(at, "needs measure: true")
		case slices.ContainsFunc(p.Tuning[:i], func(other Tuning) bool { return other.Algorithm == t.Algorithm }):
			bad(at, "is the second entry for %s", cmp.Or(t.Algorithm, "all algorithms"))
		case slices.ContainsFunc(p.Modes, func(m Mode) bool { return m.Algorithm == t.Algorithm }):
			bad(at, "%s has a mode: write powerCap and clocks there", t.Algorithm)
		case t.PowerCap != 0 && t.PowerCap <= p.Idle:
			bad(at, "powerCap %s is not above the idle draw of %s", showWatts(t.PowerCap), showWatts(p.Idle))
		}
	}
}
