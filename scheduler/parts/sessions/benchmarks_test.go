package sessions

import (
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/workload"
)

func TestBenchmarksAreWrittenDownWhenTheyMatter(t *testing.T) {
	h := newHub(part.NewClock(0, 1).Steady)
	v := &state.View{Devices: &state.Table[workload.DeviceID, state.Device]{}}
	v.Devices.Put("n1/0", state.Device{})
	report := func(device workload.DeviceID, rate, spread int64, edit func(*workload.Benchmark)) []state.DeviceMeasured {
		b := workload.Benchmark{Device: device, UUID: "u", Miner: "m", Algorithm: "a", Hashrate: rate, Low: rate - spread, High: rate + spread}
		if edit != nil {
			edit(&b)
		}
		list := []*sluicev1.Benchmark{wire.BenchmarkToProto(b)}
		h.benchmarked("n1", list)
		out := h.measured(v, list)
		for _, m := range out {
			d := v.Devices.At(m.Device)
			d.Measured = m.Rates
			v.Devices.Put(m.Device, d)
		}
		return out
	}
	if out := report("n1/0", 1000, 200, nil); out != nil {
		t.Errorf("uncertain: %+v", out)
	}
	if out := report("n1/0", 1000, 40, nil); len(out) != 1 || len(out[0].Rates) != 1 || out[0].Rates[0].Hashrate != 1000 {
		t.Fatalf("certain: %+v", out)
	}
	if out := report("n1/0", 1015, 30, nil); out != nil {
		t.Errorf("a ripple: %+v", out)
	}
	if out := report("n1/0", 900, 30, nil); len(out) != 1 || out[0].Rates[0].Hashrate != 900 {
		t.Errorf("a change: %+v", out)
	}
	if out := report("n1/0", 700, 10, func(b *workload.Benchmark) { b.PowerCap = 100 }); len(out) != 1 || len(out[0].Rates) != 2 {
		t.Errorf("another power cap: %+v", out)
	}
	if got := h.deviceBenchmarks("n1/0"); len(got) != 2 || got[0].PowerCap != 100 {
		t.Errorf("kept: %+v", got)
	}
	if out := report("n2/0", 1, 0, nil); out != nil || h.deviceBenchmarks("n2/0") != nil {
		t.Error("a node spoke for another's device")
	}
	if out := report("n1/0", 500, 5, func(b *workload.Benchmark) { b.UUID = "other" }); len(out) != 1 || len(out[0].Rates) != 1 {
		t.Errorf("other hardware: %+v", out)
	}
}
