package state

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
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

func TestANodesDrawFollowsWhatItsDeviceMayDo(t *testing.T) {
	for name, tc := range map[string]struct {
		edit             func(*Device)
		assumed, ordered int64
	}{
		"parked":              {func(*Device) {}, 10, 100},
		"training unheard":    {func(d *Device) { d.Use, d.Assigned = useUnknown, useTraining }, 30, 120},
		"an unconfirmed stop": {func(d *Device) { d.Use, d.Busy = useUnknown, true }, 30, 100},
		"disobedient":         {func(d *Device) { d.Defies.Cause = workload.ReadOnly }, 30, 100},
		"offline":             {func(d *Device) { d.Use = useOffline }, 0, 100},
	} {
		s, d := New(), Device{Use: useParked, Assigned: useParked, Work: Work{Watts: 100}}
		d.NodeDraw = workload.NodeDraw{Idle: 10, Busy: 30}
		tc.edit(&d)
		_, assumed := s.Rate(s.Policy, &d).NodeObserved(0)
		expect.Equal(t, name+": assumed", assumed, tc.assumed)
		expect.Equal(t, name+": ordered", s.OrderedWatts(&d), tc.ordered)
	}
	draw, _ := New().Rate(policy(), &Device{}).NodeObserved(50)
	expect.Equal(t, "a device without a share", draw, 0)
}
