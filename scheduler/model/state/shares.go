package state

import (
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// Limits returns the policy from which the tenants' limits are read. It costs less than Acted.
func (s *State) Limits() *config.Set { return s.limiting(s.Policy) }

// finishedShare returns a function that names in whose share an ended job counts. Without the default
// limits, all jobs have one share.
func (s *State) finishedShare() func(workload.JobID) workload.TenantName {
	if !s.Limits().DefaultLimitsApply() {
		return func(workload.JobID) workload.TenantName { return "" }
	}
	return func(id workload.JobID) workload.TenantName { return s.Jobs.At(id).Spec.Tenant }
}
