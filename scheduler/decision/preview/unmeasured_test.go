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

func TestAnotherTuningHasNoKnownCostUntilItIsMeasured(t *testing.T) {
	v := measuredGPU(t, minerFor("kheavyhash"))
	changed := withDocuments(t, v.Policy, "{kind: DeviceProfile, model: new, idle: 20W, measure: true, tuning: [{powerCap: 150W}]}")
	p := PlanChange(v, changed, nil, noon, noon)
	p.CompareOrders(v, changed, nil, nil)
	expect.Equal(t, "unmeasured", p.Unmeasured, true)
}

func TestADateHasAKnownCostOnlyAfterTheFirstBenchmarks(t *testing.T) {
	for _, measured := range []bool{false, true} {
		v := measuredGPU(t, minerFor("kheavyhash"))
		if !measured {
			v.Readings = nil
		}
		d := v.Devices.At("n/0")
		d.Intended = state.IntentTrial
		v.Devices.Put(d.ID, d)
		policy := withDocuments(t, v.Policy, "{kind: Target, name: t, use: mining, measure: devices, max: 0%, from: 2026-01-16}")
		expect.Equal(t, "the cost is known", Ahead{}.Price(v, policy, "t", noon, noon)[0].Target.Cost.Known, measured)
	}
}

func TestOnlyAGPUOnTrialWithoutAnyKnownHashrateIsInItsFirstBenchmark(t *testing.T) {
	for name, c := range map[string]struct {
		intent   state.Intent
		measured bool
		want     []workload.DeviceID
	}{
		"on trial":             {state.IntentTrial, false, []workload.DeviceID{"n/0"}},
		"not on trial":         {"", false, nil},
		"measured once before": {state.IntentTrial, true, nil},
	} {
		v := measuredGPU(t, minerFor("kheavyhash, kawpow"))
		if !c.measured {
			v.Readings = nil
		}
		d := v.Devices.At("n/0")
		d.Intended = c.intent
		v.Devices.Put(d.ID, d)
		expect.Equal(t, name, firstTrials(v), c.want)
	}
}
