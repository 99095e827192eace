package nodeplan

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/state"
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
