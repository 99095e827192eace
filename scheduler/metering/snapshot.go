// Package metering adds up what devices really draw and earn, for every site, hall and rack. Status,
// incidents, metrics and signed proofs all take their figures from it.
package metering

import (
	"strings"
	"time"

	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/scheduler/part"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// SampleTTL is how old a measurement may be to be shown as present. Clocks of
// nodes may lead ours by as much.
const SampleTTL = time.Minute

// Sampler is a source of the devices' newest measurements.
type Sampler interface {
	Sample(id workload.DeviceID) (workload.Sample, bool)
}

// Snapshot reads the devices of one view together with their samples. It is not safe for
// concurrent use.
type Snapshot struct {
	View *state.View
	// Wall is the real time by which samples count as fresh.
	Wall  workload.Instant
	Rater *state.Rater

	sampler Sampler
	pools   map[string]bool // It caches whether an address belongs to the policy.
}

// NewSnapshot returns a snapshot of a view at the present time.
func NewSnapshot(v *state.View, sampler Sampler) *Snapshot {
	return &Snapshot{View: v, Wall: part.Wall(), Rater: v.Rater(v.Policy), sampler: sampler}
}

// Sample returns a device's measurement, every field -1 where none is fresh.
func (f *Snapshot) Sample(d state.Device) workload.Sample {
	s, ok := f.sampler.Sample(d.ID)
	age := f.Wall.Sub(s.At)
	if !ok || age > SampleTTL || age < -SampleTTL || d.Use.Kind == workload.Unknown || d.Use.Kind == workload.Offline {
		return workload.UnknownSample(d.ID, 0)
	}
	return s
}

// Watts is the draw at the meter by a device's sample. estimated says that nobody measured it.
func (f *Snapshot) Watts(d state.Device, s workload.Sample) (watts int64, estimated bool) {
	hashrate := s.Hashrate
	if s.Age > 0 && hashrate == 0 { // It may have woken since.
		hashrate = -1
	}
	return f.Rater.Rate(&d).Observed(s.Watts, hashrate)
}

// Seen says what a device is seen to do that its use does not say; empty where the two
// agree. Only devices that mine by themselves tell: a GPU's hashrate is that of our own
// miner.
func (f *Snapshot) Seen(d state.Device, s workload.Sample) string {
	works := d.Kind == workload.ASIC && !d.Sim && s.Hashrate > 0 && s.Age == 0
	switch {
	case d.Use.Kind == workload.Offline || d.Use.Kind == workload.Unknown:
		return "" // nobody looks
	case d.Defies.Cause == workload.NoAnswer:
		return "does not answer, may hash on"
	case d.Use.Kind == workload.Mining:
		switch {
		case works && f.foreignPool(s.Pool):
			return "hashes for another pool"
		case d.Kind == workload.ASIC && !d.Sim && s.Hashrate == 0 && s.Age == 0:
			return "does not hash"
		}
	case works:
		text := "still hashes " + strings.Replace(workload.FormatHashrate(s.Hashrate), ".00 ", " ", 1)
		if f.foreignPool(s.Pool) {
			text += " for another pool"
		}
		return text
	case d.Defies.Cause == workload.OthersWork:
		return "is used by others"
	case d.Defies.Cause != "":
		return "still works"
	}
	return ""
}

// foreignPool reports whether a device works for a pool that no Pool document names.
func (f *Snapshot) foreignPool(pool string) bool {
	if pool == "" {
		return false
	}
	if f.pools == nil {
		f.pools = map[string]bool{}
	}
	own, known := f.pools[pool]
	if !known {
		own = market.OwnPool(f.View.Policy, pool)
		f.pools[pool] = own
	}
	return !own
}
