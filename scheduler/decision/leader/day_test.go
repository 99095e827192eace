package leader

import (
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/worklog"
	"github.com/sluice-project/sluice/scheduler/decision/decide/solve"
	"github.com/sluice-project/sluice/scheduler/decision/nodeplan"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

var daySeeds = flag.Uint64("days", 1, "how many days TestADayOfFaults plays, each with other noise")

// The day has cut-off and powerless nodes, a time without servers, dead pools, weak boards,
// unplugged machines, wrong profiles and models without one. day_hall_test.go lists them.
func TestADayOfFaults(t *testing.T) {
	t.Parallel()
	for seed := range *daySeeds {
		measured, informed := newDay(t, faultsScenario(), seed, false), newDay(t, faultsScenario(), seed, true)
		measured.playUntil(24 * time.Hour)
		informed.playUntil(24 * time.Hour)

		booked := measured.s.Book.Totals()
		income, cost, kWh := float64(booked.Revenue)/1e6, float64(booked.Energy)/1e6, float64(booked.WattHours)/1000
		truth := measured.accounts
		for _, figure := range []struct {
			name      string
			got, want float64
		}{{"income in USD", income, truth.income}, {"energy in kWh", kWh, truth.kWh}, {"its cost in USD", cost, truth.cost}} {
			off := 100 * (figure.got/figure.want - 1)
			t.Logf("seed %d: %s: booked %.3f, counted %.3f, %+.2f %%", seed, figure.name, figure.got, figure.want, off)
			if math.Abs(off) > 1 {
				t.Errorf("seed %d: %s: got %.3f, want %.3f within 1 %%", seed, figure.name, figure.got, figure.want)
			}
		}
		got, best := truth.income-truth.cost, informed.accounts.income-informed.accounts.cost
		t.Logf("seed %d: net %.3f USD, with the true rates %.3f, %.1f %%; %d and %d starts; %d measurements in the log",
			seed, got, best, 100*got/best, measured.starts, informed.starts, measured.entries)
		if got < 0.98*best {
			t.Errorf("seed %d: net: got %.3f USD, want 98 %% of %.3f", seed, got, best)
		}
		if limit := 60 * measured.s.Devices.Len(); measured.entries > limit {
			t.Errorf("seed %d: got %d measurements in the log, want %d at most", seed, measured.entries, limit)
		}
		if err := measured.s.Book.Check(); err != nil {
			t.Error(err)
		}
	}
}

func dayPolicy() string {
	text := `kind: Cluster
name: default
currency: USD
minDwell: 5m
---
kind: Site
name: north
zone: UTC
territory: DE
power: {cooling: {pue: 1.1}}
tariff: day
---
kind: Tariff
name: day
currency: USD
bands: [{price: 0.12 USD/kWh, hours: "17:00-20:00"}, {price: 0.06 USD/kWh, hours: "08:00-17:00"}, {price: 0.04 USD/kWh}]
---
{kind: Miner, name: rex, algorithms: [kawpow, etchash], devices: [cuda], args: [mine], devFee: 1%}
---
{kind: Miner, name: lol, algorithms: [etchash], devices: [cuda], args: [mine], devFee: 0.7%}
---
{kind: Miner, name: steer, algorithms: [sha256d], devices: [netminer], args: [steer]}
`
	for _, c := range [][3]string{{"BTC", "sha256d", "TH"}, {"RVN", "kawpow", "MH"}, {"ETC", "etchash", "MH"}} {
		text += fmt.Sprintf("---\n{kind: Coin, name: %s, algorithm: %s, hashprice: {feed: %s}}\n", c[0], c[1], strings.ToLower(c[0]))
		text += fmt.Sprintf("---\n{kind: Feed, name: %s, sources: [{file: /prices.csv}], currency: USD, unit: USD/%s/day}\n", strings.ToLower(c[0]), c[2])
		text += fmt.Sprintf("---\n{kind: Wallet, name: %s, coin: %s, address: practice}\n", strings.ToLower(c[0]), c[0])
	}
	for _, pool := range []workload.PoolName{"btc", "btc-spare", "rvn", "etc"} {
		text += fmt.Sprintf("---\n{kind: Pool, name: %s, coin: %s, endpoints: [\"stratum+tcp://%s.example:3333\"], scheme: FPPS, fee: %.0f%%, wallet: %s}\n",
			pool, strings.ToUpper(string(pool[:3])), pool, poolFees[pool]*100, pool[:3])
	}
	return text
}

// day runs the leader's own rules over the emulated hall, in virtual time.
type day struct {
	scenario
	afterStep func()

	t *testing.T
	s *state.State
	// An informed leader measures nothing, and gets each machine's true profile whenever it changes.
	informed bool
	noise    *rand.Rand
	at       time.Duration

	profiles string
	samples  map[workload.DeviceID]workload.Sample
	leads    bool
	decided  uint64 // It is the log's index after the last round.
	warm     *solve.Warm
	draws    Draws
	readings Readings
	failover Failover

	accounts        accounts
	starts, entries int
}

const dayStep = 2 * time.Second

func newDay(t *testing.T, s scenario, seed uint64, informed bool) *day {
	d := &day{t: t, s: state.New(), informed: informed, scenario: s, afterStep: func() {}, noise: rand.New(rand.NewPCG(seed, 0)), leads: true,
		samples: map[workload.DeviceID]workload.Sample{}}
	for _, r := range d.rigs {
		for slot, m := range r.machines {
			if informed {
				m.device.Model = workload.ModelName(fmt.Sprintf("%s-%d", r.name, slot))
			}
		}
	}
	d.commit(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	return d
}

func (d *day) now() Now {
	midnight := noon.Add(-12 * time.Hour)
	return Now{Steady: d.at, Real: midnight.Add(d.at), Market: midnight.Add(d.at), Speed: 1}
}

func (d *day) commit(commands ...state.Command) {
	d.t.Helper()
	for _, c := range commands {
		c.Version, c.Wall = state.SchemaVersion, d.now().Real
		if c.Unwatched == nil {
			c.At = d.now().Market
		}
		if r := d.s.Apply(d.s.Index+1, c); r.Error != "" {
			d.t.Fatalf("at %s: got %s, want a command that applies", d.at, r.Error)
		}
	}
}

func (d *day) commitIf(c state.Command, some bool) {
	d.t.Helper()
	if some {
		d.commit(c)
	}
}

func (d *day) playUntil(end time.Duration) {
	for ; d.at < end; d.at += dayStep {
		leads := !during(d.at.Hours(), d.serversOff...)
		if leads && !d.leads { // A new leader knows only the log.
			d.draws, d.readings, d.failover = Draws{}, Readings{}, Failover{}
			d.commit(state.Command{At: d.s.At, Unwatched: &state.FleetUnwatched{Until: d.now().Market}})
		}
		d.leads = leads
		if leads && d.at%time.Minute == 0 {
			d.publish()
		}
		for _, r := range d.rigs {
			d.runNode(r)
		}
		if leads {
			d.lead()
		}
		d.afterStep()
	}
	d.commit(state.Command{Noted: &state.DeedNoted{}})
}

// publish enters the policy and the prices.
func (d *day) publish() {
	profiles := d.documents(d.at)
	if d.informed {
		profiles = trueProfiles(d.rigs, d.at.Hours())
	}
	if profiles != d.profiles || d.at == 0 {
		docs, err := config.Parse("day.yaml", []byte(dayPolicy()+profiles))
		if err != nil {
			d.t.Fatal(err)
		}
		d.profiles = profiles
		d.commitIf(Policy(d.s.View(), config.Snapshot{Revision: d.s.Revision + 1, Documents: docs}))
	}
	var quotes []market.Observation
	for doc := range d.s.Policy.OfKind(config.KindFeed) {
		price := d.hashprice(workload.CoinName(strings.ToUpper(doc.Name)), d.at.Hours())
		o, err := market.ConvertQuote(doc.Name, fmt.Sprintf("%.6f", price), doc.Feed.Unit, "USD", market.HourOf(d.now().Market), "test")
		if err != nil {
			d.t.Fatal(err)
		}
		quotes = append(quotes, o)
	}
	d.commitIf(Quotes(d.s.View(), quotes, d.now().Market))
}

// runNode does for one step what an agent and its machines do.
func (d *day) runNode(r *rig) {
	hour := d.at.Hours()
	off := during(hour, r.off...)
	if off && r.machines[0].order.Epoch != 0 {
		r.boot++
		for _, m := range r.machines {
			m.order = workload.Assignment{}
		}
	}
	reaches := d.leads && !off && !during(hour, r.cutOff...)
	if reaches && !r.connected {
		d.commit(state.Command{Node: r.registration()})
		from, until := d.s.Unseen(r.name)
		for _, report := range r.work.Reports(from, until, 1) {
			d.commitIf(ReportedWork(d.s.View(), r.name, until, report, 1))
		}
	}
	r.connected = reaches
	silent := during(hour-nodeplan.SuspectAfter.Hours(), append(r.cutOff, r.off...)...)
	if d.leads && silent && !reaches && !d.s.Nodes.At(r.name).Silent {
		d.commit(state.Command{Silent: &state.NodesSilent{Nodes: []workload.NodeID{r.name}}})
	}
	if off {
		return
	}
	if reaches && d.s.Nodes.At(r.name).Touched > r.obeyed {
		d.sendPlan(r)
	}
	for _, m := range r.machines {
		s := m.sample(d.scenario, d.at, d.noise)
		r.work.Add(s, activityOf(m.order), d.now().Market, 1)
		if reaches {
			d.samples[m.device.ID] = s
		}
		d.accounts.count(d.scenario, m, d.at)
	}
}

func activityOf(order workload.Assignment) worklog.Activity {
	if order.Mine == nil {
		return worklog.Activity{}
	}
	return worklog.Activity{Use: workload.Mining, Epoch: order.Epoch, Endpoints: order.Mine.Endpoints}
}

func (d *day) sendPlan(r *rig) {
	r.obeyed = d.s.Index
	events := r.obey(new(Plans).Plan(d.s.View(), "c", r.name, d.now()), d.at)
	for _, e := range events {
		if e.Kind == state.EventStarted {
			d.starts++
		}
	}
	d.commitIf(state.Command{Events: &state.WorkloadsReported{Node: r.name, Events: events}}, len(events) > 0)
}

// lead does the leader's duties that are due.
func (d *day) lead() {
	sample := func(id workload.DeviceID) (workload.Sample, bool) {
		s, ok := d.samples[id]
		return s, ok
	}
	probes := func(workload.NodeID) []workload.ProbeResult { return d.probesAt(d.at.Hours()) }
	d.commit(d.failover.Check(d.s.View(), d.now(), sample, probes)...)
	if !d.informed {
		for _, c := range d.draws.ObserveStarts(d.s.View(), d.now().Market, sample) {
			d.entries += len(c.Drew.Devices)
			d.commit(c)
		}
	}
	if d.at%DrawsEvery == 0 && !d.informed {
		v := d.s.View()
		for _, c := range d.draws.Observe(v, d.now().Market, sample) {
			d.entries += len(c.Drew.Devices)
			d.commit(c)
		}
		for _, c := range d.readings.Observe(v, d.now(), sample) {
			d.entries += len(c.Readings.Lists)
			d.commit(c)
		}
	}
	if d.s.Index == d.decided && d.at%time.Minute != 0 {
		return
	}
	round, warm, err := Decide(d.s.View(), d.warm, d.now())
	if err != nil {
		d.t.Fatalf("at %s: %v", d.at, err)
	}
	d.warm = warm
	plan, changes := round.Plan()
	d.commitIf(state.Command{Plan: &plan}, changes)
	d.decided = d.s.Index
}
