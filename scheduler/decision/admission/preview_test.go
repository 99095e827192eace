package admission

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestPastUseCountsByEachTenantsFairShare(t *testing.T) {
	for share, want := range map[int]map[workload.JobID]workload.TenantName{1: {1: "b"}, 2: {}, 4: {2: "a"}} {
		v := newScene(t).view
		v.Policy = config.NewSet(config.Document{Kind: config.KindTenant, Name: "a", Tenant: &config.Tenant{FairShare: share}})
		v.Used = map[workload.TenantName]state.PastUse{"a": {Millis: 2000}, "b": {Millis: 1000}}
		v.Jobs.Put(1, state.Job{ID: 1, Phase: workload.Queued, Spec: workload.Spec{Tenant: "a"}})
		v.Jobs.Put(2, state.Job{ID: 2, Phase: workload.Queued, Spec: workload.Spec{Tenant: "b"}})
		expect.Equal(t, fmt.Sprint("who goes first, if a has the share ", share), NewGate(v, v.Rules()).tenantsAhead(), want)
	}
}
