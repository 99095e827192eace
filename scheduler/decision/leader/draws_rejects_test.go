package leader

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func viewAt(version int) *state.View {
	s := state.New()
	s.Apply(1, state.Command{Raise: &state.SchemaRaised{To: version, New: true}})
	return s.View()
}

// The miner finds a share in each sample, for three days.
func TestTheBookedRejectRateFollowsThePoolWithFewEntries(t *testing.T) {
	const (
		samples    = 26_000
		maxEntries = 40
		maxError   = 0.004
	)
	for name, chance := range map[string]func(sample int) float64{
		"none":       func(int) float64 { return 0 },
		"usual":      func(int) float64 { return 0.01 },
		"overclock":  func(int) float64 { return 0.2 },
		"an outage":  func(i int) float64 { return float64(min(max(i/10_000*(11_000-i), 0), 1)) },
		"a late fix": func(i int) float64 { return 0.1 * float64(1-i/20_000) },
	} {
		t.Run(name, func(t *testing.T) {
			v := viewAt(state.SchemaVersion)
			random := rand.New(rand.NewPCG(1, 2))
			d := &state.Device{Hashing: &state.Hashing{}}
			var counter rejectCounter
			var s workload.Sample
			var booked float64
			entries := 0
			for i := range samples {
				if random.Float64() < chance(i) {
					s.Rejected++
				} else {
					s.Accepted++
				}
				if rate := counter.rate(v, d, s); rate != d.Hashing.Rejected {
					d.Hashing.Rejected = rate
					entries++
				}
				booked += float64(d.Hashing.Rejected) / float64(workload.One)
			}
			if off := (booked - float64(s.Rejected)) / samples; max(off, -off) > maxError || entries > maxEntries {
				t.Errorf("got %.0f rejected shares in %d entries, want about %d in at most %d", booked, entries, s.Rejected, maxEntries)
			}
		})
	}
}

func TestARejectRateWithoutCounters(t *testing.T) {
	s := workload.UnknownSample("n/0", 0)
	s.RejectRate = 30_000
	for version, want := range map[int]workload.PPM{state.SchemaVersion: 30_000, state.Version16: 0} {
		expect.Equal(t, fmt.Sprint("the rate at version ", version), new(rejectCounter).rate(viewAt(version), &state.Device{}, s), want)
	}
}

func TestARestartOrASilentCounterKeepsTheRejectRate(t *testing.T) {
	v := viewAt(state.SchemaVersion)
	d := &state.Device{Hashing: &state.Hashing{Rejected: 100_000}}
	var counter rejectCounter
	for _, counts := range [][2]int64{{9000, 1000}, {-1, -1}, {9009, 1001}, {0, 0}, {9, 1}} {
		got := counter.rate(v, d, workload.Sample{Accepted: counts[0], Rejected: counts[1]})
		expect.Equal(t, fmt.Sprint("the rate at ", counts), got, 100_000)
	}
}
