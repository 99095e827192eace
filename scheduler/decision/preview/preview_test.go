package preview

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/config/configtest"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

var noon = workload.InstantOf(time.Date(2026, 1, 15, 12, 0, 0, 0, time.UTC))

const hallPolicy = `{kind: Cluster, name: default, currency: USD}
---
{kind: Site, name: north, zone: UTC, power: {cooling: {pue: 1.0}}, tariff: flat}
---
` + configtest.Market

func minerFor(algorithms string) string {
	return "{kind: Miner, name: rex, algorithms: [" + algorithms + "], devices: [cuda], args: [mine]}"
}

func withDocuments(t *testing.T, set *config.Set, texts ...string) *config.Set {
	t.Helper()
	for _, text := range texts {
		docs, err := config.Parse("p.yaml", []byte(text))
		expect.NoError(t, err)
		for i := range docs {
			set = set.With(config.Edit{Put: &docs[i]})
		}
	}
	return set
}

// measuredGPU returns a cluster with one GPU that has a reading of kheavyhash, on which it nets 0.015 USD/h.
func measuredGPU(t *testing.T, miner string) *state.View {
	t.Helper()
	s := state.New()
	do := func(c state.Command) {
		t.Helper()
		c.Version = state.SchemaVersion
		c.Request = state.NewRequestID(noon, fmt.Sprint(s.Index))
		c.At, c.Wall = noon, noon
		expect.Equal(t, "the refusal", s.Apply(s.Index+1, c).Error, "")
	}
	do(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	do(state.Command{Policy: &state.PolicyChanged{Revision: 1, Documents: withDocuments(t, config.NewSet(), hallPolicy, miner)}})
	gpu := workload.Device{ID: "n/0", UUID: "u", Kind: workload.GPU, Model: "new", Memory: 24 << 30, Driver: "nvml", Health: workload.Healthy}
	do(state.Command{Node: &state.NodeRegistered{Node: "n", Site: "north", Boot: "b", Instance: "i", Devices: []workload.Device{gpu}}})
	setting, release := s.Rate(s.Policy, s.Devices.Ref(gpu.ID)).SettingOf(market.Option{Miner: "rex", Mode: config.Mode{Algorithm: "kheavyhash"}})
	reading := market.Reading{Setting: setting, Release: release, Hashrate: 1e12, Watts: 200}
	do(state.Command{Readings: &state.ReadingsChanged{Lists: []state.ReadingList{{Model: gpu.Model, Readings: market.Readings{reading}}}}})
	return s.View()
}

func TestAChangeIsPricedAsItWillBeAfterTheBenchmarks(t *testing.T) {
	measured, untried := minerFor("kheavyhash"), minerFor("kheavyhash, kawpow")
	const ban = "{kind: Calendar, name: law, forbids: [mine]}"
	for name, c := range map[string]struct {
		miner, change string
		want          workload.Rate
	}{
		"a ban":                          {measured, ban, 15_000},
		"a ban while a benchmark is due": {untried, ban, 15_000},
		"a change that begins one":       {measured, untried, 0},
		"a change that spares one":       {untried, measured, 0},
	} {
		v := measuredGPU(t, c.miner)
		p := PlanChange(v, withDocuments(t, v.Policy, c.change), nil, noon, noon)
		expect.Equal(t, name+": the cost is known", p.Cost.Known, true)
		expect.Equal(t, name, p.Cost.Rate, c.want)
	}
}

func TestOnlyTheTargetsThatAChangeAddsOrEditsGetAPrice(t *testing.T) {
	target := func(name, limit string) string {
		return "{kind: Target, name: " + name + ", use: mining, measure: devices, max: " + limit + "}"
	}
	none := withDocuments(t, config.NewSet(), hallPolicy)
	before := withDocuments(t, none, target("old", "50%"))
	for name, c := range map[string]struct {
		after *config.Set
		names []string
		alone bool
	}{
		"a new target":        {withDocuments(t, before, target("new", "50%")), []string{"new"}, true},
		"an edited one":       {withDocuments(t, before, target("old", "60%")), []string{"old"}, false},
		"a new one, and more": {withDocuments(t, before, target("new", "50%"), minerFor("kawpow")), []string{"new"}, false},
		"a removed one":       {none, nil, false},
	} {
		names, alone := editedTargets(before, c.after)
		expect.Equal(t, name, names, c.names)
		expect.Equal(t, name+": it costs what the whole change costs", alone, c.alone)
	}
}
