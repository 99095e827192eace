package tuning

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/test/expect"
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

// refusingGPU answers its power caps, offsets and fan speeds with an error, unless that is nil.
type refusingGPU struct {
	tunable
	limit int64
	reply error
}

var ownRange = workload.PowerRange{Min: 100, Max: 320}

func (*refusingGPU) Discover(context.Context) ([]workload.Device, error) {
	return []workload.Device{{UUID: "GPU-a", Kind: workload.GPU, PowerLimit: 320, PowerRange: ownRange}}, nil
}

func (g *refusingGPU) SetPowerCap(_ context.Context, _ string, watts int64) (int64, error) {
	if watts == g.limit || watts == 0 {
		return g.limit, nil
	}
	if g.reply == nil {
		g.limit = watts
	}
	return g.limit, g.reply
}

func (g *refusingGPU) SetOffsets(ctx context.Context, uuid string, want device.Offsets) error {
	if g.reply != nil && want != g.offsets {
		return g.reply
	}
	return g.tunable.SetOffsets(ctx, uuid, want)
}

func (g *refusingGPU) SetFans(ctx context.Context, uuid string, want []int) error {
	if g.reply != nil {
		return g.reply
	}
	return g.tunable.SetFans(ctx, uuid, want)
}

func TestARefusedSettingIsAFaultAndStopsNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		refusal := errors.New("not today")
		gpu := &refusingGPU{limit: 320, reply: refusal}
		set := device.NewSet("n1", []device.Driver{gpu}, nil, 0)
		set.Discover(t.Context())
		id, tuner := set.Devices()[0].ID, Open(t.TempDir(), set, slog.New(slog.DiscardHandler))
		start := func(order workload.MineOrder) {
			run := reconcile.Run{Devices: []workload.DeviceID{id}, Mine: &order}
			expect.NoError(t, tuner.Apply(&part.Start{Ctx: t.Context(), Meta: &part.Meta{Run: run}}))
		}
		want := func(when string, failed workload.Finding, caps workload.PowerRange) {
			t.Helper()
			_, code, note := set.Outside(id).Refused.Summary()
			expect.Equal(t, when, []any{workload.Finding{Code: code, Text: note}, set.Devices()[0].PowerRange}, []any{failed, caps})
		}
		fault, none := workload.Finding{Code: workload.FaultPowerNotSet, Text: "not today"}, workload.Finding{}

		start(workload.MineOrder{PowerCap: 200})
		start(workload.MineOrder{})
		want("after a refused cap", fault, workload.PowerRange{Fixed: true})
		time.Sleep(time.Hour)
		want("when the next try is due", fault, ownRange)
		gpu.reply = nil
		start(workload.MineOrder{PowerCap: 200})
		want("after a successful try", none, ownRange)

		gpu.reply = refusal
		start(workload.MineOrder{PowerCap: 150})
		start(workload.MineOrder{PowerCap: 200})
		want("after a refusal under an earlier cap", fault, workload.PowerRange{Min: 200, Max: 320})
		set.Reclaim(id)
		want("after a release", none, ownRange)
		start(workload.MineOrder{PowerCap: 150})
		time.Sleep(2 * time.Hour)
		want("when no further cap is ordered", none, ownRange)

		start(workload.MineOrder{Clocks: workload.Clocks{Core: 1200, CoreOffset: 200}})
		want("after refused offsets", fault, ownRange)
		expect.Equal(t, "the locks after refused offsets", gpu.locks, device.Clocks{Core: 1200})
		start(workload.MineOrder{})
		want("at a start without clocks", none, ownRange)
		expect.Equal(t, "the locks then", gpu.locks, device.Clocks{})

		start(workload.MineOrder{Fan: 80})
		want("after a refused fan speed", fault, ownRange)
		start(workload.MineOrder{})
		want("at a start without a fan speed", none, ownRange)
		start(workload.MineOrder{Fan: 80})
		gpu.reply = nil
		start(workload.MineOrder{Fan: 80})
		want("once the fans have taken their speed", none, ownRange)
	})
}

func TestAJobsCapForOneGPUWinsOverItsCommonOne(t *testing.T) {
	for want, own := range map[int64]map[workload.DeviceID]int64{200: nil, 150: {"n1/0": 150}} {
		gpu := &refusingGPU{limit: 320}
		set := device.NewSet("n1", []device.Driver{gpu}, nil, time.Hour)
		set.Discover(t.Context())
		run := reconcile.Run{Devices: []workload.DeviceID{"n1/0"}, Train: &workload.TrainOrder{PowerCap: 200, DeviceCaps: own}}
		Open(t.TempDir(), set, slog.New(slog.DiscardHandler)).CapPower(t.Context(), run)
		expect.Equal(t, "the limit", gpu.limit, want)
	}
}
