package nodeplan

import (
	"maps"
	"math"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/power"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// Room says when the caps have no room for a node's replicas, or for its guest's work without a loan. Like Shares, it
// depends on what the other nodes do.
type Room struct {
	curfews []workload.Curfew
	guest   *workload.GuestOrder
}

// Equal reports whether a node that knows one room knows the other.
func (r Room) Equal(other Room) bool {
	a, b := r.guest, other.guest
	sameOrder := a == b || (a != nil && b != nil && slices.Equal(a.Closed, b.Closed) && slices.Equal(a.Evict, b.Evict) && a.Grace == b.Grace &&
		slices.Equal(a.ClosedWhileMining, b.ClosedWhileMining) && a.Draining == b.Draining)
	return sameOrder && slices.Equal(r.curfews, other.curfews)
}

// always is a window without edges. The first and the last window of a room are open in the same way, so that a room
// stays equal while time passes.
var always = workload.Window{Until: math.MaxInt64}

// RoomOf returns a node's room under the caps of its site, hall and rack.
func (o *Outlook) RoomOf(v *state.View, id workload.NodeID) Room {
	return o.on(v).roomOf(v.Nodes.At(id))
}

func (o outlookView) roomOf(node state.Node) (room Room) {
	if _, has := workload.GuestDriver(node.Drivers); has {
		room.guest = o.guestOrder(node)
	}
	replicas := o.replicasOn(node)
	if room.guest == nil && len(replicas) == 0 {
		return room
	}
	for _, z := range o.zonesOf(node) {
		r := o.room(z)
		for _, job := range replicas {
			for _, w := range r.curfews[job] {
				room.curfews = append(room.curfews, workload.Curfew{Job: job, Window: w})
			}
		}
		if room.guest != nil {
			room.guest.Closed = append(room.guest.Closed, r.closed...)
			room.guest.ClosedWhileMining = append(room.guest.ClosedWhileMining, r.closedWhileMining[node.ID]...)
			room.guest.Evict = append(room.guest.Evict, r.evict[node.ID]...)
		}
	}
	return room
}

// guestOrder returns what the planner's decisions mean for a node's guest. An open node would give the guest what
// the planner has just denied its loan.
func (o outlookView) guestOrder(node state.Node) *workload.GuestOrder {
	order := &workload.GuestOrder{OpenWhileMining: true, Draining: node.Drained()}
	closed := o.restsByDecision(node)
	for _, svc := range o.lendersOf(node) {
		order.Grace = max(order.Grace, min(svc.Spec.Job.Checkpoint.Grace, o.view.Policy.Cluster().MaxGrace))
		for _, id := range svc.Replicas {
			j := o.view.Jobs.Ref(id)
			if j == nil || j.Phase != workload.Queued || !slices.Contains(refusals, j.Reason.Code) || !o.view.MayLend(j, node.ID) {
				continue
			}
			closed = true
			if j.Reason.Code == workload.CodeCap && len(o.view.BoundNodes(j)) == 1 { // It would adopt this node's work.
				order.Evict = []workload.Window{always}
			}
		}
	}
	if closed {
		order.Closed = []workload.Window{always}
	}
	return order
}

// refusals are the reasons for which a loan waits although its node may rest.
var refusals = []workload.Code{workload.CodeBudget, workload.CodeQuota, workload.CodePrice, workload.CodeUnprofit, workload.CodePreempted,
	workload.CodeCap, workload.CodeOffer, workload.CodePeak, workload.CodeEnergyQuota, workload.CodeNotice}

// lendersOf returns the services that lend nodes of this size to the node's guest, in no order.
func (o outlookView) lendersOf(node state.Node) (services []state.Service) {
	for _, svc := range o.view.Services {
		if svc.Spec.Lend != nil && workload.Lends(node.Drivers, svc.Spec.Lend.To) == svc.Spec.Job.Gang.GPUs {
			services = append(services, svc)
		}
	}
	return services
}

// restsByDecision reports whether a node's GPUs rest for a reason that a guest's work would defeat.
func (o outlookView) restsByDecision(node state.Node) bool {
	return node.Drained() || slices.ContainsFunc(node.Devices, func(id workload.DeviceID) bool {
		return o.view.Devices.Ref(id).Intent() == state.IntentClosed
	})
}

func (o outlookView) replicasOn(node state.Node) (jobs []workload.JobID) {
	if len(o.view.Services) == 0 {
		return nil
	}
	for _, id := range node.Devices {
		if d := o.view.Devices.Ref(id); o.hasReplica(d) && !slices.Contains(jobs, d.Assigned.Job) {
			jobs = append(jobs, d.Assigned.Job)
		}
	}
	return jobs
}

func (o outlookView) hasReplica(d *state.Device) bool {
	return d.Assigned.Kind == workload.Training && o.view.Jobs.Has(d.Assigned.Job) && o.view.Jobs.Ref(d.Assigned.Job).Spec.Replica != nil
}

// zoneRoom is the room of all nodes under one cap.
type zoneRoom struct {
	curfews map[workload.JobID][]workload.Window
	evict   map[workload.NodeID][]workload.Window
	closed  []workload.Window

	closedWhileMining map[workload.NodeID][]workload.Window
}

// room goes through the windows of a zone's cap. An open node may draw its full power at any moment, so resting
// nodes stay open only where all of them fit, and of the mining nodes as many as fit beside them. After all miners,
// a guest's work without a loan gives way, and then the replicas, the newest first.
func (o outlookView) room(z zone) *zoneRoom {
	if r, known := o.rooms[z]; known {
		return r
	}
	r := &zoneRoom{curfews: map[workload.JobID][]workload.Window{}, evict: map[workload.NodeID][]workload.Window{}}
	r.closedWhileMining = map[workload.NodeID][]workload.Window{}
	o.rooms[z] = r
	fixed, mining, idle := o.draw(z)
	rises := o.rises(z)
	jobs, nodes := slices.Sorted(maps.Keys(rises.replicas)), slices.Sorted(maps.Keys(rises.occupied))
	nodes = slices.DeleteFunc(nodes, func(id workload.NodeID) bool { return len(o.lendersOf(o.view.Nodes.At(id))) == 0 })
	unlent := int64(0)
	for _, watts := range rises.occupied { // It is a sum, so order does not matter.
		unlent += watts
	}
	miningNodes := slices.Sorted(maps.Keys(rises.mining))
	allOpen := fixed + mining + rises.resting
	for _, id := range miningNodes {
		allOpen += rises.mining[id]
	}
	w := always
	for _, edge := range append(o.view.Policy.CapEdges(z.site, o.At, o.At+BanHorizon), always.Until) {
		w.Until = edge
		at := max(w.From, o.At)
		if limit, _ := o.limitAlone(z, at); limit >= 0 {
			if fixed+mining+rises.resting > limit {
				r.closed = withWindow(r.closed, w)
			}
			giveWay(r.closedWhileMining, miningNodes, rises.mining, allOpen-limit, w)
			giveWay(r.curfews, jobs, rises.replicas, fixed+idle-limit, w)
		}
		if limit, _ := o.limit(o.view.Policy, z, at); limit >= 0 { // This holds under a leader too, so a meter's fallback does not count.
			giveWay(r.evict, nodes, rises.occupied, fixed+idle+unlent-limit, w)
		}
		w.From = edge
	}
	return r
}

// giveWay adds a window to the last of some loads, until they make up for an excess.
func giveWay[K comparable](windows map[K][]workload.Window, loads []K, watts map[K]int64, excess int64, w workload.Window) {
	for i := len(loads) - 1; i >= 0 && excess > 0; i-- {
		windows[loads[i]] = withWindow(windows[loads[i]], w)
		excess -= watts[loads[i]]
	}
}

// zoneRises is what work adds to a zone's draw at rest, at the meter.
type zoneRises struct {
	replicas map[workload.JobID]int64
	// resting is what guests could add on all GPUs without an order, and occupied the part that they use already.
	resting  int64
	occupied map[workload.NodeID]int64
	// mining is what Slurm's jobs could draw beyond the miners that yield to them.
	mining map[workload.NodeID]int64
}

func (o outlookView) rises(z zone) zoneRises {
	r := zoneRises{replicas: map[workload.JobID]int64{}, occupied: map[workload.NodeID]int64{}, mining: map[workload.NodeID]int64{}}
	for _, d := range o.view.Devices.All() { // These are sums, so order does not matter.
		if !z.holds(&d) || d.Kind != workload.GPU {
			continue
		}
		rating := o.view.Rate(o.view.Policy, &d)
		if o.hasReplica(&d) {
			r.replicas[d.Assigned.Job] += power.Of(&d, rating, power.Ordered, o.At).Stoppable
		} else if guest, has := workload.GuestDriver(o.view.Nodes.At(d.Node).Drivers); has && d.Assigned.Kind == workload.Parked {
			rise := power.Of(&d, rating, power.Working, o.At).Stoppable
			r.resting += rise
			if o.view.UsedByGuest(&d) {
				r.occupied[d.Node] += rise
			}
		} else if guest.Driver == string(workload.GuestSlurm) && d.Assigned.Kind == workload.Mining {
			r.mining[d.Node] += max(power.Of(&d, rating, power.Working, o.At).Total()-power.Of(&d, rating, power.Ordered, o.At).Total(), 0)
		}
	}
	return r
}

// withWindow appends a window. It joins one that follows at once, and the last that a plan has room for.
func withWindow(list []workload.Window, w workload.Window) []workload.Window {
	if n := len(list); n > 0 && (list[n-1].Until == w.From || n == maxWindows) {
		list[n-1].Until = w.Until
		return list
	}
	return append(list, w)
}
