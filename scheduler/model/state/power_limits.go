package state

import (
	"maps"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// notePowerLimit records the limit by which a GPU model without a profile takes jobs.
func (s *State) notePowerLimit(d *workload.Device) {
	if d.PowerLimit <= s.PowerLimits[d.Model] {
		return
	}
	if _, part := workload.PartOf(d.Model); part { // The limit is the whole card's.
		return
	}
	limits := map[workload.ModelName]int64{}
	maps.Copy(limits, s.PowerLimits) // Views share the old map.
	limits[d.Model] = d.PowerLimit
	s.PowerLimits = limits
}

// JobProfile returns the written or estimated profile by which a model runs jobs, or nil.
func (s *State) JobProfile(model workload.ModelName) *config.DeviceProfile {
	return config.Effective{Rules: config.Rules{Set: s.Policy}, PowerLimits: s.PowerLimits}.JobProfile(model)
}
