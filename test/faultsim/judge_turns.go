package faultsim

import (
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// checkTurns holds ruleTurns for the starts of a plan.
func (w *world) checkTurns(p *state.Plan) {
	served := map[workload.TenantName]bool{}
	for _, start := range p.Starts {
		j := w.state.Jobs.Ref(start.Job)
		if start.Passed == 0 || j == nil {
			continue
		}
		passed := slices.ContainsFunc(w.state.JobIDs(), func(id workload.JobID) bool {
			return id > j.ID && len(w.state.Jobs.Ref(id).Attempts) > 0
		})
		if age := w.wall().Sub(j.Submitted); !passed || age < 24*time.Hour || served[j.Spec.Tenant] {
			w.fail(ruleTurns, "job %d gets a turn after %s; passed: %t; beside another of its tenant: %t", j.ID, age, passed, served[j.Spec.Tenant])
		}
		served[j.Spec.Tenant] = true
	}
}
