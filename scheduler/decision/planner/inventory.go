package planner

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/workload"
)

// placeDevices lists the devices in the form that Place needs.
func (dw *dwell) placeDevices() []decide.Device {
	out := slices.Grow([]decide.Device(nil), len(dw.inventory.units))
	for i, u := range dw.inventory.units {
		out = append(out, decide.Device{Class: u.class, Node: u.node, Rack: u.rack, Island: u.island, Dwell: dw.locked[i]})
	}
	for i, job := range dw.survivors() { // Each device is independent, so order does not matter.
		out[i].Was = job
	}
	return out
}

// problemClasses lists the classes with the devices that may move.
func (dw *dwell) problemClasses() []decide.Class {
	out := slices.Grow([]decide.Class(nil), len(dw.inventory.classes))
	for i, c := range dw.inventory.classes {
		out = append(out, decide.Class{Zone: c.key.zone, NodeSize: int64(c.key.nodeSize), Devices: int64(len(c.devices)),
			Resting: dw.resting(c), IdleWatts: c.idle.Watts, Trainable: c.trainable(), Nodes: dw.nodeShapes(i)})
	}
	return out
}

// resting counts the parked devices of a class that their dwell keeps parked.
func (dw *dwell) resting(c class) int64 {
	n := int64(0)
	for _, i := range c.devices {
		if dw.locked[i] && dw.inventory.states[i].Assigned.Kind == workload.Parked {
			n++
		}
	}
	return n
}

func (dw *dwell) nodeShapes(i int) []decide.NodeShape {
	var out []decide.NodeShape
	at := map[int]int{}
	for _, dev := range dw.inventory.classes[i].devices {
		node := dw.inventory.units[dev].node
		j, ok := at[node]
		if !ok {
			j = len(out)
			at[node] = j
			out = append(out, decide.NodeShape{Node: node})
		}
		out[j].Total++
		if !dw.locked[dev] {
			out[j].Free++
		}
	}
	slices.SortFunc(out, func(a, b decide.NodeShape) int { return cmp.Compare(a.Node, b.Node) })
	return out
}
