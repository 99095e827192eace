package state

import (
	"testing"

	"github.com/sluice-project/sluice/workload"
)

func TestAMeasuredNodeDrawEndsWithItsUse(t *testing.T) {
	c := newCluster(t)
	c.do(Command{Raise: &SchemaRaised{To: SchemaVersion}})
	node := registration("n1", 1)
	node.Devices[0].Sim, node.Devices[0].NodeDraw = false, workload.NodeDraw{Idle: 100, Busy: 300}
	c.do(Command{Node: node})
	c.do(Command{Drew: &DevicesDrew{Devices: []DeviceDrew{{Device: "n1/0", Since: c.s.Devices.At("n1/0").Since, Watts: 20, NodeWatts: 80}}}})
	if got := c.s.Book.Open.Of("n1/0").Watts; got != 100 {
		t.Errorf("at rest the books hold %d W, want 100 W", got)
	}
	c.do(Command{Plan: &Plan{Basis: c.s.Index, Moves: []Move{c.mine("n1/0")}}})
	c.report(c.event(EventStarted, "n1/0"))
	if got := c.s.Book.Open.Of("n1/0").Watts; got != 279+300 {
		t.Errorf("at work the books hold %d W, want %d W", got, 279+300)
	}
}

func TestOnlyARealNodesUnmeteredDrawIsAssumed(t *testing.T) {
	s := New()
	for sim, wantAssumed := range map[bool]bool{true: false, false: true} {
		d := Device{Device: workload.Device{Sim: sim, NodeDraw: workload.NodeDraw{Idle: 100, Busy: 200}}}
		if draw, assumed := s.Rate(s.Policy, &d).NodeObserved(0); draw < 100 || (assumed == draw) != wantAssumed {
			t.Errorf("simulated %t: got %d of %d W assumed, want assumed %t", sim, assumed, draw, wantAssumed)
		}
	}
}
