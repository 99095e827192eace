package state

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// A person's word about a device reaches its node with the orders, is refused
// where the device waits for nobody, and outlives what was measured of other
// hardware in the same slot.
func TestReleaseTouchesTheOrders(t *testing.T) {
	c := newCluster(t)
	c.register("n1", 2)
	release := func(id workload.DeviceID) Result {
		return c.try(Command{Actor: "ann", Release: &DeviceReleased{Device: id, Because: "reseated"}})
	}
	if r := release("n1/0"); r.Kind != workload.Conflict {
		t.Errorf("a healthy device: %+v", r)
	}
	if r := release("n9/0"); r.Kind != workload.NotFound {
		t.Errorf("an unknown device: %+v", r)
	}
	sick := c.s.Devices.At("n1/1").Device
	sick.Health, sick.Code = workload.InQuarantine, "lost"
	c.do(Command{Devices: &DevicesChanged{Node: "n1", Devices: []workload.Device{sick}}})
	touched, epoch := c.s.Nodes.At("n1").Touched, c.s.Devices.At("n1/1").Epoch
	if r := release("n1/1"); r.Error != "" {
		t.Fatal(r.Error)
	}
	d := c.s.Devices.At("n1/1")
	if d.Released != c.s.Index || c.s.Nodes.At("n1").Touched != c.s.Index || c.s.Index <= touched || d.Epoch != epoch || d.Health != workload.InQuarantine {
		t.Errorf("released at %d, orders touched at %d, index %d, %+v", d.Released, c.s.Nodes.At("n1").Touched, c.s.Index, d)
	}
}

func TestMeasuredBelongsToTheHardware(t *testing.T) {
	c := newCluster(t)
	c.register("n1", 1)
	rates := []workload.Measured{{Algorithm: "a", Miner: "m", Hashrate: 5, Low: 4, High: 6}}
	measured := func(node workload.NodeID, list []workload.Measured) {
		c.do(Command{Devices: &DevicesChanged{Node: node, Measured: []DeviceMeasured{{Device: "n1/0", Rates: list}}}})
	}
	measured("n1", rates)
	c.register("n2", 1)
	measured("n2", nil) // of another's device
	c.register("n1", 1) // the same hardware again
	if got := c.s.Devices.At("n1/0").Measured; len(got) != 1 || got[0] != rates[0] {
		t.Fatalf("%+v", got)
	}
	measured("n1", make([]workload.Measured, MeasuredKept+1))
	if got := c.s.Devices.At("n1/0").Measured; len(got) != 1 {
		t.Errorf("%d figures of one device were taken", len(got))
	}
	other := c.s.Devices.At("n1/0").Device
	other.UUID = "another"
	c.do(Command{Node: &NodeRegistered{Node: "n1", Boot: "boot-1", Devices: []workload.Device{other}}})
	if got := c.s.Devices.At("n1/0").Measured; got != nil {
		t.Errorf("other hardware has %+v", got)
	}
}

func TestAReleaseNeedsSomethingToDrop(t *testing.T) {
	for name, tc := range map[string]struct {
		edit    func(*Device)
		refused bool
	}{
		"nothing":         {func(*Device) {}, true},
		"a past wait":     {func(d *Device) { d.NotBefore = 1 }, true},
		"a wait":          {func(d *Device) { d.NotBefore = lastInstant }, false},
		"a fault":         {func(d *Device) { d.Health = workload.Degraded }, false},
		"an avoided pool": {func(d *Device) { d.Avoids = []market.Avoid{{Pool: "kas"}} }, false},
		"a reading":       {func(d *Device) { d.Readings = market.Readings{{}} }, false},
		"a benchmark":     {func(d *Device) { d.Measured = []workload.Measured{{Algorithm: "a", Hashrate: 5}} }, false},
	} {
		c := upgraded(t, Version14)
		d := c.device("a/0")
		d.Sim = false
		tc.edit(&d)
		c.s.put(d)
		got := c.try(Command{Release: &DeviceReleased{Device: d.ID}})
		expect.Equal(t, name+": refused", got.Kind == workload.Conflict, tc.refused)
	}
}

func TestAReleaseOfAHealthyDeviceThatWaitsNeedsVersion17(t *testing.T) {
	for name, edit := range map[string]func(*Device){
		"a dwell":         func(d *Device) { d.Reason.Code = workload.CodeDwell },
		"a refused login": func(d *Device) { d.Defies.Cause = workload.WrongLogin },
		"a refused sleep": func(d *Device) { d.Defies.Cause = workload.SleepRefused },
	} {
		for _, c := range []*cluster{upgraded(t, Version16), upgraded(t, Version17)} {
			d := c.device("a/0")
			d.Assigned = workload.Use{Kind: workload.Parked}
			edit(&d)
			c.s.put(d)
			got := c.try(Command{Release: &DeviceReleased{Device: d.ID}})
			expect.Equal(t, name+": accepted", got.Kind != workload.Conflict, c.s.Has(FeatureReleasedWaits))
		}
	}
}

func TestAHealthyDeviceThatWaitsForNothingHasNothingToRelease(t *testing.T) {
	founded(t).refuses("nothing to release", Command{Release: &DeviceReleased{Device: "a/0"}})
}
