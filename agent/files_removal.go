package agent

import (
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/agent/runner"
	"github.com/sluice-project/sluice/workload"
)

// removeTenants deletes what the node keeps of the tenants that a plan names as removed. It runs before
// the plan starts anything, because a later tenant of the same name has the same account.
func (a *Agent) removeTenants(plan *workload.NodePlan) {
	fresh := runner.Removed{}
	for tenant, below := range plan.Removed {
		if a.removed[tenant] == below {
			continue
		}
		first, err := a.runner.Detach(tenant, below)
		if err != nil { // The next plan tries again.
			a.config.Log.Error("the files of a removed tenant stay", "tenant", tenant, "error", err)
			continue
		}
		if first {
			a.dropUnusedCode(plan)
		}
		fresh[tenant] = below
	}
	if len(fresh) == 0 {
		return
	}
	if a.removed == nil {
		a.removed = runner.Removed{}
	}
	maps.Copy(a.removed, fresh)
	a.wg.Go(func() {
		if err := a.runner.Purge(a.ctx, fresh); err != nil && a.ctx.Err() == nil {
			a.config.Log.Error("some files of a removed tenant stay until the agent starts again", "error", err)
		}
	})
}

// dropUnusedCode empties the cache of snapshots, which does not record their tenants. It keeps those
// that the plan needs, and unfinished downloads.
func (a *Agent) dropUnusedCode(plan *workload.NodePlan) {
	folder := a.codeFolder()
	for _, info := range folder.List() {
		digest := "sha256:" + info.Name()
		needed := slices.ContainsFunc(plan.Assignments, func(x workload.Assignment) bool { return x.Train != nil && x.Train.Spec.Run.Code == digest })
		if !needed && !strings.HasPrefix(info.Name(), ".") {
			os.Remove(folder.Path(digest))
		}
	}
}
