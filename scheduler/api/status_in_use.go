package api

import (
	"slices"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
)

// featuresInUse says which optional features a cluster uses. What has left a record stays in use, so that its pages can
// still be found.
func featuresInUse(v *state.View, sites []*sluicev1.SiteStatus) *sluicev1.InUse {
	has := func(kind config.Kind) bool {
		for range v.Policy.OfKind(kind) {
			return true
		}
		return false
	}
	tenants := has(config.KindTenant) || len(v.Removed) > 0
	return &sluicev1.InUse{
		Tenants:        tenants,
		Statements:     tenants || len(v.Statements) > 0,
		Targets:        has(config.KindTarget) || len(pastTargets(v)) > 0,
		DemandCharges:  slices.ContainsFunc(sites, func(s *sluicev1.SiteStatus) bool { return len(s.DemandCharges) > 0 || s.PeakChargesMicroPerHour != 0 }),
		Jobs:           v.NextJob > 1,
		Services:       len(v.Services) > 0,
		DemandResponse: has(config.KindSignal) || has(config.KindCalendar),
	}
}
