package nodeplan

import (
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/legacy"
)

// legacyOnNodes lists the earlier releases' behaviours that nodes keep for a job. No earlier release
// had services or `sluice run`, so their jobs expect none.
func legacyOnNodes(v *state.View, spec workload.Spec) (kept []legacy.Behaviour) {
	if spec.Replica != nil || spec.Run.Code != "" {
		return nil
	}
	for _, b := range legacy.OnNodes {
		if v.Keeps(b) {
			kept = append(kept, b)
		}
	}
	return kept
}

// StartsAtOnce reports whether only legacy.NoDefaultRamp keeps a site from having the default ramp.
func StartsAtOnce(v *state.View, site workload.SiteName) bool {
	if len(v.Policy.Site(site).Ramps(site)) > 0 {
		return false
	}
	for _, r := range rampsOf(v, site, true) { // Any node will do, so order does not matter.
		if r.ramp.Step > 0 {
			return true
		}
	}
	return false
}
