package doctor

import (
	"strings"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/config"
)

// checkLimits tells the admin of a cluster with tenants that their limits are off, and what switching
// them on would do. A cluster with one team hears of it only if a job would be affected.
func (c Checkup) checkLimits(docs *sluicev1.ListPoliciesResponse) {
	preview := docs.GetLimitsPreview()
	tenants := 0
	for _, p := range docs.GetPolicies() {
		if p.GetKind() == string(config.KindTenant) && p.GetName() != "default" {
			tenants++
		}
	}
	if preview == nil || (tenants < 2 && preview.GetJobs() == 0) {
		return
	}
	const next = "set tenantLimits: enforced in the Cluster document; " + tenantsDocPath
	const off = "the tenants' limits are off, so one tenant can harm another"
	named, more := preview.GetEffects(), int(preview.GetJobs())-len(preview.GetEffects())
	switch {
	case len(named) == 0:
		c.Advise("limits", next, "%s; enforcing them would affect no present job", off)
	case more == 0:
		c.Advise("limits", next, "%s; if they were enforced: %s", off, strings.Join(named, "; "))
	default:
		c.Advise("limits", next, "%s; if they were enforced: %s; and %d more", off, strings.Join(named, "; "), more)
	}
}
