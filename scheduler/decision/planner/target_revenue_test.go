package planner

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// hostingBesideGPUs has eight GPUs that mine for 0.025 USD/h each, and a hosted machine that pays 0.24 USD/h for its energy.
func hostingBesideGPUs(t *testing.T, documents ...string) *world {
	w := newWorld(t, append(documents, customer("acme", "energy: 0.08 USD/kWh"))...)
	w.node("n1", "north", "g1", 8)
	w.node("acme", "north", "a1", 1)
	w.minersByNode()
	return w
}

func TestAShareOfRevenueCountsHosting(t *testing.T) {
	for keys, want := range map[string]string{
		"use: training, min: 10%":                     "40000 of 380000", // Four jobs at 0.01 USD/h; two would do without the hosting.
		"use: mining, max: 100%":                      "200000 of 440000",
		"use: training, min: 10%, scope: {model: g1}": "20000 of 170000",
	} {
		w := hostingBesideGPUs(t)
		w.set(targetHaving("measure: revenue, " + keys))
		w.submitSingles(8, "0.01")
		got := w.firstTarget()
		expect.Equal(t, keys, fmt.Sprint(got.Amount, " of ", got.Total), want)
	}
}

func TestAJobWithinAGuaranteeAddsNoShare(t *testing.T) {
	w := hostingBesideGPUs(t, "{kind: Tenant, name: lumen, guarantee: 2 GPU, prices: [{gpu: 1 USD/GPU-h, guaranteed: 1 USD/GPU-h}]}")
	w.set(targetHaving("use: training, measure: revenue, min: 1%"))
	expect.Equal(t, "without a job", w.firstTarget().Amount, 2e6)
	w.submit("job", 1, "1", func(s *workload.Spec) { s.Tenant = "lumen" })
	got := w.firstTarget()
	expect.Equal(t, "the amount and the booked guarantee before it starts", []int64{got.Amount, got.BesideWork.Amount}, []int64{2e6, 2e6})
	w.minersByNode()
	got = w.firstTarget()
	expect.Equal(t, "both once it runs", []int64{got.Amount, got.BesideWork.Amount}, []int64{2e6, 1e6})
}

func TestAnUpgradeKeepsTheOldShareUntilItsRaise(t *testing.T) {
	w := hostingBesideGPUs(t)
	w.set(targetHaving("use: mining, measure: revenue, min: 1%"))
	expect.Equal(t, "a warning after the raise", w.firstTarget().ShareAfterRaise, nil)
	w.s.Schema = state.Version15
	got := w.firstTarget()
	expect.Equal(t, "the share now", got.Actual, workload.One)
	expect.Equal(t, "the share after the raise", got.ShareAfterRaise, new(workload.PPM(454_545)))
	expect.Equal(t, "what the log gets", got.BesideWork, state.TargetLevel{})
}

func TestAMachineFeeIsInThePlansMoneyButInNoDevicesValue(t *testing.T) {
	values := map[string]workload.Rate{}
	for _, fee := range []string{"0", "7200"} {
		w := newWorld(t, customer("acme", "energy: 0.08 USD/kWh, machine: "+fee+" USD/month"))
		w.node("acme", "north", "a1", 1)
		w.minersByNode()
		plan, _ := w.round.Plan()
		values["objective at "+fee] = plan.Objective
		values["revenue at "+fee], _ = w.round.Money()
	}
	expect.Equal(t, "the objective", values["objective at 7200"], values["objective at 0"])
	expect.Equal(t, "whether the fee adds about 10 USD/h", (values["revenue at 7200"]-values["revenue at 0"]+5e5)/1e6, 10)
}

func TestAShareOfRevenueGrowsByABetterPayingJob(t *testing.T) {
	for bid, want := range map[string]workload.Phase{"0.04": workload.Queued, "0.02": workload.Active} {
		w := worldOfG1(t, 1, tenant("lab", 1, 0))
		w.node("n2", "north", "a1", 1)
		covered := w.startNow(1, "0.02", of("lab"))
		w.submit("other", 1, bid)
		w.pass(time.Hour)
		w.set(targetHaving("use: training, measure: revenue, of: active, min: 40%"))
		w.run()
		w.wantPhase(want, covered)
	}
}
