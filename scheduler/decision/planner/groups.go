package planner

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// groupKey is all that confines a gang. Caps and mining figures divide a group into classes, which a gang may span.
type groupKey struct {
	site     workload.SiteName
	hall     workload.HallName
	model    workload.ModelName
	devices  string
	memory   int64
	nodeSize int
	// The flags are those of classKey. They are temporary, so a submission leaves them unset.
	noTrain, slow, occupied bool
}

func groupKeyOf(d *state.Device, nodeSize int) groupKey {
	return groupKey{site: d.Site, hall: d.Hall, model: d.Model, devices: market.DeviceClassOf(d.Device), memory: d.Memory, nodeSize: nodeSize}
}

// nodeSizes keeps the last node's size for each kind of device, so that a pass over the fleet counts each node once.
type nodeSizes struct {
	node   workload.NodeID
	byKind map[workload.DeviceKind]int
}

func (s *nodeSizes) of(v *state.View, d *state.Device) int {
	if s.byKind == nil {
		s.byKind = map[workload.DeviceKind]int{}
	}
	if s.node != d.Node {
		s.node = d.Node
		clear(s.byKind)
	}
	size, known := s.byKind[d.Kind]
	if !known {
		size = v.NodeSize(d.Node, d.Kind)
		s.byKind[d.Kind] = size
	}
	return size
}

// placementGroup is a set of classes that suit the same jobs. Both lists ascend.
type placementGroup struct {
	classes []int
	devices []int
}

// addGroups sorts the cohorts into groups, and marks those that share a node.
func (l *layout) addGroups(v *state.View) {
	numbers := map[groupKey]int{}
	for ci := range l.cohorts {
		c := &l.cohorts[ci]
		key := groupKeyOf(v.Devices.Ref(l.devices[c.devices[0]]), c.key.nodeSize)
		key.noTrain, key.slow, key.occupied = c.key.noTrain, c.key.slow, c.key.occupied
		c.group = numberOf(numbers, key) - 1
		if c.group == len(l.groups) {
			l.groups = append(l.groups, placementGroup{classes: []int{ci}, devices: slices.Clip(c.devices)})
			continue
		}
		g := &l.groups[c.group]
		c.inGroup = len(g.classes)
		g.classes = append(g.classes, ci)
		g.devices = append(g.devices, c.devices...)
	}
	for _, g := range l.groups {
		if len(g.classes) == 1 {
			continue
		}
		slices.Sort(g.devices)
		for n, i := range g.devices[1:] {
			if a, b := l.units[g.devices[n]], l.units[i]; a.node == b.node && a.class != b.class {
				l.cohorts[a.class].sharesNodes = true
				l.cohorts[b.class].sharesNodes = true
			}
		}
	}
}

// groupOf returns the group of a class.
func (l *layout) groupOf(class int) *placementGroup { return &l.groups[l.cohorts[class].group] }

// groupAt returns the number of a device's group.
func (l *layout) groupAt(device int) int { return l.cohorts[l.units[device].class].group }

// trainsOn reports whether a job may run on a group.
func (s *inventory) trainsOn(spec *workload.Spec, g placementGroup) bool {
	return s.trains(spec, s.classes[g.classes[0]])
}

// sum adds up a figure that is given by class.
func (g *placementGroup) sum(byClass []int) (n int) {
	for _, ci := range g.classes {
		n += byClass[ci]
	}
	return n
}

// countIn counts the devices that belong to a class.
func (l *layout) countIn(class int, devices []int) (n int) {
	for _, i := range devices {
		if l.units[i].class == class {
			n++
		}
	}
	return n
}

// nodesOf lists the nodes of some devices, ascending.
func (l *layout) nodesOf(devices []int) (nodes []int) {
	for _, i := range devices {
		nodes = append(nodes, l.units[i].node)
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// withWholeNodes returns a gang's devices, or all of their group on its nodes if it has fixed ones.
func (l *layout) withWholeNodes(devices, nodes []int) []int {
	if len(nodes) == 0 {
		return devices
	}
	return slices.DeleteFunc(slices.Clone(l.groups[l.groupAt(devices[0])].devices), func(i int) bool { return !contains(nodes, l.units[i].node) })
}

// segment is what a gang takes of one class.
type segment struct {
	class, width int
	money        market.Money     // money is that of one device.
	on           []decide.NodeUse // on is nil if the solver chooses the nodes.
}

// segmentsOn divides a job's devices by class, ascending.
func (ps *paces) segmentsOn(j *state.Job, devices []int) []segment {
	var segments []segment
	for _, i := range devices {
		u := ps.inventory.units[i]
		at, found := slices.BinarySearchFunc(segments, u.class, func(s segment, class int) int { return s.class - class })
		if !found {
			money, _ := ps.jobMoney(j, u.class)
			segments = slices.Insert(segments, at, segment{class: u.class, money: money})
		}
		segments[at].width++
		segments[at].on = addNodeUse(segments[at].on, u.node)
	}
	return segments
}

// segments returns what the offer takes of each class.
func (o *offer) segments() []segment {
	if o.pinned != nil {
		return o.pinned
	}
	return []segment{{class: o.class, width: o.width, money: o.money}}
}

// in returns the offer with the figures of one of its classes.
func (o *offer) in(class int) offer {
	at, found := slices.BinarySearchFunc(o.pinned, class, func(s segment, class int) int { return s.class - class })
	if !found {
		return *o
	}
	return offer{job: o.job, class: class, width: o.width, money: o.pinned[at].money, flex: o.flex, pinned: o.pinned}
}

// takeFrom subtracts the offer from the free devices of each class. It changes nothing if they are too few.
func (o *offer) takeFrom(free []int) bool {
	if slices.ContainsFunc(o.segments(), func(s segment) bool { return s.width > free[s.class] }) {
		return false
	}
	for _, s := range o.segments() {
		free[s.class] -= s.width
	}
	return true
}

// classSizes counts the devices of each class.
func (s *inventory) classSizes() []int {
	sizes := make([]int, len(s.classes))
	for ci, c := range s.classes {
		sizes[ci] = len(c.devices)
	}
	return sizes
}

// wattsAboveIdle returns what some segments add to the draw.
func (s *inventory) wattsAboveIdle(segments []segment) (watts int64) {
	for _, part := range segments {
		watts += int64(part.width) * max(part.money.Watts-s.classes[part.class].idle.Watts, 0)
	}
	return watts
}

// surplus returns what some segments net beyond the best other use of their devices, per hour.
func (v *values) surplus(segments []segment) (sum workload.Rate) {
	for _, s := range segments {
		sum += workload.Rate(s.width) * min(v.gain(s.money, s.class), maxBidMicro)
	}
	return sum
}
