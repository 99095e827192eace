package files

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
func (fm *Manager) removeTenants(plan *workload.NodePlan) {
	fresh := runner.Removed{}
	for tenant, below := range plan.Removed {
		if fm.removed[tenant] == below {
			continue
		}
		first, err := fm.Runner.Detach(tenant, below)
		if err != nil { // The next plan tries again.
			fm.Log.Error("the files of a removed tenant stay", "tenant", tenant, "error", err)
			continue
		}
		if first {
			fm.dropUnusedCode(plan)
		}
		fresh[tenant] = below
	}
	if len(fresh) == 0 {
		return
	}
	maps.Copy(fm.removed, fresh)
	fm.Go(func() {
		if err := fm.Runner.Purge(fm.Context(), fresh); err != nil && fm.Context().Err() == nil {
			fm.Log.Error("some files of a removed tenant stay until the agent starts again", "error", err)
		}
	})
}

// dropUnusedCode empties the cache of snapshots, which does not record their tenants. It keeps those
// that the plan needs, and unfinished downloads.
func (fm *Manager) dropUnusedCode(plan *workload.NodePlan) {
	folder := fm.codeFolder()
	for _, info := range folder.List() {
		digest := "sha256:" + info.Name()
		needed := slices.ContainsFunc(plan.Assignments, func(x workload.Assignment) bool { return x.Train != nil && x.Train.Spec.Run.Code == digest })
		if !needed && !strings.HasPrefix(info.Name(), ".") {
			os.Remove(folder.Path(digest))
		}
	}
}
