package planner

import (
	"fmt"
	"slices"
	"testing"

	"github.com/sluice-project/sluice/scheduler/decision/conflict"
	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
)

func TestMissedTargetsNameOnlyTheTargetsThatContradictThem(t *testing.T) {
	floor := func(name, use string, gpus int) string {
		return fmt.Sprintf("{kind: Target, name: %s, use: %s, measure: devices, min: %d GPUs}", name, use, gpus)
	}
	w := worldOfG1(t, 3, tenant("lab", 0, 1), floor("a", "coin/KAS", 3), floor("b", "coin/RVN", 3))
	w.node("n2", "north", "g1", 2)
	short := []string{LimitDwell}
	check := func(what string, list, want []Target) {
		t.Helper()
		(&Round{Board: w.composed()}).markConflicts(list)
		expect.Equal(t, what, list, want)
	}
	check("six of five GPUs", []Target{{Name: "a"}, {Name: "b", Limits: short}, {Name: "c", Limits: short}},
		[]Target{{Name: "a"}, {Name: "b", Code: string(decide.TargetConflict), Limits: []string{"Target/a"}}, {Name: "c", Limits: short}})
	for _, use := range []string{"coin/RVN", "tenant/lab"} {
		w.set(floor("b", use, 2))
		list := []Target{{Name: "a"}, {Name: "b", Limits: short}}
		check("two GPUs for "+use, slices.Clone(list), list)
	}
}

func TestWhichRulesContradictATarget(t *testing.T) {
	other := func(keys string) string { return "{kind: Target, name: o, " + keys + "}" }
	const riskyKAS = "{kind: Coin, name: KAS, algorithm: kheavyhash, hashprice: {feed: kas}, risk: {maxShare: 60%}}"
	crowd := tenant("lab", 0, 1)
	for i := range 16 { // The search checks all tenants up to this number.
		crowd += fmt.Sprintf("---\n{kind: Tenant, name: t%d}\n", i)
	}
	for name, c := range map[string]struct {
		keys, rule string
		want       int
	}{
		"a coin's ceiling":              {"use: coin/KAS, measure: revenue, min: 70%", riskyKAS, 1},
		"within a coin's ceiling":       {"use: coin/KAS, measure: revenue, min: 50%", riskyKAS, 0},
		"more power than the GPUs draw": {"use: training, measure: power, min: 700W", other("use: training, measure: devices, max: 2 GPUs"), 1},
		"a tenant without a limit":      {"use: tenant/default, measure: devices, min: 2 GPUs", southSite, 0},
		"one of many tenants":           {"use: tenant/lab, measure: devices, min: 2 GPUs", crowd, 1},
		"impossible by itself":          {"use: training, measure: devices, min: 9 GPUs", southSite, 0},
		"shares of power":               {"use: training, measure: power, min: 60%", other("use: mining, measure: power, min: 60%"), 1},
		"ceilings on power":             {"use: training, measure: power, max: 40%", other("use: mining, measure: power, max: 40%"), 1},
		"ceilings on active GPUs": {"use: training, measure: devices, of: active, max: 40%",
			other("use: mining, measure: devices, of: active, max: 40%"), 1},
		"all may rest":  {"use: training, measure: devices, max: 0%", other("use: mining, measure: devices, max: 0%"), 0},
		"none may draw": {"use: training, measure: power, max: 0W", other("use: mining, measure: power, total: cap, max: 0%"), 0},
		"a model yet to join": {"use: training, measure: devices, min: 60%, scope: {model: g2}",
			other("use: mining, measure: devices, min: 60%, scope: {model: g2}"), 1},
		"ASICs draw power too": {"use: mining, measure: devices, min: 1 ASICs", cappedAt("2kW"), 1},
	} {
		w := worldOfG1(t, 4, c.rule, targetHaving(c.keys))
		w.node("n2", "north", "a1", 1)
		expect.Equal(t, name, len(conflict.Find(w.s.View(), w.docs, []config.Key{{Kind: config.KindTarget, Name: "t"}}, w.at)), c.want)
	}
}

func TestASuggestedShareIsRoundedToTheSideThatHolds(t *testing.T) {
	w := worldOfG1(t, 3, tenant("lab", 1, 0), targetHaving("use: training, measure: devices, max: 10%"))
	got := conflict.Find(w.s.View(), w.docs, []config.Key{{Kind: config.KindTarget, Name: "t"}}, w.at)
	expect.Equal(t, "advice", got[0].Next, "max 33.34 % in Target/t would do")
}
