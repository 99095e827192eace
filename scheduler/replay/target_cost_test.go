package replay

import (
	"math"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

func TestATargetCostsWhatTwoRunsDifferBy(t *testing.T) {
	const (
		tariff = "kind: Tariff\nname: flat\ncurrency: USD\nfeed: power\n"
		target = "kind: Target\nname: t\nmeasure: devices\nof: owned\n"
		second = "\n---\nkind: Target\nname: u\nmeasure: devices\nof: owned\n"
		floor  = "use: mining\nmin: 100%"
	)
	for name, c := range map[string]struct {
		model          workload.ModelName
		policy, target string
	}{
		"demand charge":  {"a1", tariff + "charges: [{price: 60 USD/kW}]", floor},
		"on-peak window": {"a1", tariff + `charges: [{price: 18 USD/kW, days: mon-fri, hours: "16:00-21:00"}]`, floor},
		"daily peak":     {"a1", tariff + "charges: [{price: 2 USD/kW, per: day}]", floor},
		"later start":    {"a1", tariff + "charges: [{price: 60 USD/kW}]", floor + "\nfrom: 2026-02-03"},
		"ceiling":        {"a1", tariff + "charges: [{price: 10 USD/kW}]", "use: mining\nmax: 50%"},
		"mean of a day":  {"a1", tariff + "charges: [{price: 60 USD/kW}]", "use: mining\nmin: 40%\nper: day"},
		"grid pay":       {"a1", `{kind: Calendar, name: c, site: north, offer: {pay: 0.2 USD/kWh, baseline: 30kW}, window: {hours: "16:00-21:00"}}`, floor},
		"twins":          {"a1", tariff + "charges: [{price: 60 USD/kW}]", floor + second + floor},
		"later twin":     {"a1", tariff + "charges: [{price: 60 USD/kW}]", floor + second + floor + "\nfrom: 2026-02-03"},
		"overlap":        {"a1", tariff, "use: mining\nmax: 50%" + second + "use: mining\nmax: 20%"},
		"cheap jobs":     {"g1", tariff + "charges: [{price: 10 USD/kW}]", "use: training\nmin: 30%"},
	} {
		if testing.Short() && name != "demand charge" {
			continue
		}
		t.Run(name, func(t *testing.T) {
			with := hall(t, c.model, 4, c.policy, target+c.target)
			with.Alone = false
			for i := 0; c.model == "g1" && i < 30; i++ {
				with.Jobs = append(with.Jobs, oneGPU(begin, 12*time.Hour, 1000))
			}
			without := with
			without.Policy = with.Policy.Without(config.KindTarget)
			want := played(t, without, Sluice).Net() - played(t, with, Sluice).Net()
			var got workload.Money
			for _, record := range recorded(t, with, nil, func(*state.State, workload.Instant) {}).Targets {
				for _, d := range record.Until(with.Until).Between("", "9999") {
					got += d.Cost
				}
			}
			t.Logf("reported %d, two runs %d", got, want)
			if want <= 0 || math.Abs(float64(got)/float64(want)-1) > 0.05 {
				t.Errorf("got %d micro-USD, want %d within 5 %%", got, want)
			}
		})
	}
}
