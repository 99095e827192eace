package leader

import (
	"fmt"
	"math"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/incident"
	"github.com/sluice-project/sluice/workload"
)

var (
	// busyHour has a ban for one minute in every ten. The default dwell allows prices no more starts.
	busyHour = span{2, 3}
	// rallies are the only hours in which one coin of a pair leads by more than 1 %.
	rallies = map[workload.CoinName]span{"BCH": {10, 13}, "ETC": {10, 13}, "BTC": {13, 16}, "RVN": {13, 16}}
)

const secondASICCoin = `
---
{kind: Coin, name: BCH, algorithm: sha256d, hashprice: {feed: bch}}
---
{kind: Feed, name: bch, sources: [{file: /prices.csv}], currency: USD, unit: USD/TH/day}
---
{kind: Wallet, name: bch, coin: BCH, address: practice}
---
{kind: Pool, name: bch, coin: BCH, endpoints: ["stratum+tcp://bch.example:3333"], scheme: FPPS, fee: 2%, wallet: bch}
`

// closePrices lets the lead within each pair of coins change every hour.
func closePrices(coin workload.CoinName, hour float64) float64 {
	price := map[workload.CoinName]float64{"BTC": 0.1, "BCH": 0.1, "RVN": 0.04, "ETC": 0.02}[coin]
	if coin == "BCH" || coin == "ETC" {
		price *= 1 + 0.01*math.Cos(math.Floor(hour)*math.Pi)
	}
	if during(hour, rallies[coin]) {
		price *= 1.2
	}
	return price
}

// startsScenario has no profiles and no faults. Its ASICs start in about 180 s, and its GPU miners tune for 40 s.
func startsScenario() scenario {
	gpus, hall := &rig{name: "gpus"}, &rig{name: "hall"}
	for i := range time.Duration(6) {
		gpus.add(&machine{device: workload.Device{Kind: workload.GPU, Model: "gpu", Driver: "nvml"}, idle: 25,
			modes: map[string]mode{"kawpow": {60e6, 300}, "etchash": {120e6, 300}}, warmUp: 10 * time.Second, tuned: 40 * time.Second})
		hall.add(&machine{device: workload.Device{Kind: workload.ASIC, Model: "asic", Driver: "netminer", Algorithm: "sha256d"}, idle: 30,
			modes: map[string]mode{"sha256d": {200e12, 3500}}, warmUp: (174 + 2*i) * time.Second, bootsWithoutPool: true})
	}
	documents := func(at time.Duration) string {
		if during(at.Hours(), busyHour) && at%(10*time.Minute) < time.Minute {
			return secondASICCoin + "---\n{kind: Calendar, name: pause, territory: DE, forbids: [mine], from: 2020-01-01}\n"
		}
		return secondASICCoin
	}
	return scenario{rigs: []*rig{gpus, hall}, documents: documents, hashprice: closePrices}
}

func TestADayOfStarts(t *testing.T) {
	t.Parallel()
	for seed := range *daySeeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { playStarts(t, newDay(t, startsScenario(), seed, false)) })
	}
}

func playStarts(t *testing.T, d *day) {
	switches := switchAudit{day: d, latest: map[*machine]*coinSwitch{}}
	d.afterStep = func() {
		switches.step()
		if found := d.incidents(); len(found) > 0 {
			t.Fatalf("at %s: got the incident %+v, want none", d.at, found[0])
		}
	}
	var booked, credited float64
	for _, until := range []float64{busyHour.from, busyHour.to, 24} {
		starts := d.starts
		d.playUntil(time.Duration(until) * time.Hour)
		got, want := float64(d.s.Book.Totals().Revenue)/1e6-booked, d.accounts.income-credited
		booked, credited = booked+got, credited+want
		t.Logf("until hour %.0f: %d starts, income %+.2f %% from the pools'", until, d.starts-starts, 100*(got/want-1))
		if got, want := d.starts-starts, 6*d.s.Devices.Len(); until == busyHour.to && got != want {
			t.Errorf("the busy hour: got %d starts, want %d", got, want)
		}
		if math.Abs(got/want-1) > 0.01 {
			t.Errorf("income until hour %.0f: got %.4f USD, want %.4f within 1 %%", until, got, want)
		}
	}
	t.Logf("%d switches; warm-ups %v", len(switches.all), d.s.Warmups)
	if got, want := len(switches.all), d.s.Devices.Len(); got < want {
		t.Errorf("got %d switches, want each of the %d devices to follow a rally", got, want)
	}
	for _, s := range switches.all {
		if s.gain <= 0 {
			t.Errorf("%s from %s at %s: got a gain of %.5f USD, want it to repay its start", s.stayed.device.ID, s.stayed.order.Mine.Coin, s.at, s.gain)
		}
	}
	for key, want := range map[market.WarmupKey]time.Duration{
		{Model: "asic", Algorithm: "sha256d"}:              180 * time.Second,
		{Model: "gpu", Algorithm: "etchash", Miner: "rex"}: 40 * time.Second,
	} {
		if got, _ := d.s.Warmups.Find(key); (got - want).Abs() > 2*DrawsEvery {
			t.Errorf("the warm-up of %v: got %s, want %s within two samples", key, got, want)
		}
	}
}

// incidents lists what the leader would report at each round of samples.
func (d *day) incidents() []incident.Incident {
	if d.at%DrawsEvery != 0 {
		return nil
	}
	v := d.s.View()
	seen := func(device state.Device) string {
		if device.Use.Kind == workload.Mining && d.samples[device.ID].Hashrate == 0 {
			return "does not hash"
		}
		return ""
	}
	facts := incident.Facts{View: v, Now: d.now().Market, Wall: d.now().Real, Speed: 1, Leader: "s1",
		Money:  func(workload.DeviceID) (revenue, energy workload.Rate) { return 0, 0 },
		Seen:   seen,
		Sample: func(device state.Device) workload.Sample { return d.samples[device.ID] },
	}
	for _, id := range v.DeviceIDs() {
		facts.Suspects = append(facts.Suspects, v.Devices.Ref(id))
	}
	return incident.List(facts)
}

// coinSwitch compares a machine, until its next order, with a copy that stayed on the order before.
type coinSwitch struct {
	stayed machine
	at     time.Duration
	gain   float64 // USD
}

// switchAudit finds the changes from one kind of mining to another, other than those of trials.
type switchAudit struct {
	*day
	before map[*machine]machine // It holds the machines that mined outside a trial in the last step.
	latest map[*machine]*coinSwitch
	all    []*coinSwitch
}

func (a *switchAudit) step() {
	now := map[*machine]machine{}
	for _, r := range a.rigs {
		for _, m := range r.machines {
			was, mined := a.before[m]
			device := a.s.Devices.Ref(m.device.ID)
			if m.order.Mine == nil || device.Reason.Code == workload.CodeMeasuring || (!mined && device.Epoch != m.order.Epoch) {
				delete(a.latest, m)
				continue
			}
			now[m] = *m
			if mined && was.order.Epoch != m.order.Epoch {
				a.latest[m] = &coinSwitch{stayed: was, at: a.at}
				a.all = append(a.all, a.latest[m])
			}
			if s := a.latest[m]; s != nil {
				s.gain += a.net(m) - a.net(&s.stayed)
			}
		}
	}
	a.before = now
}

func (a *switchAudit) net(m *machine) float64 {
	var step accounts
	step.count(a.scenario, m, a.at)
	return step.income - step.cost
}
