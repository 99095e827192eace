package planner

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/model/tariff"
	"github.com/sluice-project/sluice/workload"
)

// At this tariff an a1 loses 0.1 USD/h, and a g1 nets a little.
const dearTariff = "kind: Tariff\nname: flat\ncurrency: USD\nbands: [{price: 0.10 USD/kWh}]\n"

const heatFloor = "kind: Calendar\nname: heat\nsite: north\nfloor: {power: 7kW}\n"

func TestAShareIsKeptBesideADemandCharge(t *testing.T) {
	for machines, share := range map[int]string{10: "40%", 400: "1%"} {
		w := newWorld(t, dearTariff+"demandCharge: {price: 50 USD/kW, per: month}")
		w.node("n2", "north", "a1", machines)
		w.run()
		w.set("kind: Target\nname: heat\nscope: {site: north}\nmeasure: devices\nof: owned\nuse: mining\nmin: " + share)
		for range 3 {
			w.run()
			w.wantUses(map[string]int{"BTC": 4, "parked": machines - 4})
			w.wantReason("BTC", workload.CodeTarget)
			w.pass(time.Hour)
		}
	}
}

func TestAShareThatWaitsForTheDwellSaysSo(t *testing.T) {
	w := newWorld(t)
	w.node("n2", "north", "a1", 5)
	w.run()
	w.pass(time.Hour)
	w.set(dearTariff)
	w.run()
	w.set("kind: Target\nname: heat\nscope: {site: north}\nmeasure: devices\nof: owned\nuse: mining\nmin: 60%")
	w.run()
	if got := w.round.Targets()[0]; got.Actual != 0 || !slices.Contains(got.Limits, "Cluster.minDwell") {
		t.Errorf("%+v", got)
	}
}

func TestNothingOfNothingDoesNotHold(t *testing.T) {
	for target, why := range map[string]string{
		"scope: {model: a1}\nmeasure: power\nof: active\nuse: mining\nmin: 60%":     "no device in its scope works",
		"scope: {model: a1}\nmeasure: revenue\nof: active\nuse: training\nmax: 60%": "no device in its scope works",
		"scope: {model: a1}\nmeasure: devices\nof: owned\nuse: training\nmin: 60%":  "no GPU that can take a job",
		"scope: {model: g1}\nmeasure: devices\nof: owned\nuse: mining\nmin: 60%":    "no GPU that can take a job",
	} {
		w := newWorld(t, dearTariff, "kind: Target\nname: heat\n"+target, "kind: Override\nname: o\nscope: {node: n1}\nuse: mine\nreason: test")
		w.node("n1", "north", "g1", 4)
		w.node("n2", "north", "a1", 10)
		w.run()
		if got := w.round.Targets()[0]; got.Code != TargetEmpty || !strings.Contains(got.Why, why) {
			t.Errorf("%s: %+v", target, got)
		}
	}
}

func TestAFloorIsKeptAtTheLeastLoss(t *testing.T) {
	for name, more := range map[string]string{
		"alone":                  dearTariff,
		"beside a demand charge": dearTariff + "demandCharge: {price: 50 USD/kW, per: month}",
		"beside an offer":        "kind: Calendar\nname: flex\noffer: {baseline: 30kW, pay: 3 USD/kWh}",
	} {
		w := newWorld(t, dearTariff, more)
		w.node("n2", "north", "a1", 400)
		w.run()
		w.set(strings.Replace(heatFloor, "7kW", "15kW", 1) + "window: {hours: \"13:00-14:00\"}") // 8 kW rest
		w.run()
		if got := w.uses()["BTC"]; got != 3 || len(w.round.MissedFloors()) > 0 {
			t.Fatalf("%s: %d mine", name, got)
		}
		w.wantReason("BTC", workload.CodeFloor)
		w.pass(time.Hour)
		w.run()
		w.wantUses(map[string]int{"parked": 400})
	}
}

func TestAFloorEndsTheDwellOfRestingDevices(t *testing.T) {
	w := newWorld(t)
	w.node("n2", "north", "a1", 5)
	w.run()
	w.pass(time.Hour)
	w.set(dearTariff)
	w.run()
	w.wantUses(map[string]int{"parked": 5})
	w.set(heatFloor)
	w.run()
	w.wantUses(map[string]int{"BTC": 3, "parked": 2})
}

func TestAMissedFloorNamesWhatGoesFirst(t *testing.T) {
	for rule, want := range map[string]string{"forbids: [mine]": "Calendar/first forbids", "reduce: {to: 4kW}": "first lowers the cap"} {
		w := newWorld(t, heatFloor, "kind: Calendar\nname: first\n"+rule)
		w.node("n2", "north", "a1", 5)
		w.run()
		if got := w.round.MissedFloors(); len(got) != 1 || got[0].Watts > 4000 || !strings.Contains(got[0].Why, want) {
			t.Errorf("%s: %+v", rule, got)
		}
	}
}

func TestExplanationsNameTheRuleOfThisDevice(t *testing.T) {
	w := newWorld(t, "kind: Site\nname: far\nzone: Asia/Irkutsk\npower: {cap: 1MW}\ntariff: flat\nenergyQuota: {amount: 30kWh, per: day}",
		"kind: Calendar\nname: flexibility\nsite: north\noffer: {baseline: 40kW, pay: 3 USD/kWh}")
	w.node("n1", "north", "g1", 2)
	w.node("n2", "north", "a1", 5)
	w.node("n3", "far", "a1", 5)
	w.submit("j", 1, "0.40")
	w.run()
	w.decide()
	for _, id := range []workload.DeviceID{"n1/0", "n2/0"} {
		x, _ := w.round.ExplainDevice(id)
		for _, alt := range x.Alternatives {
			if alt.Reason.Code != workload.CodeOffer || alt.Reason.Text(workload.FigOffer) != "flexibility" {
				t.Errorf("%s, %s: %s", id, alt.Use, alt.Reason.Sentence("USD"))
			}
		}
	}
}

func TestACapThatDoesNotBindIsNotNamed(t *testing.T) {
	w := newWorld(t, "kind: Site\nname: north\nzone: UTC\npower: {halls: [{name: air, cap: 7kW}]}\ntariff: flat", "kind: Calendar\nname: wide\nreduce: {to: 50kW}")
	w.node("n2", "north/air", "a1", 3)
	w.run()
	for _, d := range w.s.Devices.All() {
		if text := d.Reason.Sentence("USD"); d.Assigned.Kind == workload.Parked && (strings.Contains(text, "wide") || !strings.Contains(text, "north/air is capped at 7")) {
			t.Error(text)
		}
	}
	w.wantReason("parked", workload.CodeCap)
}

func TestALevyFallsOnMiningAlone(t *testing.T) {
	w := newWorld(t, "kind: Tariff\nname: flat\ncurrency: USD\nbands: [{price: 0.02 USD/kWh}]\nadders: [{name: fee, price: 0.05 USD/kWh, use: mining}]")
	w.node("n1", "north", "g1", 2)
	w.node("n2", "north", "a1", 1) // grosses 0.067 USD/kWh
	w.submit("j", 1, "1")
	w.run()
	w.wantUses(map[string]int{"job 1": 1, "KAS": 1, "parked": 1})
	if _, energy := w.round.Money(); energy != 300*20+200*70+20*20 {
		t.Errorf("energy costs %d an hour", energy)
	}
	w.pass(time.Hour)
	costs := func(price workload.Money) {
		t.Helper()
		for _, l := range w.s.Book.Hours[0].Lines {
			if want := map[workload.UseKind]workload.Money{workload.Training: 300 * price, workload.Mining: 200 * (price + 50), workload.Parked: 20 * price}[l.Use]; l.Energy != want {
				t.Errorf("%s costs %d, want %d", l.Use, l.Energy, want)
			}
		}
	}
	costs(20)
	w.s.Book.Reprice(start, ledger.Mean{Site: "north", Micro: 30_000})
	costs(30)
}

func TestAContractFollowsItsExchangeRate(t *testing.T) {
	w := newWorld(t, `kind: Feed
name: eur
currency: USD
sources: [{url: "https://rates.example/eur"}]
---
kind: Tariff
name: flat
currency: EUR
fx: eur
bands: [{price: 0.04 EUR/kWh}]
adders: [{name: network, price: 0.01 EUR/kWh}]
demandCharge: {price: 12 EUR/kW, per: month}`)
	want := func(price Step, perKW int64) {
		t.Helper()
		w.observe()
		var gotPerKW int64
		for _, d := range (tariff.Source{View: w.s.View()}).Contract("north", w.at).DemandsAt(w.at) {
			gotPerKW += d.ListPrice()
		}
		if got := w.s.Book.Energy["north"].Now; !got.Alike(price) || gotPerKW != perKW {
			t.Errorf("a kWh costs %+v and a kW %d, want %+v and %d", got, gotPerKW, price, perKW)
		}
	}
	want(Step{}, 0) // never one for one
	for _, rate := range []int64{1_080_000, 1_200_000} {
		w.do(state.Command{Quotes: &state.QuotesObserved{Observations: []market.Observation{{Feed: "eur", Value: rate, Unit: market.UnitPrice, At: w.at}}}})
		want(Step{MicroPerKWh: rate / 20, Known: true}, 12*rate)
	}
	w.pass(48 * time.Hour)
	want(Step{Assumed: 60_000}, 14_400_000)
	late := tariff.HourPrice(w.docs, "north", start, func(feed string, at workload.Instant) (market.Observation, bool) {
		return market.Observation{Feed: feed, Value: 1_100_000, Unit: market.UnitPrice, At: at}, true
	})
	if !late.Known || late.MicroPerKWh != 55_000 {
		t.Errorf("an hour that is priced late costs %+v, want 55000", late)
	}
}

func TestNewWindowsWaitForTheNewestServers(t *testing.T) {
	for window, want := range map[string]int{`{days: tue, hours: "10:00-11:00"}`: state.Version4, `{days: first-tue}`: state.Version11, `{hours: ["10:00-11:00", "12:00-13:00"]}`: state.Version11} {
		docs, err := config.Parse("c", []byte("kind: Calendar\nname: c\nforbids: [mine]\nwindow: "+window))
		if got := (state.Command{Policy: &state.PolicyChanged{Documents: config.NewSet(docs...)}}).Needs(); err != nil || got != want {
			t.Errorf("%s needs version %d: %v", window, got, err)
		}
	}
}

func TestAMinerThatWaitsForAnOfferSaysSo(t *testing.T) {
	w := newWorld(t)
	w.node("n2", "north", "a1", 1)
	w.run()
	w.set("kind: Calendar\nname: flexibility\noffer: {baseline: 40kW, pay: 3 USD/kWh}")
	w.run()
	w.wantReason("BTC", workload.CodeDwell)
	if x, _ := w.round.ExplainDevice("n2/0"); x.Alternatives[1].Reason.Code != workload.CodeDwell || x.Alternatives[1].Money.Gross != 8_940_000 {
		t.Errorf("%+v", x.Alternatives[1])
	}
}
