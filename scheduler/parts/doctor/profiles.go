package doctor

import (
	"maps"
	"slices"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

// checkProfiles reports the device models for which the policy lacks a profile, a power figure or
// a coin.
func (c Checkup) checkProfiles(gpus []*sluicev1.Gpu) {
	unknown, unminable, unmetered := map[string]bool{}, map[string]bool{}, map[string]bool{}
	var n int64
	for _, g := range gpus {
		switch {
		case g.GetReason() != string(workload.CodeNoProfile):
		case g.GetAssigned() == string(workload.Mining):
			unmetered[g.GetModel()] = true
		case slices.ContainsFunc(g.GetReasonFigures(), func(f *sluicev1.Figure) bool { return f.GetName() == string(workload.FigMissing) }):
			unminable[g.GetModel()] = true
		default:
			unknown[g.GetModel()] = true
			n++
		}
	}
	names := func(models map[string]bool) string { return display.FirstFew(slices.Sorted(maps.Keys(models))) }
	if len(unmetered) > 0 {
		c.Advise("profiles", "give its power in a DeviceProfile; sluice example profiles shows examples", "%s reports no power, so it mines at any price", names(unmetered))
	}
	if len(unminable) > 0 {
		c.Advise("profiles", "to mine, add a Coin, a Pool and a Miner for an algorithm in the profile's modes", "the policy has no coin to mine for %s", names(unminable))
	}
	if n > 0 {
		c.Advise("profiles", "sluice example profiles shows examples; sluice policy apply -f FILE", "%s no work: no DeviceProfile names %s", display.Count(n, "device")+" can be given", names(unknown))
	}
}
