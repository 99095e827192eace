package change

import (
	"fmt"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

// noteReplacedEndpoints warns if working miners lose every address that is known to work, and no trial
// comes first. A typo would stop them all.
func (c *Change) noteReplacedEndpoints(v *state.View, d config.Document) {
	if d.Pool == nil || len(d.Pool.Endpoints) == 0 {
		return
	}
	name := workload.PoolName(d.Name)
	old := v.Policy.Pool(name)
	if old == nil || slices.ContainsFunc(old.Endpoints, func(e string) bool { return slices.Contains(d.Pool.Endpoints, e) }) {
		return
	}
	var miners int
	for _, device := range v.Devices.All() {
		tried := v.NeedsProof(name) && v.CanProve(&device)
		if !tried && !device.Sim && device.Assigned.Kind == workload.Mining && device.Work.Pool == name {
			miners++
		}
	}
	if miners > 0 {
		c.Notes = append(c.Notes, fmt.Sprintf("%s: the change restarts %s and keeps no old address; test the new one with sluice pool check %s",
			d.Key(), display.Count(miners, "miner"), d.Pool.Endpoints[0]))
	}
}
