package nodeplan

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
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
		sum += int64(c.Watts)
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
		sum += int64(caps[0].Watts)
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
	ahead := NewOutlook(o.s.View(), o.s.At).on(o.s.View())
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

// The call leaves 900 W. It has room for one of two replicas, and none for a guest on the GPUs that rest.
func TestACapsRoomForReplicasAndGuests(t *testing.T) {
	o := newOrdering(t, call)
	o.do(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	o.do(state.Command{Devices: &state.DevicesChanged{Node: "n2", Drivers: []workload.DriverStatus{{Driver: "slurm", State: workload.DriverOK, Devices: 2}}}})
	from := workload.InstantOf(time.Date(2026, 1, 15, 13, 0, 0, 0, time.UTC))
	window := workload.Window{From: from, Until: from + workload.HourMillis}
	if got := o.plan("n2").Guest; got == nil || len(got.Closed) > 0 && got.Closed[0] != window {
		t.Errorf("a resting fleet: got %+v, want a node that is closed in the call at most", got)
	}
	spec := workload.ServiceSpec{Job: workload.Spec{Name: "chat", Gang: workload.Gang{GPUs: 1}, Run: workload.Run{Command: []string{"x"}}},
		Replicas: workload.Scaling{Min: 2, Max: 2}, Serve: &workload.Serve{Load: []string{"load"}}}
	o.do(state.Command{Actor: "ann", Service: &state.ServiceApplied{Spec: spec}})
	o.do(state.Command{Scaled: &state.ServiceScaled{Service: spec.ID(), Over: o.s.Services[spec.ID()].Index, Wanted: 2, Start: 2}})
	replicas := o.s.Services[spec.ID()].Replicas
	for i, id := range []workload.DeviceID{"n1/0", "n1/1"} {
		seat := state.Seat{Device: id, Epoch: o.s.Devices.At(id).Epoch, Work: state.Work{Watts: 600}}
		o.do(state.Command{Plan: &state.Plan{Basis: o.s.Index, Starts: []state.Start{{Group: 1, Job: replicas[i], Devices: []state.Seat{seat}, Reason: workload.Why(workload.CodeJob)}}}})
	}
	plan := o.plan("n1")
	if want := (workload.Curfew{Job: replicas[1], Window: window}); len(plan.Curfews) == 0 || plan.Curfews[0] != want || plan.Curfews[len(plan.Curfews)-1].Job != want.Job {
		t.Errorf("got the curfews %+v, want only the newer replica's, from %+v on", plan.Curfews, want)
	}
	if got := plan.Assignments[0].Lease; got != workload.ReplicaLease || plan.Guest != nil {
		t.Errorf("got a lease of %s and the guest order %v, want %s and none", got, plan.Guest, workload.ReplicaLease)
	}
	if got := o.plan("n2").Guest.Closed; len(got) == 0 || got[0] != window {
		t.Errorf("got n2 closed in %+v, want %+v first", got, window)
	}
}

// The leader keeps an outlook for a second, in which a node may join.
func TestANodeThatIsNewerThanTheOutlookGetsItsRoom(t *testing.T) {
	o := newOrdering(t, call)
	ahead := NewOutlook(o.s.View(), o.s.At)
	o.s.Devices.Put("n3/0", state.Device{Node: "n3", Site: "north"})
	o.s.Nodes.Put("n3", state.Node{ID: "n3", Site: "north", Devices: []workload.DeviceID{"n3/0"}, Drivers: []workload.DriverStatus{{Driver: "slurm"}}})
	if room := ahead.RoomOf(o.s.View(), "n3"); room.guest == nil {
		t.Errorf("got %+v, want an order for the guest", room)
	}
}

// A guest's work without a loan gives way to a cap only where a Service says that it may be evicted.
func TestWorkWithoutALoanGivesWayToACap(t *testing.T) {
	o := newOrdering(t, strings.Replace(call, "900W", "200W", 1))
	o.do(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	var devices []workload.Device
	for _, id := range o.s.Nodes.At("n2").Devices {
		d := o.s.Devices.At(id).Device
		d.Foreign = "slurm (job 1)"
		devices = append(devices, d)
	}
	o.do(state.Command{Devices: &state.DevicesChanged{Node: "n2", Devices: devices, Drivers: []workload.DriverStatus{{Driver: "slurm", State: workload.DriverOK, Devices: 2}}}})
	if got := o.plan("n2").Guest; len(got.Evict) > 0 || len(got.Closed) == 0 {
		t.Errorf("without a Service: got %+v, want a closed node and no eviction", got)
	}
	spec := workload.ServiceSpec{Job: workload.Spec{Name: "slurm", Gang: workload.Gang{GPUs: 2}}, Replicas: workload.Scaling{Max: 1}, Lend: &workload.Lend{To: workload.GuestSlurm}}
	o.do(state.Command{Actor: "ann", Service: &state.ServiceApplied{Spec: spec}})
	if got := o.plan("n2").Guest; len(got.Evict) == 0 || !slices.Equal(got.Evict, got.Closed) || got.Grace == 0 {
		t.Errorf("with a Service: got %+v, want an eviction with a grace in each call", got)
	}
}

func TestABanOnPoolsSparesOnlyNodesThatMineSolo(t *testing.T) {
	v := busyNodes(t, `{kind: Calendar, name: b, forbids: [pool]}`)
	want := []workload.Window{{From: v.At, Until: v.At + BanHorizon, Name: "b"}}
	expect.Equal(t, "at a pool", planFor(v, "n1").Bans, want)
	v.Policy.Pool("p").Scheme = config.SchemeSOLO
	expect.Equal(t, "solo", planFor(v, "n1").Bans, nil)
	mixed := []workload.Assignment{{Mine: &workload.MineOrder{Coin: "other"}}, {Mine: &workload.MineOrder{Coin: "KAS"}}}
	expect.Equal(t, "beside another coin", NewOutlook(v, v.At).on(v).bansOn("north", mixed), want)
	leaveAsFound(v)
	expect.Equal(t, "beside an ASIC with its own pool", planFor(v, "n1").Bans, want)
	expect.Equal(t, "at an unknown site", NewOutlook(v, v.At).on(v).Bans("south"), nil)
}

// callTo is a call that begins an hour after busyNodes' time.
func callTo(watts int) string {
	return fmt.Sprintf(`{kind: Calendar, name: call, site: north, reduce: {to: %dW}, dates: ["2026-01-15 14:00-15:00"]}`, watts)
}

// The job draws 600 W, the miner 200 W, and a device at rest 20 W.
func TestWhatANodeMayDrawInACall(t *testing.T) {
	var v *state.View
	serve := func() { v.Jobs.Ref(1).Spec.Replica = &workload.Replica{} }
	for name, c := range map[string]struct {
		limit  int
		change func()
		node   workload.NodeID
		want   []int64
	}{
		"all just fits":           {820, func() {}, "n1", nil},
		"a job with room":         {740, func() {}, "n2", []int64{600}},
		"a job without":           {0, func() {}, "n2", []int64{0}},
		"a replica with room":     {740, serve, "n2", []int64{600}},
		"a replica without":       {0, serve, "n2", []int64{0}},
		"an ASIC as found yields": {890, func() { leaveAsFound(v) }, "n1", []int64{250}},
		"one that defies cannot":  {1020, func() { leaveAsFound(v).Defies = workload.Defiance{Cause: workload.NoAnswer, Watts: 300} }, "n1", []int64{100}},
		"another site's draw":     {740, func() { v.Devices.Ref("n2/0").Site = "south" }, "n1", nil},
		"an offline device":       {740, func() { v.Devices.Ref("n2/0").Use.Kind = workload.Offline }, "n1", nil},
		"nothing mines":           {0, func() { v.Devices.Ref("n1/0").Assigned.Kind = workload.Parked }, "n1", nil},
	} {
		v = busyNodes(t, callTo(c.limit))
		c.change()
		var got []int64
		for _, limit := range planFor(v, c.node).Caps {
			got = append(got, int64(limit.Watts))
		}
		expect.Equal(t, name, got, c.want)
	}
}

func TestAdjacentCapsWithTheSameShareAreJoined(t *testing.T) {
	const next = `{kind: Calendar, name: next, site: north, reduce: {to: %dW}, dates: ["2026-01-15 15:00-16:00"]}`
	for watts, hours := range map[int]int64{740: 2, 700: 1} {
		first := planFor(busyNodes(t, callTo(740), fmt.Sprintf(next, watts)), "n1").Caps[0]
		expect.Equal(t, fmt.Sprint("followed by ", watts), first.Millis(), hours*workload.HourMillis)
	}
}

func TestANodeKeepsARacksCapOnlyIfAllItsDevicesStandThere(t *testing.T) {
	v := busyNodes(t, `{kind: Override, name: o, scope: {site: north, hall: h, rack: r}, power: {to: 1W}, reason: r}`,
		`{kind: Override, name: all, power: {to: 9kW}, reason: r}`)
	for i, id := range []workload.DeviceID{"n1/1", "n1/0"} {
		v.Devices.Ref(id).Hall, v.Devices.Ref(id).Rack = "h", "r"
		_, whole := NewOutlook(v, v.At).on(v).rackOf(v.Nodes.At("n1"))
		expect.Equal(t, fmt.Sprint(i+1, " of 2 devices"), whole, i == 1)
	}
}
