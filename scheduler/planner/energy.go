package planner

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/decide"
	"github.com/sluice-project/sluice/workload"
)

// energy is what makes a site's power dearer or scarcer than its tariff and its cap say.
type energy struct {
	*base
	sites  *sites
	asides *asides
	stock  *stock

	quotas  map[workload.SiteName]Quota  // quota.go
	reliefs map[workload.SiteName]relief // relief.go: offers taken up
	peaks   map[workload.SiteName]Peak   // peak.go
}

// energyBuilder puts quotas, offers and highest draws into the prices and caps of zones.
type energyBuilder struct {
	zones   *zones
	problem *decide.Problem // read only: what could mine and run

	*energy
	priced []decide.Zone
}

// newEnergy returns the zones of a problem anew, with those prices and caps.
func newEnergy(in *base, sites *sites, zs *zones, as *asides, s *stock, p *decide.Problem) (*energy, []decide.Zone) {
	eb := energyBuilder{zones: zs, problem: p, energy: &energy{base: in, sites: sites, asides: as, stock: s}, priced: slices.Clone(p.Zones)}
	eb.addQuotas()
	eb.addReliefs()
	eb.addPeaks()
	return eb.energy, eb.priced
}

// raise makes each kWh of a site dearer.
func (eb *energyBuilder) raise(site workload.SiteName, micro int64) {
	for z := range eb.priced {
		if eb.zones.list[z].key.site == site {
			eb.priced[z].EnergyMicroPerKWh = min(eb.priced[z].EnergyMicroPerKWh+micro, maxEnergyMicro)
		}
	}
}
