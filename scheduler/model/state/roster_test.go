package state

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestARosterFollowsItsViews(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := New()
		var roster Roster
		for range 30 {
			node := Node{ID: workload.NodeID(fmt.Sprint("n", rapid.IntRange(0, 3).Draw(t, "node")))}
			for _, id := range s.Nodes.At(node.ID).Devices {
				s.Devices.Delete(id)
			}
			s.Nodes.Delete(node.ID)
			for slot := range rapid.IntRange(0, 2).Draw(t, "devices") {
				id := workload.NewDeviceID(node.ID, slot)
				node.Devices = append(node.Devices, id)
				s.Devices.Put(id, Device{Device: workload.Device{ID: id}, Node: node.ID})
				s.Nodes.Put(node.ID, node)
			}
			earlier, saved := roster, slices.Clone(roster.Devices)
			roster.Update(s.View())
			var want []*Device
			for _, id := range s.DeviceIDs() {
				want = append(want, s.Devices.Ref(id))
			}
			if !slices.Equal(roster.Devices, want) {
				t.Fatalf("got the devices %v, want %v", roster.Devices, want)
			}
			if !slices.Equal(earlier.Devices, saved) {
				t.Fatalf("an earlier copy: got %v, want %v", earlier.Devices, saved)
			}
			for at, id := range s.NodeIDs() {
				if got := roster.Nodes[at]; got != s.Nodes.Ref(id) || roster.DevicesOf(at)[0].Node != id {
					t.Fatalf("node %d: got %+v, want the view's %s", at, got, id)
				}
			}
		}
	})
}

func TestARosterSaysWhetherItsOrderHasChanged(t *testing.T) {
	c := founded(t)
	var r Roster
	expect.Equal(t, "at first", r.Update(New().View()), false)
	expect.Equal(t, "with new nodes", r.Update(c.s.View()), false)
	earlier := r
	c.silence("a")
	expect.Equal(t, "after a silence", r.Update(c.s.View()), true)
	expect.Equal(t, "silent", r.Nodes[0].Silent, true)
	expect.Equal(t, "use", r.Devices[0].Use, useUnknown)
	expect.Equal(t, "silent in an earlier copy", earlier.Nodes[0].Silent, false)
	c.register("b", 3)
	expect.Equal(t, "with a new device", r.Update(c.s.View()), false)
}
