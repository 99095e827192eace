package headroom_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/scheduler/decision/decide/solve"
	"github.com/sluice-project/sluice/scheduler/decision/headroom"
	"github.com/sluice-project/sluice/scheduler/decision/leader"
	"github.com/sluice-project/sluice/scheduler/decision/nodeplan"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/config/configtest"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// A day beside an AI hall, second by second, through the controller, the state, the planner, the nodes'
// plans and the agents' reconcilers. The judge adds up the processes that the agents start and stop.

const (
	hour       = 3600
	limitW     = 240_000
	nodes      = 4
	perNode    = 12
	mineW      = 3000
	restW      = 20
	staleTime  = 30
	warmUp     = 20 // A miner reaches its draw within so many seconds.
	stopDelay  = 2
	reportLag  = 2
	readEvery  = 2
	meterNoise = 500
)

const daySite = `---
kind: Site
name: north
zone: UTC
tariff: flat
power: {ramp: 120kW/min, halls: [{name: h0}, {name: h1}], transformers: [{name: t1, feeds: [h0, h1]}]}
---
kind: Signal
name: main
site: north
meter: {broker: "mqtt://broker.example", topic: grid, unit: W, measures: import, import: 240kW, %s}
`

// hourlyLoad is the AI hall's level in kW. Its peak comes before the first failure.
var hourlyLoad = [24]int64{110, 170, 105, 105, 105, 140, 140, 140, 140, 140, 120, 120, 120, 160, 100, 100, 130, 130, 130, 130, 150, 115, 115, 115}

func training(h int) bool { return (h >= 5 && h < 10) || (h >= 16 && h < 20) }

// An outage begins 20 minutes into its hour, and lasts ten.
var meterOutages, leaderOutages = []int{2, 9, 14, 19, 23}, []int{3, 8, 12, 19, 21}

// goneFor returns the seconds since an outage began, or -1.
func goneFor(hours []int, s int) int {
	if since := s%hour - 1200; slices.Contains(hours, s/hour) && since >= 0 && since < 600 {
		return since
	}
	return -1
}

// aiLoad is at its peak in every outage, from its first seconds or from the stale time on. A training
// job falls by 25 kW for 3 s in 20, and by 40 kW for a checkpoint every 15 minutes.
func aiLoad(s int) int64 {
	h, gone := s/hour, max(goneFor(meterOutages, s), goneFor(leaderOutages, s))
	watts := hourlyLoad[h] * 1000
	switch {
	case gone >= 3+h%2*(staleTime-3) && gone < 400:
		return 170_000
	case training(h) && s%900 >= 855:
		return watts - 40_000
	case training(h) && s%20 >= 17:
		return watts - 25_000
	}
	return watts
}

// maxAge is the age of the readings in an hour. In every third hour, each has an age of its own up to that.
func maxAge(h int) int { return []int{15, 0, 15, 7, 3, 15, 11, 0}[h%8] }

type run struct{ started, stopped int }

type node struct {
	id      workload.NodeID
	agent   reconcile.State
	session leader.Session
	runs    map[reconcile.RunID]*run
	reports []state.WorkloadEvent // They wait for a leader.
}

type day struct {
	t          *testing.T
	s          *state.State
	second     int
	signal     config.Document
	controller *headroom.Controller
	warm       *solve.Warm
	decided    uint64 // It is the log index after the last round.
	nodes      []*node
	miners     []int64 // It is their draw in each second.
	starts     [24]int // They count from the second half of each hour to the first half of the next.
	orders     int
}

func (d *day) now() workload.Instant {
	return workload.InstantOf(time.Date(2026, 1, 15, 0, 0, d.second, 0, time.UTC))
}

func (d *day) leaderNow() leader.Now {
	return leader.Now{Steady: time.Duration(d.second) * time.Second, Market: d.now(), Real: d.now(), Speed: 1}
}

func (d *day) apply(c state.Command) {
	c.At, c.Wall = d.now(), d.now()
	if result := d.s.Apply(d.s.Index+1, c); result.Error != "" {
		d.t.Fatalf("at %d s the state refuses a command: %s", d.second, result.Error)
	}
}

func newDay(t *testing.T, keys string) *day {
	d := &day{t: t, s: state.New()}
	docs, err := config.Parse("day", []byte(configtest.Market+fmt.Sprintf(daySite, keys)))
	if err != nil {
		t.Fatal(err)
	}
	d.apply(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	d.apply(state.Command{Policy: &state.PolicyChanged{Revision: 1, Documents: config.NewSet(docs...)}})
	d.signal, _ = d.s.Policy.Get(config.Key{Kind: config.KindSignal, Name: "main"})
	btc, _ := market.ConvertQuote("btc", "0.048", "USD/TH/day", "USD", d.now(), "")
	quotes, _ := leader.Quotes(d.s.View(), []market.Observation{btc}, d.now())
	d.apply(quotes)
	for i := range nodes {
		id := workload.NodeID(fmt.Sprint("n", i))
		registered := state.NodeRegistered{Node: id, Site: "north", Hall: workload.HallName(fmt.Sprint("h", i%2))}
		for slot := range perNode {
			registered.Devices = append(registered.Devices, workload.Device{ID: workload.NewDeviceID(id, slot), Kind: workload.ASIC, Model: "a1", Sim: true, Health: workload.Healthy})
		}
		d.apply(state.Command{Node: &registered})
		d.nodes = append(d.nodes, &node{id: id, agent: reconcile.New(id, reconcile.Durable{}, nil), runs: map[reconcile.RunID]*run{}})
	}
	return d
}

func (d *day) minersDraw() int64 {
	watts := int64(nodes * perNode * restW)
	for _, n := range d.nodes {
		for id, r := range n.runs {
			if r.stopped > 0 && d.second >= r.stopped+stopDelay {
				delete(n.runs, id)
				continue
			}
			watts += (mineW - restW) * int64(min(d.second-r.started, warmUp)) / warmUp
		}
	}
	return watts
}

// lead is one second of the leader. A round takes a second, so it sees the orders of the second before.
func (d *day) lead(v *state.View, random *rand.Rand) {
	s, now := d.second, d.now().Time()
	if v.Index != d.decided {
		round, warm, err := leader.Decide(v, d.warm, d.leaderNow())
		if err != nil {
			d.t.Fatal(err)
		}
		if plan, some := round.Plan(); some {
			d.apply(state.Command{Plan: &plan})
		}
		d.warm, d.decided = warm, d.s.Index
	}
	if d.controller == nil {
		d.controller = headroom.New(d.signal, now)
	}
	d.controller.AddDraw(now, d.miners[max(s-reportLag, 0)])
	if s%readEvery == 0 && goneFor(meterOutages, s) < 0 {
		age := maxAge(s / hour)
		if s/hour%3 == 2 {
			age = random.IntN(age + 1)
		}
		then := max(s-age, 0)
		d.controller.AddReading(now, d.miners[then]+aiLoad(then)+int64(random.NormFloat64()*meterNoise))
	}
	want := d.controller.Orders(v, d.now(), now)
	var orders []state.GivenOrder
	for _, name := range slices.Sorted(maps.Keys(want)) {
		if old, _ := v.Policy.Get(config.Key{Kind: config.KindOverride, Name: name}); old.Override != want[name] {
			orders = append(orders, state.GivenOrder{Name: name, Override: want[name]})
		}
	}
	if orders != nil {
		d.orders++
		d.apply(state.Command{Actor: "signal/main", Orders: &state.OrdersGiven{Orders: orders}})
	}
}

// step gives a node's agent an event, and carries out the effects.
func (d *day) step(n *node, first reconcile.Event) {
	now := reconcile.Now{Wall: d.now(), Real: d.now(), Market: d.now(), Boot: d.boot(), Speed: 1}
	for events := []reconcile.Event{first}; len(events) > 0; events = events[1:] {
		var effects []reconcile.Effect
		n.agent, effects = reconcile.Step(n.agent, events[0], now)
		for _, e := range effects {
			switch e := e.(type) {
			case reconcile.Start:
				n.runs[e.Run.ID] = &run{started: d.second}
				d.starts[max(d.second-hour/2, 0)/hour]++
				events = append(events, reconcile.Started{Run: e.Run.ID, PID: 7})
			case reconcile.Stop:
				n.runs[e.Run].stopped = d.second
				events = append(events, reconcile.Exited{Run: e.Run, Cause: reconcile.CauseOrder})
			case reconcile.Emit:
				r := e.Report
				n.reports = append(n.reports, state.WorkloadEvent{Seq: r.Seq, Kind: state.EventKind(r.Kind), Device: r.Device, Epoch: r.Epoch, Cause: r.Cause})
			}
		}
	}
}

func (d *day) boot() time.Duration { return time.Hour + time.Duration(d.second)*time.Second }

// serve is one second of a node that has a leader. To save time, it skips the heartbeats and renewed plans
// that change nothing.
func (d *day) serve(n *node, v *state.View) {
	now := d.leaderNow()
	now.Steady = 0
	switch devices := v.Nodes.At(n.id).Devices; {
	case n.agent.Plan == nil || n.session.Due(v, n.id, now) || goneFor(leaderOutages, d.second-1) >= 0 || d.second%hour == 0:
		n.session.MarkSent(v, n.id, now)
		d.step(n, reconcile.PlanReceived{Plan: new(nodeplan.For(v, nodeplan.NewOutlook(v, d.now()), "c", n.id, d.now())), Heard: d.boot()})
	case goneFor(leaderOutages, d.second+1) >= 0 || slices.ContainsFunc(devices, n.agent.Waiting):
		d.step(n, reconcile.HeartbeatAcked{SentAt: d.boot()})
	}
	if n.reports != nil {
		d.apply(state.Command{Events: &state.WorkloadsReported{Node: n.id, Events: n.reports}})
		n.reports = nil
	}
}

func (d *day) play(hours int) {
	random, v := rand.New(rand.NewPCG(5, 6)), d.s.View()
	view := func() *state.View {
		if v.Index != d.s.Index {
			v = d.s.View()
		}
		return v
	}
	for ; d.second < hours*hour; d.second++ {
		d.miners = append(d.miners, d.minersDraw())
		gone := goneFor(leaderOutages, d.second)
		if gone < 0 {
			d.lead(view(), random)
		} else {
			d.controller = nil
		}
		for _, n := range d.nodes {
			if gone < 0 {
				d.serve(n, view())
			} else if gone < staleTime || gone%30 == 0 {
				d.step(n, reconcile.Tick{})
			}
		}
	}
}

func (d *day) judge() {
	var used, spare int64
	above, worst, unguarded := 0, -staleTime, 0
	for s, miners := range d.miners {
		used, spare = used+miners, spare+min(limitW-aiLoad(s), nodes*perNode*mineW)
		gone := max(goneFor(meterOutages, s), goneFor(leaderOutages, s))
		switch {
		case miners+aiLoad(s) <= limitW:
			above = 0
		case gone >= staleTime:
			unguarded++
		case gone < 0:
			above++
			worst = max(worst, above-maxAge(s/hour))
			if above == maxAge(s/hour)+11 {
				d.t.Errorf("at %d s the site has been above its limit for %d s, want at most the readings' age of %d s plus 10", s, above, maxAge(s/hour))
			}
		}
	}
	steady, restarts := 0, 0
	for h := 0; h+1 < len(d.miners)/hour; h++ {
		if hourlyLoad[h] == hourlyLoad[h+1] && !slices.ContainsFunc(slices.Concat(meterOutages, leaderOutages), func(o int) bool { return o == h || o == h+1 }) {
			steady, restarts = steady+1, restarts+d.starts[h]
		}
	}
	d.t.Logf("above the limit for at most the readings' age plus %d s, and for %d s after the stale time; %.1f %% of the spare energy used; %d restarts in %d steady hours; %d orders",
		worst, unguarded, 100*float64(used)/float64(spare), restarts, steady, d.orders)
	if unguarded > 0 || restarts > 0 || steady == 0 || used < spare*9/10 {
		d.t.Errorf("got %d s above the limit after the stale time, %d restarts in %d steady hours (starts: %v) and %d %% of the spare energy; want 0, 0 and at least 90",
			unguarded, restarts, steady, d.starts, 100*used/spare)
	}
}

func TestADayBesideAnAIHall(t *testing.T) {
	d := newDay(t, "stale: 30s")
	d.play(24)
	d.judge()
}

func TestAMorningBehindATransformer(t *testing.T) {
	d := newDay(t, "transformer: t1, otherPeak: 170kW")
	d.play(7)
	d.judge()
}
