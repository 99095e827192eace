package leader

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// A device's draw is booked as soon as it is known, and reported again only after a change. It is
// estimated if nobody measures it.
func TestDrawsAreBookedAsMeasured(t *testing.T) {
	c := newCluster(t)
	c.do(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	c.write(1, policy)
	c.do(state.Command{Node: &state.NodeRegistered{Node: "n1", Site: "north", Boot: "b", Instance: "i",
		Devices: []workload.Device{{ID: "n1/0", UUID: "a", Model: "g1", Driver: "nvml", Health: workload.Healthy}, {ID: "n1/1", UUID: "b", Model: "g1", Driver: "sim", Sim: true, Health: workload.Healthy}}}})
	var draws Draws
	look := func(n int, watts int64) (told int) {
		for range n {
			for _, cmd := range draws.Observe(c.s.View(), noon.Add(time.Minute), func(id workload.DeviceID) (workload.Sample, bool) {
				return workload.Sample{Device: id, Watts: watts}, watts >= 0
			}) {
				told += len(cmd.Drew.Devices)
				c.do(cmd)
			}
		}
		return told
	}
	for i, tt := range []struct {
		looks     int
		watts     int64
		told      int
		booked    int64 // at the board
		estimated bool
	}{
		{2, 90, 0, -1, true},
		{1, 90, 1, 90, false},
		{12, 93, 0, 90, false}, // a small error has yet to add up
		{6, 200, 1, 200, false},
		{2, -1, 0, 200, false}, // a moment without a figure
		{1, -1, 1, -1, true},
	} {
		if told := look(tt.looks, tt.watts); told != tt.told {
			t.Errorf("%d: told of %d devices, want %d", i, told, tt.told)
		}
		if now := c.s.Book.Open.Of("n1/0"); now.Estimated != tt.estimated || (tt.booked >= 0 && now.Watts != tt.booked) {
			t.Errorf("%d: %d W, estimated %v", i, now.Watts, now.Estimated)
		}
		if c.s.Book.Open.Of("n1/1").Estimated {
			t.Errorf("%d: what is simulated is estimated", i)
		}
	}
}
