package planner

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
)

func TestOnlyAPlainCeilingOnATenantNeverYields(t *testing.T) {
	for keys, want := range map[string]int64{"max: 25%": 1, "max: 25%, scope: {site: north}": 4, "max: 1 GPU": 4} {
		w := newWorld(t, targetHaving("use: tenant/default, measure: devices, "+keys),
			"{kind: Target, name: u, tier: 1, use: training, measure: devices, min: 100%}")
		w.node("n1", "north", "g1", 4)
		w.submitSingles(4, "1")
		expect.Equal(t, keys, w.firstTarget().Amount, want)
	}
}

func TestATenantsCeilingCountsItsFrozenJobs(t *testing.T) {
	w := worldOfG1(t, 1)
	w.submit("frozen", 1, "1")
	w.run()
	w.node("n2", "north", "g1", 4)
	w.set(targetHaving("use: tenant/default, measure: devices, max: 50%"), overrideNamed("f", "scope: {node: n1}, freeze: true"))
	w.submitSingles(4, "1")
	s := w.firstTarget()
	expect.Equal(t, "GPUs", s.Amount, 2)
	expect.Equal(t, "code", decide.TargetCode(s.Code), decide.TargetMet)
}

func TestATargetForNoDeviceMovesNone(t *testing.T) {
	for _, keys := range []string{"max: 0%, scope: {model: a1}", "max: 0%, scope: {tenant: default}", "max: 0 ASICs"} {
		w := twoMiningNodes(t, targetHaving("use: mining, measure: devices, "+keys))
		expect.Equal(t, keys, w.uses(), map[string]int{"KAS": 4})
	}
}

func TestOnlyATargetForJobsCountsGPUsWhoseMiningFails(t *testing.T) {
	for use, want := range map[string]int64{"mining": 3, "training": 4} {
		w := twoMiningNodes(t, targetHaving("measure: devices, min: 10%, use: "+use))
		v := w.viewWithDevice("n1/0", func(d *state.Device) { d.Failures, d.Failed = 9, &state.Failure{} })
		expect.Equal(t, use, Compose(v, w.docs, w.at, w.at).rows[0].goal.total, want)
	}
}
