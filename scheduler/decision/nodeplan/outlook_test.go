package nodeplan

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

const call = `---
kind: Calendar
name: call
site: north
reduce: {to: 900W}
window: {hours: "14:00-15:00"}
`

// The parts of a fleet's nodes add up to no more than the cap, less what does not
// give way.
func TestPartsOfACapFitUnderIt(t *testing.T) {
	o := newOrdering(t, call)
	v := o.s.View()
	p := state.Plan{Basis: v.Index}
	for _, d := range v.DeviceIDs() {
		p.Moves = append(p.Moves, state.Move{Device: d, Epoch: v.Devices.At(d).Epoch, Use: workload.Use{Kind: workload.Mining, Option: "KAS"},
			Work: state.Work{Watts: 300}})
	}
	o.do(state.Command{Plan: &p})
	var sum int64
	for _, node := range []workload.NodeID{"n1", "n2"} {
		plan := o.plan(node)
		if len(plan.Caps) == 0 {
			t.Fatalf("no cap in the plan of %s", node)
		}
		c := plan.Caps[0]
		if from := workload.InstantOf(time.Date(2026, 1, 15, 13, 0, 0, 0, time.UTC)); c.From != from || c.Until != from+workload.HourMillis || c.Name != "call" {
			t.Errorf("%+v", c)
		}
		sum += c.Watts
	}
	// 1200 W are drawn by four devices of 200 W at the board, which idle at 20 W:
	// 820 of 1200 may go on, of 400 W a node.
	if sum != 2*273 {
		t.Errorf("the parts add up to %d W", sum)
	}
}

// A cap under which everything fits is none.
func TestNoCapWithoutNeed(t *testing.T) {
	o := newOrdering(t, call)
	if p := o.plan("n1"); len(p.Caps) != 0 {
		t.Errorf("%+v", p.Caps)
	}
}

// Nodes get their plans at different times, and their shares of a meter's safe bound still fit under it.
func TestSharesOfASafeBoundFitWhenOtherNodesStartLater(t *testing.T) {
	o := newOrdering(t, `---
{kind: Signal, name: main, site: north, meter: {broker: "mqtt://b.example", topic: t, unit: W, measures: import, import: 3kW}}
---
{kind: Override, name: signal-main, scope: {site: north}, power: {to: 2kW, fallback: 700W, otherPeak: 2300W}, reason: meter}
`)
	var sum int64
	for _, node := range []workload.NodeID{"n1", "n2"} {
		v := o.s.View()
		p := state.Plan{Basis: v.Index}
		for _, d := range v.Nodes.At(node).Devices {
			p.Moves = append(p.Moves, state.Move{Device: d, Epoch: v.Devices.At(d).Epoch, Use: workload.Use{Kind: workload.Mining, Option: "KAS"}, Work: state.Work{Watts: 300}})
		}
		o.do(state.Command{Plan: &p})
		caps := o.plan(node).Caps
		if len(caps) != 1 || caps[0].From != 0 || caps[0].Name != "signal-main" || caps[0].Watts == 0 {
			t.Fatalf("%s has the caps %+v, want a share of signal-main without a beginning", node, caps)
		}
		sum += caps[0].Watts
	}
	if atMeter := sum * 3 / 2; atMeter > 700 {
		t.Errorf("the shares add up to %d W at the meter, want at most 700", atMeter)
	}
}

// A call holds at the meter, so a node without a leader leaves room for the other loads in it.
func TestACallLeavesRoomForOtherLoadsWithoutALeader(t *testing.T) {
	o := newOrdering(t, call+`---
{kind: Signal, name: main, site: north, meter: {broker: "mqtt://b.example", topic: t, unit: W, measures: import, import: 3kW}}
---
{kind: Override, name: signal-main, scope: {site: north}, power: {to: 2800W, fallback: 2500W, otherPeak: 500W}, reason: meter}
`)
	ahead := NewOutlook(o.s.View(), o.s.At)
	for hours, want := range map[workload.Instant]int64{0: 2500, 1: 400} {
		if got, _ := ahead.limitAlone(zone{site: "north"}, o.s.At+hours*workload.HourMillis); got != want {
			t.Errorf("in %d h: %d W, want %d", hours, got, want)
		}
	}
}

func TestAnOnPeakWindowIsACapForANodeAlone(t *testing.T) {
	o := newOrdering(t, `---
{kind: Tariff, name: timed, currency: USD, charges: [{price: 0.02 USD/kWh}, {price: 18 USD/kW, hours: "14:00-15:00", minimum: 900W}]}
`)
	site := *o.s.Policy.Site("north")
	site.Tariff = "timed"
	policy := o.s.Policy.With(config.Edit{Put: &config.Document{Kind: config.KindSite, Name: "north", Site: &site}})
	o.do(state.Command{Policy: &state.PolicyChanged{Revision: 2, Documents: policy}})
	p := state.Plan{Basis: o.s.Index}
	for _, d := range o.s.DeviceIDs() {
		p.Moves = append(p.Moves, state.Move{Device: d, Epoch: o.s.Devices.At(d).Epoch, Use: workload.Use{Kind: workload.Mining, Option: "KAS"}, Work: state.Work{Watts: 300}})
	}
	o.do(state.Command{Plan: &p})
	from := workload.InstantOf(time.Date(2026, 1, 15, 13, 0, 0, 0, time.UTC))
	want := workload.Cap{Window: workload.Window{From: from, Until: from + workload.HourMillis, Name: "Tariff/timed"}, Watts: 273}
	if got := o.plan("n1").Caps; len(got) == 0 || got[0] != want {
		t.Errorf("got %+v, want first %+v", got, want)
	}
}
