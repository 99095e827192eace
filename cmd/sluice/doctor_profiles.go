package main

import (
	"maps"
	"slices"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// profiles says why a new cluster does nothing: what a device of an unknown model does and
// draws, nobody can say.
func (c checkup) profiles(gpus []*sluicev1.Gpu) {
	models, unminable, n := map[string]bool{}, map[string]bool{}, int64(0)
	for _, g := range gpus {
		if g.GetReason() != string(workload.CodeNoProfile) {
			continue
		}
		if slices.ContainsFunc(g.GetReasonFigures(), func(f *sluicev1.Figure) bool { return f.GetName() == "missing" }) {
			unminable[g.GetModel()] = true
		} else {
			models[g.GetModel()] = true
			n++
		}
	}
	if len(unminable) > 0 {
		c.warn("profiles", "for mining, a Coin with a Pool and a Miner has to name the algorithm of one of the profile's modes", "nothing is there to mine for %s", some(slices.Sorted(maps.Keys(unminable))))
	}
	if n > 0 {
		c.warn("profiles", "sluice example profiles shows examples; sluice policy apply -f FILE", "%s no work: no DeviceProfile names %s", count(n, "device")+" can be given", some(slices.Sorted(maps.Keys(models))))
	}
}
