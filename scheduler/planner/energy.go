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
	zones  *zones
	asides *asides
	stock  *stock

	quotas  map[workload.SiteName]Quota  // quota.go
	reliefs map[workload.SiteName]relief // relief.go: offers taken up
	peaks   map[workload.SiteName]Peak   // peak.go
}

// energyBuilder puts quotas, offers and highest draws into the prices and caps of zones.
type energyBuilder struct {
	headroom *headroom
	values   *values
	offering *offering
	problem  *decide.Problem // read only: what could mine and run

	*energy
	priced []decide.Zone
}

// build returns the zones of the problem anew, with those prices and caps.
func (eb *energyBuilder) build() (*energy, []decide.Zone) {
	eb.priced = slices.Clone(eb.problem.Zones)
	if eb.terms.rule.Heedless {
		for z := range eb.priced {
			eb.priced[z].EnergyMicroPerKWh = 0
		}
	}
	eb.addQuotas()
	eb.addReliefs()
	eb.addPeaks()
	return eb.energy, eb.priced
}

// aside is what the devices of a site draw whatever is decided.
func (e *energy) aside(site workload.SiteName) (watts int64) {
	for z, w := range e.stock.undecided {
		if e.zones.list[z].key.site == site {
			watts += w
		}
	}
	return watts
}

// lower bounds the draw of a site's zone, for money's sake: so not below what its floors need.
func (eb *energyBuilder) lower(zone int, watts int64) {
	if site := eb.zones.list[zone].key.site; len(eb.sites.byName[site].floors) > 0 && !eb.terms.rule.Myopic {
		watts = max(watts, eb.stock.idleWatts(site)+eb.promisedWatts(site))
	}
	if limit := &eb.priced[zone].CapW; *limit < 0 || *limit > watts {
		*limit = max(watts, 0)
	}
}

// raise makes each kWh of a site dearer.
func (eb *energyBuilder) raise(site workload.SiteName, micro int64) {
	for z := range eb.priced {
		if eb.zones.list[z].key.site == site {
			eb.priced[z].EnergyMicroPerKWh = min(eb.priced[z].EnergyMicroPerKWh+micro, maxEnergyMicro)
		}
	}
}
