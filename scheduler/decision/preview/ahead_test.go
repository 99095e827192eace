package preview

import (
	"slices"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func targetIn(t *testing.T, keys string, more ...string) (*config.Set, config.Document) {
	policy := withDocuments(t, config.NewSet(), append(more, hallPolicy, "{kind: Target, name: t, measure: devices, "+keys+"}")...)
	d, _ := policy.Get(config.Key{Kind: config.KindTarget, Name: "t"})
	return policy, d
}

func TestATargetHasOnlyTheComingDatesOnWhichItHolds(t *testing.T) {
	const glide = "use: mining, glide: [{date: 2026-01-15, min: 1%}, {date: 2026-02-01, min: 2%}, {date: 2026-03-01, min: 3%}]"
	for keys, want := range map[string]string{
		"":                    "2026-02-01 2026-03-01 ",
		", until: 2026-02-01": "2026-02-01 ",
		", from: 2026-02-02":  "2026-02-02 2026-03-01 ",
	} {
		policy, d := targetIn(t, glide+keys)
		got := ""
		for _, date := range targetDates(policy, d.Target, noon) {
			got += string(date.Date) + " "
		}
		expect.Equal(t, keys, got, want)
	}
}

func TestAnInactiveTargetNamesItsTotalAndAFreeze(t *testing.T) {
	const freeze = "{kind: Override, name: cold, freeze: true, reason: test}"
	for _, tc := range []struct {
		keys, more string
		total      config.Total
		why        string
	}{
		{"use: training", hallPolicy, config.TotalJobGPUs, ""},
		{"use: mining, total: asics", freeze, config.TotalASICs, "the cluster is frozen"},
		{"use: mining", hallPolicy, "", ""},
	} {
		policy, d := targetIn(t, "min: 5%, "+tc.keys, tc.more)
		got := InactiveTarget(policy, d, noon)
		expect.Equal(t, tc.keys, []any{got.Of.Kind, got.Why}, []any{tc.total, tc.why})
	}
}

func TestAStepKnowsTheShareBeforeIt(t *testing.T) {
	for keys, want := range map[string][]any{
		"min: 20%, schedule: [{from: 2026-02-01, min: 50%}]":   {true, workload.PPM(200_000)},
		"min: 1 GPU, schedule: [{from: 2026-02-01, min: 50%}]": {true, workload.PPM(-1)},
		"min: 50%, from: 2026-02-01":                           {false, workload.PPM(-1)},
	} {
		policy, d := targetIn(t, "use: mining, "+keys)
		date := Ahead{}.Price(newCluster(t, "a").View(), policy, d.Name, noon, noon)[0]
		expect.Equal(t, keys, []any{date.Step, date.MinBefore}, want)
		expect.Equal(t, keys+": the day is among a change's dates", slices.Contains(namedDates(policy, d, noon), date.At), true)
	}
}
