package sessions

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// benchmarksKept is how many figures of one device are held: the newest.
const benchmarksKept = 32

// benchmarked takes what a node says of its devices.
func (h *hub) benchmarked(node workload.NodeID, list []*sluicev1.Benchmark) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, m := range list {
		b := wire.BenchmarkFromProto(m)
		if b.Device.Node() != node || b.Hashrate < 0 || b.Low < 0 || b.High < b.Low {
			continue
		}
		had := h.benchmarks[b.Device]
		list := make([]workload.Benchmark, 0, len(had)+1)
		list = append(list, b)
		for _, o := range had {
			// Of other hardware in the same slot nothing is worth keeping.
			if o.UUID == b.UUID && !sameSubject(o, b) && len(list) < benchmarksKept {
				list = append(list, o)
			}
		}
		h.benchmarks[b.Device] = list
	}
}

func sameSubject(a, b workload.Benchmark) bool {
	return a.Driver == b.Driver && a.Miner == b.Miner && a.Version == b.Version && a.Algorithm == b.Algorithm && a.PowerCap == b.PowerCap && a.Setup == b.Setup
}

// deviceBenchmarks lists a device's figures, the newest first.
func (h *hub) deviceBenchmarks(id workload.DeviceID) []workload.Benchmark {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.benchmarks[id])
}

// restless is by how much, in ppm, a figure must move to be written down
// again: well below a step of market.MeasureStep, and so that a device whose
// rate is steady costs the log nothing.
const restless = 20_000

// measured is what of a report is worth the log: figures that decisions may
// use and that differ from those they use now.
func (h *hub) measured(v *state.View, list []*sluicev1.Benchmark) []state.DeviceMeasured {
	var out []state.DeviceMeasured
	done := map[workload.DeviceID]bool{}
	for _, m := range list {
		id := workload.DeviceID(m.GetDevice())
		d, known := v.Devices.Get(id)
		if !known || done[id] {
			continue
		}
		done[id] = true
		rates := ratesOf(h.deviceBenchmarks(id))
		if !sameRates(d.Measured, rates) {
			out = append(out, state.DeviceMeasured{Device: id, Rates: rates})
		}
	}
	return out
}

// ratesOf picks the newest trusted figure for each way to mine; the list has
// the newest first.
func ratesOf(list []workload.Benchmark) []workload.Measured {
	var rates []workload.Measured
	for _, b := range list {
		m := workload.Measured{Algorithm: b.Algorithm, PowerCap: b.PowerCap, Miner: b.Miner, Hashrate: b.Hashrate, Low: b.Low, High: b.High}
		have := slices.ContainsFunc(rates, func(o workload.Measured) bool { return way(o, m) == 0 })
		if !have && market.Trusted(m) && len(rates) < state.MeasuredKept {
			rates = append(rates, m)
		}
	}
	slices.SortFunc(rates, way)
	return rates
}

// way orders figures by what they are of.
func way(a, b workload.Measured) int {
	return cmp.Or(cmp.Compare(a.Algorithm, b.Algorithm), cmp.Compare(a.Miner, b.Miner), cmp.Compare(a.PowerCap, b.PowerCap))
}

func sameRates(a, b []workload.Measured) bool {
	return slices.EqualFunc(a, b, func(x, y workload.Measured) bool {
		return way(x, y) == 0 && max(x.Hashrate, y.Hashrate)-min(x.Hashrate, y.Hashrate) <= workload.MulDiv(x.Hashrate, restless, int64(workload.One), workload.Up)
	})
}
