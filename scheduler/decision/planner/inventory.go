package planner

import (
	"maps"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/workload"
)

// placeDevices lists the devices in the form that Place needs.
func (dw *dwell) placeDevices(last *Board) []decide.Device {
	if old := last.dwell; old != nil && old.inventory.layout == dw.inventory.layout &&
		slices.Equal(old.locked, dw.locked) && maps.Equal(old.survivors(), dw.survivors()) {
		return last.Inventory.Devices
	}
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

func (dw *dwell) nodeShapes(ci int) []decide.NodeShape {
	c := &dw.inventory.classes[ci]
	out := make([]decide.NodeShape, 0, c.nodeCount)
	for _, i := range c.devices { // The devices of a node follow one another.
		if node := dw.inventory.units[i].node; len(out) == 0 || out[len(out)-1].Node != node {
			out = append(out, decide.NodeShape{Node: node})
		}
		shape := &out[len(out)-1]
		shape.Total++
		if !dw.locked[i] {
			shape.Free++
		}
	}
	return out
}
