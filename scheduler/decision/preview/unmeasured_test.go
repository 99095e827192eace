package preview

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestStoppingAGPUInItsFirstBenchmarkHasNoKnownCost(t *testing.T) {
	for _, measured := range []bool{false, true} {
		v := measuredGPU(t, minerFor("kheavyhash"))
		if !measured {
			v.Readings = nil
		}
		d := v.Devices.At("n/0")
		d.Assigned = workload.Use{Kind: workload.Mining, Option: "KAS"}
		d.Intended = state.IntentTrial
		v.Devices.Put(d.ID, d)
		for change, want := range map[string]bool{
			"{kind: Calendar, name: law, forbids: [mine]}":                    !measured,
			"{kind: Target, name: t, use: mining, measure: devices, min: 5%}": !measured,
			"{kind: Tenant, name: a}":                                         false,
		} {
			changed := withDocuments(t, v.Policy, change)
			p := PlanChange(v, changed, nil, noon, noon)
			p.CompareOrders(v, changed, nil, nil)
			expect.Equal(t, fmt.Sprint(change, ", measured: ", measured), p.Unmeasured, want)
		}
	}
}
