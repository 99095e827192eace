package planner

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/decision/baseline"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// At 0.05 USD/kWh a mining g1 nets 16,000 more than at rest, and an a1 51,000 for 2,980 W.
func TestGainByHand(t *testing.T) {
	const north = "\nkind: Site\nname: north\nzone: UTC\nterritory: DE\ntariff: flat\n"
	const plain = north + "power: {cooling: {pue: 1.0}}\n"
	const flat = "\nkind: Tariff\nname: flat\ncurrency: USD\n"
	const charges = flat + "charges: [{price: 0.05 USD/kWh}, "
	for _, tt := range []struct {
		name        string
		policy      []string
		gpus, asics int
		bid         string
		want        workload.Rate
	}{
		{name: "ASICs mine in both halls", asics: 2},
		{name: "ASICs rest in both halls", asics: 2, policy: []string{flat + "bands: [{price: 0.08 USD/kWh}]"}},
		{name: "idle GPUs mine", gpus: 2, asics: 1, want: 2 * 16_000},
		{name: "a job runs in both halls", gpus: 2, asics: 1, bid: "0.5", want: 16_000},
		// The job would net 20,000 - 14,000 above rest.
		{name: "mining outbids a job", gpus: 2, bid: "0.02", want: 2*16_000 - 6_000},
		{name: "the cap holds in both halls", asics: 3, policy: []string{north + "power: {cap: 4kW, cooling: {pue: 1.0}}"}},
		{name: "a ban holds in both halls", gpus: 2, asics: 1, policy: []string{"\nkind: Calendar\nname: ban\nforbids: [mine]"}},
		// Sluice rests for 0.1 USD on each of 2.98 kW.
		{name: "an offer", asics: 1, want: 298_000 - 51_000, policy: []string{"\nkind: Calendar\nname: call\noffer: {baseline: 3kW, pay: 0.1 USD/kWh}"}},
		// January's 744 hours cost 0.1 USD for each of 2.98 kW.
		{name: "both halls avoid a demand charge", asics: 1,
			policy: []string{plain, flat + "bands: [{price: 0.05 USD/kWh}]\ndemandCharge: {price: 74.4 USD/kW, per: month}"}},
		{name: "both halls pay a demand charge", asics: 1, policy: []string{plain, charges + "{price: 1 USD/kW}]"}},
		{name: "both halls rest in a window", asics: 1, policy: []string{plain, charges + "{price: 18 USD/kW, hours: '10:00-14:00'}]"}},
		{name: "both halls mine before a window", asics: 1, policy: []string{plain, charges + "{price: 18 USD/kW, hours: '16:00-21:00'}]"}},
		{name: "both halls will pay for a window", asics: 1, policy: []string{plain, charges + "{price: 0.1 USD/kW, hours: '16:00-21:00'}]"}},
		// At one price, 80 kWh a day carry 1.1 miners. Sluice has the whole day's quota left at noon, and runs two.
		{name: "a quota at a flat price", asics: 3, want: 2*51_000 - 56_100, policy: []string{plain + "energyQuota: {amount: 80kWh, per: day}"}},
		// The other hall has spent its day's budget in the cheap morning.
		{name: "a quota after cheap hours", asics: 2, want: 2 * 51_000, policy: []string{plain + "energyQuota: {amount: 72.2kWh, per: day}",
			flat + "bands: [{price: 0.01 USD/kWh, hours: \"00:00-12:00\"}, {price: 0.05 USD/kWh}]"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := newWorld(t, tt.policy...)
			if tt.gpus > 0 {
				w.node("n1", "north", "g1", tt.gpus)
			}
			if tt.asics > 0 {
				w.node("n2", "north", "a1", tt.asics)
			}
			if tt.bid != "" {
				w.submit("train", 1, tt.bid)
			}
			w.observe()
			w.decide()
			if got := w.round.Gain(); got < tt.want-2 || got > tt.want+2 {
				t.Errorf("got a gain of %d, want %d", got, tt.want)
			}
		})
	}
}

func TestTheOtherHallRunsEachJobOnceAndOnlyIfItCouldStart(t *testing.T) {
	for name, c := range map[string]struct {
		policy, bid string
		want        workload.Rate
	}{
		"outbid by mining": {southSite, "0.02", 6000},
		"guaranteed":       {tenant("default", 1, 0), "0.02", 6000},
		"without power":    {curtail("200W"), "1", 0},
	} {
		w := worldOfG1(t, 1, c.policy)
		w.node("n2", "north", "g1", 2)
		w.submit("job", 1, c.bid)
		_, other := w.decidedRound().usages()
		expect.Equal(t, name, other.Net, c.want)
	}
}

func TestTheOtherHallsPeakFollowsTheDaysLowestOpenPrice(t *testing.T) {
	for policy, want := range map[string]int64{
		southSite:               20_000,
		reliefDoc("1kW", "0.1"): 20_000,
		"{kind: Calendar, name: ban, forbids: [mine], window: {hours: '02:00-04:00'}}": 50_000,
	} {
		w := worldOfG1(t, 1, policy, "{kind: Tariff, name: flat, currency: USD, demandCharge: {price: 1 USD/kW, per: month}, "+
			"bands: [{price: 0.02 USD/kWh, hours: '02:00-04:00'}, {price: 0.05 USD/kWh}]}")
		b := w.composed()
		_, got := b.operator().BudgetToday("north", b.meterOf("north"), []baseline.Miners{{Count: 1, Watts: 3000, Worth: 60_000}}, nil, 0)
		expect.Equal(t, policy, got, want)
	}
}

func TestExcludedDevicesDrawFromTheOtherHallsBudget(t *testing.T) {
	w := worldOfG1(t, 5, quotaSite("24kWh", "day"), overrideNamed("o", "use: park, scope: {node: n1}"))
	w.node("n2", "north", "a1", 1)
	b := w.composed()
	quota, _ := b.operator().BudgetToday("north", b.meterOf("north"), []baseline.Miners{{Count: 1, Watts: 3000, Worth: 60_000}}, nil, 20)
	expect.Equal(t, "watts for miners", quota.Watts, 1000-20-5*20)
}

func TestATrialLeavesTheGainAsItIs(t *testing.T) {
	w := newWorld(t, realMiners)
	w.node("n1", "north", "g1", 2)
	w.run()
	before := w.round.Gain()
	w.realNode("new", "g-unknown", "", 1)
	w.run()
	expect.Equal(t, "the new GPU's intent", w.s.Devices.Ref("new/0").Intent(), state.IntentTrial)
	expect.Equal(t, "gain", w.round.Gain(), before)
}
