package telemetry

import (
	"time"

	"github.com/sluice-project/sluice/workload"
)

// staleFor is how long a figure is repeated that a device has told and tells no
// more: long enough for a busy bus, too short to show a dead device as alive.
const staleFor = 30 * time.Second

// figures of a sample that may be missing for a moment.
var figures = []func(*workload.Sample) *int64{
	func(s *workload.Sample) *int64 { return (*int64)(&s.Watts) }, func(s *workload.Sample) *int64 { return &s.MilliC },
	func(s *workload.Sample) *int64 { return (*int64)(&s.Utilisation) }, func(s *workload.Sample) *int64 { return &s.MemoryUsed },
	func(s *workload.Sample) *int64 { return &s.Hashrate },
}

// lastGood remembers each figure of a device, and when it was measured.
type lastGood struct {
	value []int64
	at    []time.Duration // CLOCK_BOOTTIME
}

// repeated puts the last believable value where a figure is unknown now, for a
// while, and says how old the oldest of them is.
func (g *lastGood) repeated(s workload.Sample, now time.Duration) workload.Sample {
	if g.value == nil {
		g.value, g.at = make([]int64, len(figures)), make([]time.Duration, len(figures))
		for i := range g.value {
			g.value[i] = -1
		}
	}
	for i, of := range figures {
		v := of(&s)
		switch {
		case *v >= 0:
			g.value[i], g.at[i] = *v, now
		case g.value[i] >= 0 && now-g.at[i] <= staleFor:
			*v = g.value[i]
			s.Age = max(s.Age, (now - g.at[i]).Milliseconds(), 1)
		}
	}
	return s
}

// RepeatLost fills in the figures that a driver has just missed. A hashrate that differs from the driver's comes
// from the miner or the verdict, and stays.
func (sm *Sampler) RepeatLost(s workload.Sample, driverRate int64, now time.Duration) workload.Sample {
	g := sm.good[s.Device]
	if g == nil {
		g = &lastGood{}
		sm.good[s.Device] = g
	}
	rate := s.Hashrate
	s.Hashrate = driverRate
	s = g.repeated(s, now)
	if rate != driverRate {
		s.Hashrate = rate
	}
	return s
}
