package fleet_test

import (
	"syscall"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/agent/device/netminer/emulate"
	"github.com/sluice-project/sluice/agent/device/netminer/fleet"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
)

// BenchmarkSteady is the processor time, not the time, of a reading of a miner that goes on as
// before, mean of the pulses and whole readings that a fleet takes in turn. The emulated miner
// is in it.
func BenchmarkSteady(b *testing.B) {
	for _, kind := range []struct {
		family parse.Family
		v3     bool
	}{{parse.Antminer, false}, {parse.Whatsminer, false}, {parse.Whatsminer, true}, {parse.Braiins, false}, {parse.LuxOS, false}, {parse.Vnish, false}, {parse.Avalon, false}, {parse.EPIC, false}, {parse.AxeOS, false}} {
		name := string(kind.family)
		if kind.v3 {
			name += " 3"
		}
		b.Run(name, func(b *testing.B) {
			m, err := emulate.NewModel(kind.family, kind.v3)
			if err != nil {
				b.Fatal(err)
			}
			s, err := emulate.Serve(m, "127.0.0.1", control.Ports{}, emulate.Faults{})
			if err != nil {
				b.Fatal(err)
			}
			defer s.Close()
			miner := control.NewMiner(s.Host, s.Ports, control.Identity{Family: kind.family, V3: kind.v3}, m.Login)
			began, n := processorTime(b), 0
			for b.Loop() {
				report, err := miner.Read(b.Context())
				if err != nil {
					b.Fatal(err)
				}
				for i := range fleet.Readings - 1 {
					var same bool
					report, same = miner.Refresh(b.Context(), &report, true, i%3 < 2)
					if !same {
						if report, err = miner.Read(b.Context()); err != nil {
							b.Fatal(err)
						}
					}
				}
				n += fleet.Readings
			}
			b.ReportMetric(float64((processorTime(b)-began).Microseconds())/float64(n), "cpu-µs/reading")
		})
	}
}

func processorTime(b *testing.B) time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		b.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
