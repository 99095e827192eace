package targetspec

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// fleet has one device of each sort.
var fleet = map[string]Device{
	"gpu":     {GPU: true, TakesJobs: true, Coins: []workload.CoinName{"KAS"}},
	"trainer": {GPU: true, TakesJobs: true},
	"old":     {GPU: true, Coins: []workload.CoinName{"RVN"}},
	"asic":    {Coins: []workload.CoinName{"BTC"}},
	"hosted":  {Hosted: true, Coins: []workload.CoinName{"BTC"}},
}

// devicesThat names the devices of the fleet that pass a test.
func devicesThat(test func(Device) bool) string {
	names := slices.Sorted(maps.Keys(fleet))
	return strings.Join(slices.DeleteFunc(names, func(name string) bool { return !test(fleet[name]) }), " ")
}

func target(t *testing.T, keys string) *config.Target {
	t.Helper()
	docs, err := config.Parse("t.yaml", []byte("{kind: Target, name: t, "+keys+"}"))
	expect.NoError(t, err)
	return docs[0].Target
}

func TestDevicesAreEqualOnlyInEveryRespect(t *testing.T) {
	sorts := []Device{{}, {GPU: true}, {Hosted: true}, {TakesJobs: true}, {Coins: []workload.CoinName{"BTC"}}}
	for i, d := range sorts {
		expect.Equal(t, fmt.Sprint(d), []bool{d.Equal(d), d.Equal(Device{})}, []bool{true, i == 0})
	}
}

func TestWhichDevicesCanServeAUse(t *testing.T) {
	for use, want := range map[string]string{Mining: "asic gpu hosted old", "coin/BTC": "asic", Training: "gpu trainer", "tenant/red": "gpu trainer"} {
		expect.Equal(t, use, devicesThat(func(d Device) bool { return d.CanServe(use) }), want)
	}
}

func TestWhatEachTotalCountsAndIsCalled(t *testing.T) {
	const (
		all    = "asic gpu hosted old trainer"
		anyUse = "parked mining training"
		work   = "mining training"
	)
	const own = "asic gpu old trainer"
	for keys, want := range map[string][4]string{ // devices, uses, name and description
		"training, measure: devices":                           {"gpu trainer", anyUse, "GPUs", "the GPUs that can run jobs"},
		"training, measure: devices, of: active":               {"gpu trainer", work, "working GPUs", "the working GPUs that can run jobs"},
		"mining, measure: devices, total: gpus":                {"gpu old trainer", anyUse, "GPUs", "all GPUs"},
		"mining, measure: devices, total: asics":               {"asic hosted", anyUse, "ASICs", "all ASICs"},
		"mining, measure: devices, total: miners":              {"asic gpu hosted old", anyUse, "devices that can mine", "the devices that can mine"},
		"coin/BTC, measure: devices, total: miners":            {"asic", anyUse, "devices that can mine BTC", "your own devices that can mine BTC"},
		"coin/BTC, measure: devices, total: asics, of: active": {"asic hosted", "mining", "mining ASICs", "all mining ASICs"},
		"training, measure: power":                             {all, work, "of all work", "the power of all work"},
		"training, measure: power, total: cap":                 {all, anyUse, "available", "the power cap"},
		"coin/BTC, measure: power":                             {all, "mining", "of mining", "the power of mining"},
		"coin/BTC, measure: power, total: work":                {own, "mining", "of mining", "the power of your own mining"},
		"training, measure: revenue":                           {all, work, "of all work", "all revenue, including transfer prices"},
		"coin/BTC, measure: revenue":                           {all, "mining", "of mining", "the revenue of mining"},
	} {
		total := TotalOf(target(t, "min: 5%, use: "+keys), nil)
		uses := slices.DeleteFunc([]string{Parked, Mining, Training}, func(use string) bool { return !total.CountsUse(use) })
		expect.Equal(t, keys, [4]string{devicesThat(total.Counts), strings.Join(uses, " "), total.Name(), total.InWords()}, want)
	}
	expect.Equal(t, "no total", Total{}.InWords(), "")
	expect.Equal(t, "an amount moves", TotalOf(target(t, "use: mining, measure: devices, min: 2 GPU, of: active"), nil).Moving, false)
}

func TestAShareWithoutATotalKeepsItsReleasedMeaning(t *testing.T) {
	for _, tc := range []struct {
		use, device string
		want        config.Total
	}{
		{"coin/BTC", "asic", config.TotalMiners}, {"coin/KAS", "asic", config.TotalASICs}, {"coin/BTC", "gpu", config.TotalJobGPUs},
		{"mining", "asic", config.TotalASICs}, {"mining", "gpu", config.TotalJobGPUs}, {"training", "asic", config.TotalJobGPUs},
	} {
		got := TotalOf(target(t, "measure: devices, min: 5%, use: "+tc.use), []Device{fleet[tc.device]})
		expect.Equal(t, tc.use+" among one "+tc.device, got.Kind, tc.want)
	}
}

func TestTheFullDrawStandsInForAMissingCap(t *testing.T) {
	policy := config.NewSet(config.Document{Kind: config.KindSite, Name: "north", Site: &config.Site{Power: config.SitePower{Cap: 1000}}})
	expect.Equal(t, "watts", Capacity(policy, nil, map[workload.SiteName]int64{"north": 5, "south": 30}), 1030)
}
