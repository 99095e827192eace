package state

import (
	"maps"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// PastUse is the device time of a tenant's ended attempts. It halves every week, as Slurm's does by default.
type PastUse struct {
	Millis int64 `json:"millis"` // These are device-milliseconds, as they count on Day.
	Day    int64 `json:"day"`    // It counts the days of the market clock since 1970.
}

const (
	useDayMillis = 24 * workload.HourMillis
	// dailyDecay is the seventh root of a half.
	dailyDecay = workload.PPM(905_724)
)

// At returns the device-milliseconds that count at an instant.
func (u PastUse) At(now workload.Instant) int64 {
	days := max(int64(now/useDayMillis)-u.Day, 0)
	millis := u.Millis >> (days / 7)
	for range days % 7 {
		millis = dailyDecay.Of(millis, workload.Down)
	}
	return millis
}

// deviceMillis returns the device time of an attempt up to an instant of the market clock.
func (a Attempt) deviceMillis(now workload.Instant) int64 {
	if a.Started == 0 {
		return 0
	}
	return int64(len(a.Devices)) * int64(max(now-a.Started, 0))
}

// UseByWeight returns each tenant's past use for each unit of its fairShare. It adds the running
// attempts of the given jobs.
func (s *State) UseByWeight(policy *config.Set, active []workload.JobID, now workload.Instant) map[workload.TenantName]int64 {
	used := map[workload.TenantName]int64{}
	for tenant, u := range s.Used { // The loop fills a map, so order does not matter.
		used[tenant] = u.At(now)
	}
	for _, id := range active {
		j := s.Jobs.Ref(id)
		if a, ok := j.Current(); ok && !a.Phase.Final() {
			used[j.Spec.Tenant] = workload.AddClamped(used[j.Spec.Tenant], a.deviceMillis(now))
		}
	}
	for tenant := range used { // Each tenant stands alone, so order does not matter.
		if t := policy.Tenant(tenant); t != nil && t.FairShare > 0 {
			used[tenant] /= int64(t.FairShare)
		}
	}
	return used
}

// addPastUse counts an attempt that ends now for its tenant. Made-up tenants get no entry, or they could
// grow the state without end.
func (s *State) addPastUse(tenant workload.TenantName, a Attempt) {
	known := tenant == "default" || s.Policy.Tenant(tenant) != nil
	if !s.Has(FeatureFairShare) || !known || a.Started == 0 {
		return
	}
	used := map[workload.TenantName]PastUse{}
	maps.Copy(used, s.Used) // Views share the old map.
	used[tenant] = PastUse{Millis: workload.AddClamped(s.Used[tenant].At(s.At), a.deviceMillis(s.At)), Day: int64(s.At / useDayMillis)}
	s.Used = used
}
