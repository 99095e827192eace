package tuning

import (
	"context"
	"log/slog"
	"slices"
	"testing"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/workload"
)

// tunable is one GPU that holds its clocks.
type tunable struct {
	device.Driver
	locks   device.Clocks
	offsets device.Offsets
	fans    [2]int
}

func (*tunable) Name() string { return "tunable" }

func (*tunable) Discover(context.Context) ([]workload.Device, error) {
	return []workload.Device{{UUID: "GPU-a"}}, nil
}

func (g *tunable) SetClocks(_ context.Context, _ string, want device.Clocks) (device.Clocks, error) {
	g.locks = want
	return want, nil
}

func (g *tunable) Offsets(context.Context, string) (device.Offsets, error) { return g.offsets, nil }

func (g *tunable) SetOffsets(_ context.Context, _ string, want device.Offsets) error {
	g.offsets = want
	return nil
}

func (g *tunable) Fans(context.Context, string) ([]int, error) { return slices.Clone(g.fans[:]), nil }

func (g *tunable) SetFans(_ context.Context, _ string, want []int) error {
	g.fans = [2]int(want)
	return nil
}

func TestClocksAreRestoredAlsoByTheNextAgent(t *testing.T) {
	own := tunable{offsets: device.Offsets{Core: 50, Memory: 100}}
	gpu, dir := own, t.TempDir()
	set := device.NewSet("n1", []device.Driver{&gpu}, nil, 0)
	set.Discover(t.Context())
	dev, open := set.Devices()[0], func() *Tuner { return Open(dir, set, slog.New(slog.DiscardHandler)) }
	is := func(when string, want tunable) {
		t.Helper()
		if gpu != want {
			t.Errorf("%s: %+v, want %+v", when, gpu, want)
		}
	}
	open().set(t.Context(), dev, "first", workload.Clocks{Core: 1200, CoreOffset: 200})
	is("the first miner", tunable{locks: device.Clocks{Core: 1200}, offsets: device.Offsets{Core: 200, Memory: 100}})
	second := tunable{offsets: device.Offsets{Core: 50, Memory: 2400}}
	open().set(t.Context(), dev, "second", workload.Clocks{MemoryOffset: 2400})
	open().end(t.Context(), dev, "first")
	is("the second, though the end of the first is told late", second)
	open().end(t.Context(), dev, "second")
	is("parked", own)
	open().set(t.Context(), dev, "third", workload.Clocks{Memory: 810})
	open().set(t.Context(), dev, "job", workload.Clocks{})
	is("a job", own)
	own.fans = [2]int{device.FanAuto, 55}
	gpu = own
	open().setFan(t.Context(), dev, "fourth", 80)
	is("a miner with a fan speed", tunable{offsets: own.offsets, fans: [2]int{80, 80}})
	open().end(t.Context(), dev, "fourth")
	is("after it", own)
}
