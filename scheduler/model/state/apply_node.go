package state

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/workload"
)

// applyNode takes a node's own account of itself. What it says runs is the
// truth; what the state believed and the node does not confirm no longer runs.
func (s *State) applyNode(c NodeRegistered) Result {
	if !workload.ValidName(string(c.Node)) {
		return refuse(workload.Errorf(workload.Invalid, "%q is not a node name: use 1 to 63 lower-case letters, digits or hyphens", c.Node))
	}
	if err := s.CheckMachine(c); err != nil {
		return refuse(err)
	}
	s.forgetClones(func(clone Clone) bool { return s.isMachine(clone, c.Boot, c.Host) }) // It has a name of its own now.
	if slices.Contains(s.Leaving, c.Node) {                                              // it was let in again
		s.Leaving = slices.DeleteFunc(slices.Clone(s.Leaving), func(id workload.NodeID) bool { return id == c.Node })
	}
	s.clearMovePermission(c)
	s.applyJobRuns(c) // A reboot ends only the runs whose end the node has not recorded.
	old, known := s.Nodes.Get(c.Node)
	rebooted := known && old.Boot != c.Boot
	node := Node{ID: c.Node, Site: c.Site, Hall: c.Hall, Rack: c.Rack, Boot: c.Boot, Instance: c.Instance,
		Version: c.Version, Address: c.Address, Sim: c.Sim, LastSeq: old.LastSeq, Devices: slices.Clone(old.Devices), Drivers: c.Drivers, Paces: c.Paces, Machine: c.Machine, Touched: s.Index}
	node.Host, node.Agent = c.Host, c.Agent
	node.Abilities = c.Abilities
	if s.Has(FeatureRegistrations) {
		node.Registered = s.Index
	}
	node.inherit(old)
	if node.Agent.Has(FeatureStoredFiles) { // An older agent would never reopen a full share.
		node.Shares, node.Forgotten, node.Shortage = old.Shares, old.Forgotten, old.Shortage
	}
	if old.fencedNow() && !rebooted {
		node.Fenced, node.FencedBy = old.Fenced, old.FencedBy
		node.FencedAtRest = old.FencedAtRest
	}

	running := map[workload.DeviceID]Running{}
	for _, r := range c.Running {
		for _, id := range r.Devices {
			running[id] = r
		}
	}
	present := map[workload.DeviceID]bool{}
	for _, desc := range c.Devices {
		if slot := desc.ID.Slot(); slot < 0 || desc.ID != workload.NewDeviceID(c.Node, slot) {
			continue // a node speaks only for its own devices, each under its one name
		}
		if s.predatesBoard(&desc) {
			continue
		}
		present[desc.ID] = true
		d, seen := s.Devices.Get(desc.ID)
		if !seen {
			node.Devices = append(node.Devices, desc.ID)
			d = Device{Use: workload.Use{Kind: workload.Parked}, Assigned: workload.Use{Kind: workload.Parked},
				Epoch: workload.Epoch(s.Index), AssignedAt: s.At, Reason: workload.Why(workload.CodeNew), Intended: s.LoggableIntent(IntentUndecided)}
		}
		if d.UUID != desc.UUID {
			d.Measured, d.Readings = nil, nil // another piece of hardware in its place
			d.clearFailures()
		}
		d.Device = s.Dated(desc)
		d.setLocation(node)
		r, runs := running[desc.ID]
		d.Busy, d.Pid, d.StoredWatts = runs, 0, 0
		switch {
		case node.fencedNow():
			d.Use = workload.Use{Kind: workload.Unknown}
		case runs && r.Epoch == d.Epoch && s.mayRun(d):
			d.Use, d.Pid = d.Assigned, r.Pid
		case runs || d.Assigned.Kind != workload.Parked:
			d.Use = workload.Use{Kind: workload.Draining}
		default:
			d.Use = workload.Use{Kind: workload.Parked}
		}
		if !node.fencedNow() {
			s.closeGap(&d)
		}
		s.put(d)
	}
	slices.SortFunc(node.Devices, func(a, b workload.DeviceID) int { return cmp.Compare(a.Slot(), b.Slot()) })
	s.putNode(node)
	for _, id := range node.Devices {
		if !present[id] {
			d := s.Devices.At(id)
			d.Use, d.Busy, d.Note = workload.Use{Kind: workload.Offline}, false, "its driver no longer lists it"
			s.put(d)
		}
	}
	if rebooted {
		for _, id := range s.jobsOn(node) {
			s.endHere(id, c.Node, "reboot")
		}
	}
	return Result{}
}

// mayRun reports whether a workload may run on the device under its epoch.
func (s *State) mayRun(d Device) bool {
	switch d.Assigned.Kind {
	case workload.Mining:
		return true
	case workload.Training:
		a, ok := s.current(d.Assigned.Job)
		return ok && a.Phase != workload.Reserved && d.holds(d.Assigned.Job, a)
	}
	return false
}

// jobsOn lists the jobs whose newest attempt may have a rank on a node,
// ascending.
func (s *State) jobsOn(node Node) []workload.JobID {
	var ids []workload.JobID
	for _, dev := range node.Devices {
		d := s.Devices.At(dev)
		if d.Assigned.Kind == workload.Training {
			ids = append(ids, d.Assigned.Job)
		}
		if d.Leaving != 0 {
			ids = append(ids, d.Leaving)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// endHere ends the part of a job's attempt that ran on a node and cannot run
// any more.
func (s *State) endHere(id workload.JobID, node workload.NodeID, cause string) {
	if a, ok := s.current(id); ok && !a.Phase.Final() {
		s.endedOn(id, a.Number, node, ending{lost: true, cause: cause})
	}
}

// Dated returns a node's description of a device as the state holds it, with a start for each condition.
func (s *State) Dated(desc workload.Device) workload.Device {
	if desc.Conditions != nil {
		desc.Conditions = desc.Conditions.Dated(s.Devices.At(desc.ID).Conditions, s.Wall)
	}
	return desc
}

func (s *State) applyDevices(c DevicesChanged) Result {
	s.setAgent(c.Node, c.Agent)
	s.setAbilities(c.Node, c.Abilities)
	node, ok := s.Nodes.Get(c.Node)
	if !ok {
		return refuse(workload.Errorf(workload.NotFound, "node %s is not registered", c.Node))
	}
	if c.Drivers != nil {
		node.Drivers = c.Drivers
		s.putNode(node)
	}
	for _, desc := range c.Devices {
		if d, seen := s.Devices.Get(desc.ID); seen && d.Node == c.Node && !s.predatesBoard(&desc) {
			d.Device = s.Dated(desc)
			d.setLocation(node)
			s.put(d)
		}
	}
	for _, m := range c.Measured {
		if d, seen := s.Devices.Get(m.Device); seen && d.Node == c.Node && len(m.Rates) <= MeasuredKept {
			d.Measured = m.Rates
			s.put(d)
		}
	}
	return Result{}
}

// MeasuredKept is how many figures of one device the state holds.
const MeasuredKept = 16

// applySilent marks nodes unknown. A gang that was only being assembled there
// is given up at once: none of its ranks has been released to start.
func (s *State) applySilent(c NodesSilent) Result {
	var unseen []ledger.Recovered
	for _, id := range c.Nodes {
		node, ok := s.Nodes.Get(id)
		if !ok || node.Silent {
			continue
		}
		node.Silent = true
		s.putNode(node)
		if s.Vacated(&node) {
			s.parkDeparted(node)
		}
		for _, dev := range node.Devices {
			d := s.Devices.At(dev)
			if d.Use.Kind != workload.Offline {
				if heard, known := c.Heard[id]; known {
					unseen = append(unseen, s.openGapSince(&d, heard)...)
				}
				d.Use = workload.Use{Kind: workload.Unknown}
				s.put(d)
			}
		}
		for _, job := range s.jobsOn(node) {
			a, ok := s.current(job)
			if ok && a.Phase == workload.Reserved {
				s.finish(job, workload.Lost, workload.Why(workload.CodeSilent, s.nodeFigure(id)))
			}
		}
	}
	if len(unseen) > 0 {
		s.recoverLoads(unseen, takenBack)
		s.recoverTargets(unseen, takenBack)
	}
	s.withdrawStartsWithoutFiles()
	return Result{}
}

// applyLost ends the ranks of an attempt whose lease has run out unheard: on
// the nodes that are silent their shims have certainly stopped them. Ranks on
// nodes that answer may still run, so they are stopped first, and the attempt
// is over when they have gone.
func (s *State) applyLost(c AttemptLost) Result {
	a, ok := s.current(c.Job)
	if !ok || a.Number != c.Attempt || a.Phase.Final() {
		return refuse(workload.Errorf(workload.Conflict, "attempt %d of job %d is already over", c.Attempt, c.Job))
	}
	var silent []workload.NodeID
	for _, dev := range a.Devices {
		if n := dev.Node(); s.Nodes.At(n).Silent && !slices.Contains(silent, n) {
			silent = append(silent, n)
		}
	}
	if len(silent) == 0 {
		return refuse(workload.Errorf(workload.Conflict, "every node of attempt %d of job %d is still responding", c.Attempt, c.Job))
	}
	for _, n := range silent {
		s.endHere(c.Job, n, "lease")
	}
	return Result{}
}

// applyEvents takes a node's journal in order, each event once.
func (s *State) applyEvents(c WorkloadsReported) Result {
	if !s.Nodes.Has(c.Node) {
		return refuse(workload.Errorf(workload.NotFound, "node %s is not registered", c.Node))
	}
	for _, e := range c.Events {
		node := s.Nodes.At(c.Node) // anew: an event may have changed the node's orders
		if e.Seq <= node.LastSeq {
			continue
		}
		node.LastSeq = e.Seq
		s.putNode(node)
		if d, seen := s.Devices.Get(e.Device); seen && d.Node == c.Node {
			s.applyEvent(d, e)
		}
	}
	if c.Shutdown != nil {
		s.applyShutdown(c.Node, *c.Shutdown)
	}
	return Result{}
}

// applyEvent takes one event of a device. An event of an earlier epoch speaks
// of a workload that was ended since: it may tell that the device became free,
// but never touches a device that already works under a later one.
func (s *State) applyEvent(d Device, e WorkloadEvent) {
	if e.Epoch > d.Epoch {
		return // no such order was ever given
	}
	current := e.Epoch == d.Epoch
	if current {
		d.StoredWatts = 0
	}
	switch {
	case e.Kind == EventFreed:
		if !current || d.working() {
			return
		}
		d.idle()
		s.put(d)
		s.left(d.ID)
		s.seatFreed(s.Devices.At(d.ID))
	case e.Job != 0:
		s.handleNodeFault(e)
		s.trackFiles(e)
		s.handleCheckpointFault(e)
		s.applyTrainingEvent(e)
	case e.Kind == EventStarted && !current && d.Use.Kind == workload.Parked && s.Has(FeatureLateStarts):
		d.Busy = true // The start has crossed the order to park, and the miner draws until it ends.
		d.turn(workload.Use{Kind: workload.Draining})
		s.put(d)
	case e.Kind == EventStarted:
		if !current || d.Assigned.Kind != workload.Mining {
			return // it is already being stopped again
		}
		d.Busy, d.Pid = true, e.Pid
		d.recordStart(s.Wall)
		d.turn(d.Assigned)
		s.put(d)
		s.left(d.ID)
	case e.Kind == EventStopped || e.Kind == EventExited:
		if current || !d.working() {
			d.recordEnd(e, s.Wall)
			d.idle()
			s.put(d)
		}
	case e.Kind == EventStartFailed:
		if !current || d.Assigned.Kind == workload.Training {
			return
		}
		d.idle()
		d.recordFailure(e, s.Wall)
		d.NotBefore = s.Wall + backoff(d.Failures)
		s.order(d, workload.Use{Kind: workload.Parked}, Work{}, workload.Why(workload.CodeStartFailed,
			workload.FigFailures.Of(int64(d.Failures)), workload.FigBecause.Of(e.Note)), 0)
		s.left(d.ID)
	}
}

// working reports whether the device is known to run what its newest epoch
// orders.
func (d Device) working() bool { return d.Busy && d.Use == d.Assigned }

// idle notes that nothing of ours runs on the device.
func (d *Device) idle() {
	d.Busy, d.Pid = false, 0
	if d.Assigned.Kind == workload.Parked {
		d.turn(d.Assigned)
	} else {
		d.turn(workload.Use{Kind: workload.Draining})
	}
}

// turn changes the use, but a device that is silent or gone stays so until its
// node registers anew.
func (d *Device) turn(use workload.Use) {
	if d.Use.Kind != workload.Unknown && d.Use.Kind != workload.Offline {
		d.Use = use
	}
}

// backoff doubles from 10 s to 10 min, by the real clock.
func backoff(failures int) workload.Instant {
	return workload.Instant(min(10_000<<min(max(failures-1, 0), 10), 600_000))
}

func (s *State) applyTrainingEvent(e WorkloadEvent) {
	a, ok := s.current(e.Job)
	if !ok || a.Number != e.Attempt || !slices.Contains(a.Devices, e.Device) {
		return // of an attempt that is long over
	}
	node := e.Device.Node()
	s.recordWarning(e, a)
	switch e.Kind {
	case EventStarted:
		s.startedOn(e.Job, e.Attempt, node, e.Pid)
		s.noteLostFiles(e)
	case EventStopped, EventExited:
		if a.Phase != workload.Reserved { // nothing of it can have run
			s.collectEnd(e, s.Wall)
			s.endedOn(e.Job, e.Attempt, node, e.ending())
		}
	case EventStartFailed:
		code := e.Code
		if code == 0 {
			code = 127
		}
		note := e.Note
		if note == "" {
			note = "not told"
		}
		s.endedOn(e.Job, e.Attempt, node, ending{code: code, cause: note, noProgram: e.Cause == workload.CauseMissing})
	}
}

// ending converts an event of the kind EventStopped or EventExited.
func (e WorkloadEvent) ending() ending {
	lost := e.Kind == EventStopped || e.Cause == causeReboot
	return ending{code: e.Code, saved: e.Saved, lost: lost, cause: e.Cause, note: e.Note, told: e.Told, used: e.Used, savedNothing: e.SavedNothing}
}

// Causes of an end, as events name them. An end by order of an attempt that
// nobody here has ordered to stop is the node's own doing, such as a device
// that was too hot: whatever the exit code then, it is neither the job's success
// nor its failure.
const (
	causeOrder  = "order"
	causeSelf   = "self"
	causeReboot = "reboot"
	causeOOM    = "oom"
)
