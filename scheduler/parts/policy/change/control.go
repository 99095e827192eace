package change

import (
	"fmt"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
)

// noteUnknownMACs warns of a level of control that reaches no machine. After a typo, the machine that was meant keeps
// the level of its place.
func (c *Change) noteUnknownMACs(v *state.View, d config.Document) {
	if d.Site == nil || len(d.Site.ControlOf) == 0 {
		return
	}
	known := map[string]bool{}
	for _, device := range v.Devices.All() {
		if string(device.Site) == d.Name {
			known[device.Seat.MAC] = true
		}
	}
	for i, rule := range d.Site.ControlOf {
		if at := slices.IndexFunc(rule.MACs, func(mac string) bool { return !known[mac] }); at >= 0 {
			c.Notes = append(c.Notes, fmt.Sprintf("%s: controlOf[%d] names %s, but no machine of the site has that MAC; sluice agent probe lists them",
				d.Key(), i, rule.MACs[at]))
		}
	}
}
