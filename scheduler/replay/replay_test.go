package replay

import (
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/config/configtest"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

var begin = workload.InstantOf(time.Date(2026, 2, 1, 0, 0, 0, 0, time.UTC))

const day = 24 * workload.HourMillis

const site = "kind: Site\nname: north\nzone: UTC\npower: {cooling: {pue: 1}}\ntariff: flat\n"

// hall has ten devices of a model. Energy costs 0.06 USD/kWh until noon and 0.02 from then on, also
// in the week before; an a1 grosses 0.2 USD/h at 3 kW and rests at 20 W.
func hall(t *testing.T, model workload.ModelName, days int, more ...string) Scene {
	t.Helper()
	var docs []config.Document
	for _, text := range append([]string{configtest.Market, site, "kind: Tariff\nname: flat\ncurrency: USD\nfeed: power\n", "kind: Feed\nname: power\nunit: USD/kWh\nsources: [{value: 1}]\n"}, more...) {
		some, err := config.Parse("test", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		docs = append(docs, some...)
	}
	node := state.NodeRegistered{Node: "n1", Site: "north"}
	for i := range 10 {
		node.Devices = append(node.Devices, workload.Device{ID: workload.NewDeviceID("n1", i), Model: model, Sim: true, Health: workload.Healthy,
			Kind: map[bool]workload.DeviceKind{true: workload.ASIC, false: workload.GPU}[strings.HasPrefix(string(model), "a")]})
	}
	s := Scene{Policy: config.NewSet(docs...), From: begin, Wall: begin, Until: begin + workload.Instant(days)*day, Step: time.Hour, Alone: true}
	power := market.Curve{From: begin - 7*day}
	for h := range 24 * (7 + days) {
		power.Micro = append(power.Micro, map[bool]int64{true: 60_000, false: 20_000}[h%24 < 12])
	}
	btc, _ := market.ConvertQuote("btc", "0.048", "USD/TH/day", "USD", 0, "")
	s.Prices = Prices{Energy: map[string]market.Curve{"power": power}, Others: map[string][]market.Observation{"btc": {btc}}}
	var err error
	if s.Start, err = Fleet([]state.NodeRegistered{node}, begin); err != nil {
		t.Fatal(err)
	}
	return s
}

func played(t *testing.T, s Scene, strategy Strategy) *Outcome {
	t.Helper()
	o, err := Play(s, strategy, func() error { return nil })
	if err != nil {
		t.Fatal(err)
	}
	if o.Broken.Sum() != 0 {
		t.Errorf("%s breaks %+v", strategy, o.Broken)
	}
	return o
}

func wantNet(t *testing.T, what string, got workload.Money, usd, within float64) {
	t.Helper()
	if off := float64(got)/1e6 - usd; off > within || off < -within {
		t.Errorf("%s nets %.4f USD, want %.4f", what, float64(got)/1e6, usd)
	}
}

// A device nets 0.02 in a dear hour and 0.14 in a cheap one. At rest it pays 0.0012 and 0.0004.
func TestADayAddsUpByHand(t *testing.T) {
	s := hall(t, "a1", 1)
	for strategy, usd := range map[Strategy]float64{Sluice: 19.2, Greedy: 19.2, Threshold: 19.2, AllMining: 19.2, Foresight: 19.2, AllAI: -0.192} {
		wantNet(t, string(strategy), played(t, s, strategy).Net(), usd, 0.001)
	}
	banned := hall(t, "a1", 1, "kind: Calendar\nname: noon\nforbids: [mine]\nwindow: {hours: \"11:30-13:00\"}")
	banned.Turns = true
	o := played(t, banned, Sluice)
	wantNet(t, "a ban", o.Net(), 19.2-10*(0.0212/2+0.1404), 0.001)
	if turns := o.Hours[11].Turns; o.Moves != 30 || len(turns) != 1 || turns[0].Devices != 10 || turns[0].Reason.Code != workload.CodeBan || o.Hours[12].Binds[0] != "Calendar/noon" {
		t.Errorf("%d moves, %+v", o.Moves, o.Hours[11:13])
	}
}

func TestTurnsBeforeTheFirstWholeHourAreListed(t *testing.T) {
	s := hall(t, "a1", 1)
	s.From, s.Turns = s.From+20*60_000, true
	if turns := played(t, s, Sluice).Hours[0].Turns; len(turns) != 1 || turns[0].Devices != 10 || turns[0].From != "parked" {
		t.Errorf("%+v", turns)
	}
}

// The quota carries the cheap half of every day and no more. The greedy rule spends it in the first
// half of the days, on dear hours and cheap ones alike.
func TestAQuotaIsKeptForTheCheapHours(t *testing.T) {
	s := hall(t, "a1", 8, site+"energyQuota: {amount: 10147.2kWh, per: month}")
	wantNet(t, "Sluice", played(t, s, Sluice).Net(), 8*(16.8-0.144), 0.3)
	wantNet(t, "greedy", played(t, s, Greedy).Net(), 4*19.2-4*0.192, 0.3)
}

// A kW earns 0.047 in each of the month's 336 cheap hours and 0.007 in each dear one: 18 USD.
func TestAPeakIsTakenWhereTheMonthPaysForIt(t *testing.T) {
	for price, mines := range map[string]bool{"17": true, "19": false, "21": false} {
		s := hall(t, "a1", 2, "kind: Tariff\nname: flat\ncurrency: USD\nfeed: power\ndemandCharge: {price: "+price+" USD/kW, per: month}")
		s.Alone = false // The rest of the month counts.
		if o := played(t, s, Sluice); (o.Hours[0].Mining > 0) != mines || (o.Hours[20].Mining > 0) != mines {
			t.Errorf("at %s USD/kW: %+v and %+v", price, o.Hours[0], o.Hours[20])
		}
	}
}

// The hall grosses 48 USD a day. It draws 30 kW, but rests at 200 W in the two hours of the second demand charge.
func TestEqualDaysNetTheSameOnAnyDate(t *testing.T) {
	const energy, charges = 660.4*0.02 + 100*0.01, 30*0.1 + 0.2*1 + 2
	for _, first := range []workload.Instant{0, 14, 26} {
		s := hall(t, "a1", 28, `{kind: Tariff, name: flat, currency: USD, charges: [{price: 0.02 USD/kWh}, {price: 0.01 USD/kWh, upTo: 2.8MWh},
  {price: 2.8 USD/kW}, {price: 28 USD/kW, hours: "16:30-18:30"}, {price: 56 USD/month}]}`)
		s.From += first * day
		s.Wall, s.Until = s.From, s.From+2*day
		wantNet(t, s.From.Time().String(), played(t, s, Sluice).Net(), 2*(44-energy-charges), 0.001)
	}
}

// Four hours at 300 W cost 0.04 less in the afternoon, of which the GPU would have drawn 20 W anyway.
func TestAJobWaitsAndKeepsItsDeadline(t *testing.T) {
	s := hall(t, "g1", 1)
	s.Jobs = []Job{{At: begin + 1, Work: 4 * time.Hour, Spec: workload.Spec{Name: "j", Gang: workload.Gang{GPUs: 1}, Run: workload.Run{Command: []string{"true"}},
		Value: workload.Value{Bid: 500_000, Deadline: begin + day}, Limits: workload.Limits{Time: 4 * time.Hour}}}}
	own, greedy := played(t, s, Sluice), played(t, s, Greedy)
	wantNet(t, "waiting", own.Net()-greedy.Net(), 4*0.28*0.04, 0.0001)
	if own.Jobs.Done != 1 || own.Hours[12].Training != workload.HourMillis || greedy.Hours[1].Training != workload.HourMillis {
		t.Errorf("%+v", own.Jobs)
	}
	if again := played(t, s, Sluice); !reflect.DeepEqual(own, again) {
		t.Error("the same scene comes out otherwise")
	}
	s.Jobs[0].Spec.Value.Bid, s.Jobs[0].Spec.Value.Deadline = 1, begin+day/2
	if o, _ := Play(s, Sluice, func() error { return nil }); o.Broken != (Broken{Deadlines: 1}) {
		t.Errorf("a job that never starts breaks %+v", o.Broken)
	}
}

// A cap stops the job for two hours, and it goes on with the work that it has left.
func TestAStoppedJobGoesOn(t *testing.T) {
	s := hall(t, "g1", 1, "kind: Calendar\nname: call\nreduce: {to: 200W}\nwindow: {hours: \"02:00-04:00\"}")
	s.Jobs = []Job{{At: begin, Work: 5 * time.Hour, Spec: workload.Spec{Name: "j", Gang: workload.Gang{GPUs: 2}, Run: workload.Run{Command: []string{"true"}}, Value: workload.Value{Bid: 500_000}}}}
	o := played(t, s, Sluice)
	if o.Preemptions != 1 || o.Jobs.Done != 1 || Total(o.Hours).Gross != 5_000_000 || o.Hours[6].Training != 2*workload.HourMillis {
		t.Errorf("%d preemptions, %+v, %+v", o.Preemptions, o.Jobs, Total(o.Hours))
	}
}

// The checks see a fleet that mines under rules which its planner never had.
func TestBrokenRulesAreCounted(t *testing.T) {
	p := &play{now: begin, due: begin}
	p.Scene, p.rule = hall(t, "a1", 1).under(Greedy)
	p.s = state.Fork(p.Start, nil, begin)
	p.do(state.Command{Policy: &state.PolicyChanged{Revision: 1, Documents: p.Policy}})
	p.quote()
	p.round()
	p.Policy = hall(t, "a1", 1, strings.Replace(site, "power: {", "power: {cap: 1kW, ", 1)+"energyQuota: {amount: 1kWh, per: day}", "kind: Calendar\nname: ban\nforbids: [mine]").Policy
	p.checkDwell(p.s.Devices.Ref("n1/0"), &state.Move{Reason: workload.Why(workload.CodeUnprofit)})
	p.checkDraw()
	p.now += workload.HourMillis
	p.do(state.Command{Noted: &state.DeedNoted{}})
	p.checkQuotas()
	if p.out.Broken != (Broken{Caps: 1, Quotas: 1, Bans: 1, Dwells: 1}) {
		t.Errorf("%+v", p.out.Broken)
	}
}

func TestAPlayCanBeCalledOff(t *testing.T) {
	off := errors.New("off")
	if _, err := Play(hall(t, "a1", 1), Sluice, func() error { return off }); err != off {
		t.Error(err)
	}
}

// The planner learns tomorrow's prices at 13:00, and none before.
func TestPricesArePublishedADayAhead(t *testing.T) {
	if early, late := (Prices{}).publishedAt(begin+13*workload.HourMillis-1, time.UTC), (Prices{}).publishedAt(begin+13*workload.HourMillis, time.UTC); early != begin+day || late != begin+2*day {
		t.Errorf("%s and %s", early.Time(), late.Time())
	}
}

// Ten miners earn their demand charge. Three of them pause for the one hour in which a job draws 8.4 kW more.
func TestMinersPauseForABurstOfJobs(t *testing.T) {
	s := hall(t, "a1", 2, "kind: Tariff\nname: flat\ncurrency: USD\nfeed: power\ndemandCharge: {price: 10 USD/kW, per: month}")
	gpus := state.NodeRegistered{Node: "n2", Site: "north"}
	for i := range 30 {
		gpus.Devices = append(gpus.Devices, workload.Device{ID: workload.NewDeviceID("n2", i), Model: "g1", Sim: true, Health: workload.Healthy, Kind: workload.GPU})
	}
	var err error
	if s.Start, err = Fleet(append(NodesOf(s.Start), gpus), begin); err != nil {
		t.Fatal(err)
	}
	for i, n := range []int{1, 30} {
		s.Jobs = append(s.Jobs, Job{At: begin + workload.Instant(i)*day, Work: time.Hour,
			Spec: workload.Spec{Name: "j", Gang: workload.Gang{GPUs: n}, Run: workload.Run{Command: []string{"true"}}, Value: workload.Value{Bid: 500_000}, Limits: workload.Limits{Time: time.Hour}}})
	}
	o := played(t, s, Sluice)
	if burst := o.Hours[24]; burst.Training != 30*workload.HourMillis || burst.Mining != 7*workload.HourMillis || o.Hours[25].Mining != 10*workload.HourMillis {
		t.Errorf("%+v, then %+v", burst, o.Hours[25])
	}
}
