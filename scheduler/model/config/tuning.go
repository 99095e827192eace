package config

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/sluice-project/sluice/workload"
)

// Tuning is a power limit, clocks and a fan speed for mining. Unlike a Mode, it leaves hashrate and draw to a trial.
// Only PowerLimit also reaches jobs.
type Tuning struct {
	Device workload.DeviceID `json:"device,omitempty" since:"14" doc:"device,device,all of the model,the single card that this entry applies to; that card keeps the model's other settings"`

	Algorithm string      `json:"algorithm,omitempty" doc:"algorithm,word,all without an entry of their own,the algorithm that this entry applies to, spelt as in Coin"`
	PowerCap  int64       `json:"power_cap,omitempty" doc:"powerCap,watts,not set,the power limit that is set on the device while it mines"`
	Clocks    TunedClocks `json:"clocks,omitzero" doc:"clocks,,not set,overclocking and undervolting: the clocks that Sluice sets while the GPU mines; it restores the previous ones afterwards"`

	Fan *workload.PPM `json:"fan,omitempty" since:"14" doc:"fan,share,not set,the speed of a GPU's fans while it mines; 0% lets the card control them"`

	PowerLimit workload.BoardWatts `json:"power_limit,omitempty" since:"17" doc:"powerLimit,watts,not set,a GPU's power limit for jobs, services and mining"`
}

// TunedClocks are Clocks that tell a zero from a missing key, so that a card can drop one of its model's.
type TunedClocks struct {
	Core         *int64 `json:"core,omitempty" doc:"core,clock,not set,the locked core clock"`
	Memory       *int64 `json:"memory,omitempty" doc:"memory,clock,not set,the locked memory clock"`
	CoreOffset   *int64 `json:"core_offset,omitempty" doc:"coreOffset,clockOffset,not set,the core clock offset, which shifts the clock at every voltage"`
	MemoryOffset *int64 `json:"memory_offset,omitempty" doc:"memoryOffset,clockOffset,not set,the memory clock offset, as a transfer rate, which is how the Linux driver counts it"`
}

// TunedMode returns the mode, without figures, in which the model measures an algorithm. p may be nil.
func (p *DeviceProfile) TunedMode(algorithm string) Mode {
	return p.tuningOf("", algorithm).over(Mode{Algorithm: algorithm})
}

// CardMode is TunedMode with the settings of one card. p may be nil.
func (p *DeviceProfile) CardMode(device workload.DeviceID, algorithm string) Mode {
	return p.tuningOf(device, algorithm).over(p.TunedMode(algorithm))
}

// tuningOf returns a card's entry for an algorithm, or the model's if device is empty.
func (p *DeviceProfile) tuningOf(device workload.DeviceID, algorithm string) (entry Tuning) {
	if p == nil {
		return entry
	}
	for _, t := range p.Tuning {
		switch {
		case t.Device != device:
		case t.Algorithm == algorithm:
			return t
		case t.Algorithm == "":
			entry = t
		}
	}
	return entry
}

// over returns a mode with the settings that the entry names.
func (t Tuning) over(m Mode) Mode {
	m.PowerCap = cmp.Or(t.PowerCap, m.PowerCap)
	m.Fan = *cmp.Or(t.Fan, &m.Fan)
	m.Clocks.Core = *cmp.Or(t.Clocks.Core, &m.Clocks.Core)
	m.Clocks.Memory = *cmp.Or(t.Clocks.Memory, &m.Clocks.Memory)
	m.Clocks.CoreOffset = *cmp.Or(t.Clocks.CoreOffset, &m.Clocks.CoreOffset)
	m.Clocks.MemoryOffset = *cmp.Or(t.Clocks.MemoryOffset, &m.Clocks.MemoryOffset)
	return m
}

// TunesCard reports whether a card has an entry of its own. p may be nil.
func (p *DeviceProfile) TunesCard(device workload.DeviceID) bool {
	return p != nil && device != "" && slices.ContainsFunc(p.Tuning, func(t Tuning) bool { return t.Device == device })
}

// WithoutModelTuning returns the profile with only its entries for single devices. p may be nil.
func (p *DeviceProfile) WithoutModelTuning() *DeviceProfile {
	isModels := func(t Tuning) bool { return t.Device == "" }
	if p == nil || !slices.ContainsFunc(p.Tuning, isModels) {
		return p
	}
	narrowed := *p
	narrowed.Tuning = slices.DeleteFunc(slices.Clone(p.Tuning), isModels)
	return &narrowed
}

// TunedCards returns the devices that have an entry of their own in any profile.
func (s *Set) TunedCards() map[workload.DeviceID]bool {
	cards := map[workload.DeviceID]bool{}
	for d := range s.OfKind(KindDeviceProfile) {
		for _, t := range d.DeviceProfile.Tuning {
			if t.Device != "" {
				cards[t.Device] = true
			}
		}
	}
	return cards
}

func (p *DeviceProfile) checkTuning(bad report) {
	for i, t := range p.Tuning {
		at := fmt.Sprintf("tuning[%d]", i)
		typed := slices.ContainsFunc(p.Modes, func(m Mode) bool { return m.Algorithm == t.Algorithm })
		switch {
		case t.PowerLimit != 0 && t.Algorithm != "":
			bad(at+".powerLimit", "applies to all work: for %s alone, write powerCap", t.Algorithm)
		case t.PowerLimit != 0 && t.PowerLimit <= p.Idle:
			bad(at+".powerLimit", "%s is not above the idle draw of %s", showWatts(t.PowerLimit), showWatts(p.Idle))
		case !p.Measure && !t.onlyLimits():
			bad(at, "needs measure: true")
		case slices.ContainsFunc(p.Tuning[:i], func(other Tuning) bool { return other.Device == t.Device && other.Algorithm == t.Algorithm }):
			bad(at, "is the second entry for %s", t.subject())
		case typed && t.Device != "":
			bad(at, "%s has a mode, which serves all cards: move its settings to tuning, and remove it", t.Algorithm)
		case typed:
			bad(at, "%s has a mode: write powerCap and clocks there", t.Algorithm)
		case t.Device != "" && t == Tuning{Device: t.Device, Algorithm: t.Algorithm}:
			bad(at, "sets nothing on %s: give powerLimit, powerCap, clocks or fan", t.Device)
		case t.PowerCap != 0 && t.PowerCap <= int64(p.Idle):
			bad(at, "powerCap %s is not above the idle draw of %s", showWatts(t.PowerCap), showWatts(p.Idle))
		}
	}
}

func (t Tuning) subject() string {
	text := cmp.Or(t.Algorithm, "all algorithms")
	if t.Device != "" {
		text += " on " + string(t.Device)
	}
	return text
}
