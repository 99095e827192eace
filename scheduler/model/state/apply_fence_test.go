package state

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestWhichASICsMayHashOnWithoutTheirNode(t *testing.T) {
	for name, tc := range map[string]struct {
		edit func(*Device)
		want bool
	}{
		"at rest":         {func(*Device) {}, false},
		"busy":            {func(d *Device) { d.Busy = true }, true},
		"ordered to mine": {func(d *Device) { d.Assigned.Kind = workload.Mining }, true},
		"disobedient":     {func(d *Device) { d.Defies.Cause = workload.SleepRefused }, true},
		"watched":         {func(d *Device) { d.Intended = IntentWatched }, true},
		"watched and asleep": {func(d *Device) {
			d.Intended = IntentWatched
			d.SetCondition(workload.FaultAsleep, "")
		}, false},
		"busy, but local": {func(d *Device) {
			d.Busy = true
			d.Seat.Address = ""
		}, false},
		"busy, but offline": {func(d *Device) {
			d.Busy = true
			d.Use.Kind = workload.Offline
		}, false},
	} {
		asic := asicWith("me.1")
		asic.Seat.Address = "asic.example"
		c := founded(t, hostingSite).withASIC(asic)
		c.do(Command{Plan: &Plan{Moves: []Move{{Device: asic.ID, Epoch: c.device(asic.ID).Epoch, Use: useParked, Reason: workload.Why(workload.CodePrice)}}}})
		c.silence("n1")
		d := c.device(asic.ID)
		tc.edit(&d)
		c.s.put(d)
		works := func() bool { return c.s.ControlsWorkingASICs(c.s.Nodes.At("n1")) }
		expect.Equal(t, name, works(), tc.want)
		expect.NoError(t, c.fence("n1", "b").Err())
		expect.Equal(t, name+", after a fence", works(), tc.want)
		if !tc.want {
			c.withASIC(asic)
			expect.Equal(t, name+", after the fenced boot has registered again", works(), false)
		}
	}
}
