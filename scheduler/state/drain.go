package state

import (
	"slices"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// NodesDrained is a person's order to take nodes out of work. It replaces an earlier one.
type NodesDrained struct {
	Nodes  []workload.NodeID `json:"nodes"`
	Reason string            `json:"reason,omitempty"`
	DrainTerms
}

// DrainTerms say how nodes are emptied, and what they do then.
type DrainTerms struct {
	// Within is how long after its turn has come a node shall be empty; nil: jobs run to their end.
	Within *time.Duration `json:"within,omitempty"`
	Update bool           `json:"update,omitempty"`
	Reboot bool           `json:"reboot,omitempty"`
	// Stay keeps the node drained after its test.
	Stay bool `json:"stay,omitempty"`
	// AtOnce is how many nodes of the order leave work together; 0: all.
	AtOnce int `json:"at_once,omitempty"`
}

// Serviced reports whether the node has work of its own to do once it is empty.
func (t DrainTerms) Serviced() bool { return t.Update || t.Reboot }

// NodesResumed gives nodes back to work: it ends their drains and forgets their strikes.
type NodesResumed struct {
	Nodes  []workload.NodeID `json:"nodes"`
	Reason string            `json:"reason,omitempty"`
}

// NodeServiced is a node's account of its maintenance.
type NodeServiced struct {
	Node  workload.NodeID      `json:"node"`
	Order uint64               `json:"order"`
	Step  workload.ServiceStep `json:"step"`
	Text  string               `json:"text,omitempty"`
}

// Drain is the order that a node is under. Instants are of the real clock.
type Drain struct {
	DrainTerms
	Order  uint64 `json:"order"` // log index
	Reason string `json:"reason,omitempty"`
	By     string `json:"by"`
	// Step stays StepDraining until the node reports; see StepOf.
	Step     workload.ServiceStep `json:"step"`
	Text     string               `json:"text,omitempty"`
	Since    workload.Instant     `json:"since"` // of Step
	Deadline workload.Instant     `json:"deadline,omitempty"`
	GPUs     []workload.DeviceID  `json:"gpus,omitempty"` // see workload.Service
}

// Drained reports whether a person's order keeps work off the node now.
func (n Node) Drained() bool { return n.Drain != nil && n.Drain.Step != workload.StepWaiting }

// Service is the node's part of its drain; nil where it has none.
func (n Node) Service() *workload.Service {
	if !n.Drained() || !n.Drain.Serviced() {
		return nil
	}
	return &workload.Service{Order: n.Drain.Order, Update: n.Drain.Update, Reboot: n.Drain.Reboot, GPUs: n.Drain.GPUs}
}

// inherit keeps what a node's own account does not tell. A reboot may have cured it.
func (n *Node) inherit(old Node) {
	n.Drain = old.Drain
	if old.Boot == n.Boot {
		n.Strikes = old.Strikes
	}
}

// JobsOn lists the jobs that may have a rank on a node, ascending.
func (s *State) JobsOn(n Node) []workload.JobID { return s.jobsOn(n) }

// Emptied reports whether a drained node has no job any more, so that its miners stop too.
func (s *State) Emptied(n Node) bool {
	return n.Drained() && !slices.ContainsFunc(n.Devices, func(id workload.DeviceID) bool { return s.Devices.At(id).Assigned.Kind == workload.Training })
}

// StepOf says how far the drain of a node is.
func (s *State) StepOf(n Node) workload.ServiceStep {
	works := func(id workload.DeviceID) bool {
		d := s.Devices.At(id)
		return d.Local() && d.Use.Kind != workload.Offline && (d.Busy || d.Leaving != 0 || d.Assigned.Kind != workload.Parked)
	}
	if n.Drain.Step == workload.StepDraining && !slices.ContainsFunc(n.Devices, works) {
		return workload.StepDrained
	}
	return n.Drain.Step
}

// NodeClosed says why a node takes no new job.
func (s *State) NodeClosed(n Node, wall workload.Instant) (workload.Reason, bool) {
	if n.Drained() {
		return workload.Why(workload.CodeDrain, s.nodeFigure(n.ID), workload.Name("reason", n.Drain.Reason)), true
	}
	if i := slices.IndexFunc(n.Drivers, workload.DriverStatus.Stops); i >= 0 {
		return workload.Why(workload.CodeNodeFault, s.nodeFigure(n.ID), workload.Name("failed", n.Drivers[i].Driver)), true
	}
	if v := s.Verdict(n, wall); v.Closed {
		return workload.Why(workload.CodeNodeFault, s.nodeFigure(n.ID), workload.Count("quick failures", int64(v.Strikes))), true
	}
	return workload.Reason{}, false
}

// closedTo reports whether a plan that was decided before may no longer put a device to a use.
func (s *State) closedTo(id workload.DeviceID, use workload.UseKind) bool {
	if use == workload.Parked || s.Agreed() < Version11 {
		return false
	}
	n := s.Nodes.At(id.Node())
	if use == workload.Mining {
		return s.Emptied(n) && s.Devices.At(id).Local()
	}
	return n.Drained() || slices.ContainsFunc(n.Drivers, workload.DriverStatus.Stops)
}

// orderable refuses a list unless all its nodes can take a new order.
func (s *State) orderable(nodes []workload.NodeID) *workload.Error {
	if len(nodes) == 0 {
		return workload.Errorf(workload.Invalid, "no node is named").Hint("sluice node list")
	}
	for _, id := range nodes {
		n, ok := s.Nodes.Get(id)
		switch {
		case !ok:
			return workload.Errorf(workload.NotFound, "there is no node %.80q", id).Hint("sluice node list")
		case n.Drain != nil && n.Drain.Step == workload.StepUpdating && !n.Silent:
			return workload.Errorf(workload.Conflict, "node %s runs its update command", id).Hint("wait for it with sluice node wait %s, or end the command on the node", id)
		}
	}
	return nil
}

func (s *State) applyDrain(c NodesDrained, by string) Result {
	switch {
	case c.Within != nil && (*c.Within < 0 || c.Within.Milliseconds() > int64(MaxLeap)):
		return refuse(workload.Errorf(workload.Invalid, "the time to drain within must be between 0 and a year"))
	case c.AtOnce < 0:
		return refuse(workload.Errorf(workload.Invalid, "the number of nodes at once must not be negative"))
	case (c.AtOnce > 0 || c.Stay) && !c.Serviced():
		return refuse(workload.Errorf(workload.Invalid, "nodes take turns, or stay drained after a test, only with an update or a reboot").Hint("add --update or --reboot"))
	}
	if err := s.orderable(c.Nodes); err != nil {
		return refuse(err)
	}
	for _, id := range c.Nodes {
		s.setDrain(id, &Drain{DrainTerms: c.DrainTerms, Order: s.Index, Reason: c.Reason, By: by, Step: workload.StepWaiting, Since: s.Wall})
	}
	s.takeTurns()
	return Result{}
}

func (s *State) applyResume(c NodesResumed) Result {
	if err := s.orderable(c.Nodes); err != nil {
		return refuse(err)
	}
	for _, id := range c.Nodes {
		s.setDrain(id, nil)
		s.setStrikes(id, nil)
	}
	s.takeTurns()
	return Result{}
}

func (s *State) applyServiced(c NodeServiced) Result {
	n := s.Nodes.At(c.Node)
	if order := n.Service(); order == nil || order.Order != c.Order {
		return Result{} // a person has decided anew meanwhile
	}
	d := *n.Drain
	if d.Step != c.Step {
		d.Since = s.Wall
	}
	switch c.Step {
	case workload.StepUpdating, workload.StepRebooting, workload.StepTesting, workload.StepFailed:
		d.Step, d.Text = c.Step, c.Text
		s.setDrain(c.Node, &d)
	case workload.StepDone:
		s.setDrain(c.Node, nil)
		if d.Stay {
			s.setDrain(c.Node, &Drain{Order: d.Order, Reason: d.Reason, By: d.By, Step: workload.StepDraining, Since: s.Wall})
		}
		s.setStrikes(c.Node, nil)
		s.takeTurns()
	default:
		return refuse(workload.Errorf(workload.Invalid, "%.40q is no step of a maintenance", c.Step))
	}
	return Result{}
}

func (s *State) setDrain(id workload.NodeID, d *Drain) {
	n := s.Nodes.At(id)
	n.Drain, n.Touched = d, s.Index
	s.putNode(n)
}

// takeTurns begins the drains that wait, by the names of their nodes. One failed node halts
// its order: a bad update must not reach the others.
func (s *State) takeTurns() {
	out, halted := map[uint64]int{}, map[uint64]bool{}
	var waiting []workload.NodeID
	for id, n := range s.Nodes.All() { // counted, and sorted below
		switch d := n.Drain; {
		case d == nil:
		case d.Step == workload.StepWaiting:
			waiting = append(waiting, id)
		case d.Serviced():
			out[d.Order]++
			halted[d.Order] = halted[d.Order] || d.Step == workload.StepFailed
		}
	}
	slices.Sort(waiting)
	for _, id := range waiting {
		n := s.Nodes.At(id)
		d := *n.Drain
		if halted[d.Order] || (d.AtOnce > 0 && out[d.Order] >= d.AtOnce) {
			continue
		}
		out[d.Order]++
		d.Step, d.Since = workload.StepDraining, s.Wall
		if d.Within != nil {
			d.Deadline = max(s.Wall.Add(*d.Within), 1)
		}
		for _, dev := range n.Devices {
			g := s.Devices.At(dev)
			if d.Serviced() && g.Kind == workload.GPU && g.Use.Kind != workload.Offline && (g.Health == workload.Healthy || g.Code == workload.FaultDriver) {
				d.GPUs = append(d.GPUs, dev)
			}
		}
		s.setDrain(id, &d)
	}
}
