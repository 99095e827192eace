package state

import (
	"github.com/sluice-project/sluice/workload"
)

// finishedShare returns a function that names in whose share an ended job counts. Without the default
// limits, all jobs have one share.
func (s *State) finishedShare() func(workload.JobID) workload.TenantName {
	if !s.Rules().DefaultLimitsApply() {
		return func(workload.JobID) workload.TenantName { return "" }
	}
	return func(id workload.JobID) workload.TenantName { return s.Jobs.At(id).Spec.Tenant }
}
