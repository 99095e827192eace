package state

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// A node gets one new plan when a round decides that a new device rests. Its orders are the same, but a
// machine that hashes by itself must now stop.
func TestTheFirstDecisionReachesTheNode(t *testing.T) {
	c := newCluster(t)
	c.do(Command{Raise: &SchemaRaised{To: SchemaVersion}})
	c.register("n1", 1)
	decide := func(code workload.Code) bool {
		d := c.s.Devices.At("n1/0")
		c.do(Command{Plan: &Plan{Basis: c.s.Index, Reasons: []DeviceReason{{Device: d.ID, Epoch: d.Epoch, Reason: workload.Why(code)}}}})
		return c.s.Nodes.At("n1").Touched == c.s.Index
	}
	if !decide(workload.CodeBan) {
		t.Error("the node is not told that its device rests")
	}
	if decide(workload.CodeUnprofit) {
		t.Error("it is told of every further reason")
	}
}

// A device that disobeys costs what it draws, even though it is ordered to rest.
func TestDefianceIsAccounted(t *testing.T) {
	c := newCluster(t)
	c.register("n1", 1)
	d := c.s.Devices.At("n1/0").Device
	rests := c.s.Book.Open.Of(d.ID).Watts
	d.Defies = workload.Defiance{Cause: workload.WrongLogin, Watts: 3000}
	c.do(Command{Devices: &DevicesChanged{Node: "n1", Devices: []workload.Device{d}}})
	if w := c.s.Book.Open.Of(d.ID).Watts; w < 3000 {
		t.Errorf("%d W are accounted", w)
	}
	// An unknown device that reports no watts costs what its kind may draw.
	d.Foreign, d.Defies = "its own firmware", workload.Defiance{Cause: workload.ReadOnly}
	c.do(Command{Devices: &DevicesChanged{Node: "n1", Devices: []workload.Device{d}}})
	if w, most := c.s.Book.Open.Of(d.ID).Watts, c.s.Rate(c.s.Policy, c.s.Devices.Ref(d.ID)).Working(); w != most || w <= rests {
		t.Errorf("%d W of a stranger's device are accounted, not %d", w, most)
	}
	d.Foreign, d.Defies = "", workload.Defiance{}
	c.do(Command{Devices: &DevicesChanged{Node: "n1", Devices: []workload.Device{d}}})
	if w := c.s.Book.Open.Of(d.ID).Watts; w != rests {
		t.Errorf("%d W are accounted once it sleeps", w)
	}
}

func TestOlderServersGetNoConditionsAndNoNewsOfSlots(t *testing.T) {
	whole := asicWith()
	whole.SlotsWritten = true
	whole.Conditions = workload.Conditions{{Code: workload.FaultAsleep}}
	old := whole
	old.Slots = ""
	old.SlotsWritten = false
	old.Conditions = nil
	for _, isNew := range []bool{false, true} {
		for version, want := range map[int]workload.Device{Version16: old, Version17: whole} {
			c := newCluster(t)
			c.do(Command{Raise: &SchemaRaised{To: version, New: isNew}})
			got := c.s.LoggableDevices([]workload.Device{whole, asicWith("me.1")})
			expect.Equal(t, fmt.Sprint("version ", version, ", a new cluster: ", isNew), got, []workload.Device{want, asicWith("me.1")})
		}
	}
}
