package state

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAFailedDriverBringsBackNoAbsentOrForgottenDevice(t *testing.T) {
	c := newest(t, "a")
	c.register("a", 3)
	c.describe("a/2", func(d *Device) { d.Kind = workload.ASIC })
	n := &NodeRegistered{Node: "a", Drivers: []workload.DriverStatus{{Driver: "sim", State: workload.DriverFailed}}}
	n.Devices = []workload.Device{
		{ID: "a/0", Code: workload.FaultGone}, {ID: "a/4", Code: workload.FaultGone}, {ID: "a/5", Code: workload.FaultDriver}, {ID: "a/6"},
	}
	var got []workload.DeviceID
	for _, d := range c.s.CompleteDevices(n) {
		got = append(got, d.ID)
	}
	expect.Equal(t, "devices", got, []workload.DeviceID{"a/0", "a/6", "a/1"})
}

func TestAVanishedGPUIsForgottenOnceItsWorkHasEnded(t *testing.T) {
	c := founded(t)
	job := c.submit("j", 1)
	c.start(job, "a/0")
	c.freed("a/0")
	c.stop(job)
	c.startMiner("a/1")
	c.park("a/1")
	for _, id := range []workload.DeviceID{"a/0", "a/1"} {
		c.describe(id, func(d *Device) { d.Code = workload.FaultGone })
		forget := Command{Forget: &DevicesForgotten{Devices: []workload.DeviceID{id}}}
		c.refuses("may still run", forget)
		c.freed(id)
		c.do(forget)
	}
}
