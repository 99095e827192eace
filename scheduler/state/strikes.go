package state

import (
	"slices"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// A job's failure says little about its node: most failures are the job's. A quick one is a
// strike against the node, and the job's next attempts elsewhere confirm or withdraw it.

// Strike is an attempt that failed quickly on a node.
type Strike struct {
	Job     workload.JobID   `json:"job"`
	Attempt int              `json:"attempt"`
	At      workload.Instant `json:"at"` // real clock
	Ran     workload.Instant `json:"ran,omitempty"`
	// Forgiven says that the job got this attempt back.
	Forgiven bool `json:"forgiven,omitempty"`
}

const (
	// quickly is how soon after its start a failure is a strike, in milliseconds.
	quickly = 60_000
	// StrikeLife is the span within which strikes count together. A node stays closed for as
	// long on suspicion, and a job keeps off a node that failed it.
	StrikeLife = 10 * time.Minute

	strikesToClose = 3
	provenToHold   = 2 // so many keep a node closed until it is resumed or rebooted
	strikesKept    = 16
	nodesToHold    = 4 // see brokeNodes
)

// Verdict is what the strikes against a node come to.
type Verdict struct {
	Closed bool
	// Strikes are those that stand; the jobs of Proven ones went on to run well elsewhere.
	Strikes, Proven int
	Jobs            []workload.JobID
	// Until is when the node opens by itself, by the real clock; 0: it does not.
	Until workload.Instant
}

// Verdict closes a node after several quick failures in a row, where more than one person's
// mistake speaks for a fault: a job ran well elsewhere, or the jobs have several owners.
func (s *State) Verdict(n Node, wall workload.Instant) Verdict {
	if len(n.Strikes) < strikesToClose {
		return Verdict{}
	}
	var v Verdict
	owners := map[[3]string]bool{}
	for _, strike := range n.Strikes {
		j, known := s.Jobs.Get(strike.Job)
		well, ill := j.elsewhere(n.ID, strike, wall)
		if !known || (ill && !well) {
			continue
		}
		v.Strikes++
		if well {
			v.Proven++
		}
		if !slices.Contains(v.Jobs, j.ID) {
			v.Jobs = append(v.Jobs, j.ID)
		}
		owners[[3]string{j.Actor, string(j.Spec.Tenant), j.Spec.Run.User}] = true
		v.Until = strike.At.Add(StrikeLife)
	}
	switch {
	case v.Strikes < strikesToClose:
	case v.Proven >= provenToHold:
		v.Closed, v.Until = true, 0
	default:
		v.Closed = wall < v.Until && (v.Proven > 0 || (len(owners) > 1 && s.Nodes.Len() > 1))
	}
	return v
}

// elsewhere reports whether a job ran well on other nodes after a strike, and whether it
// failed quickly on another node too.
func (j Job) elsewhere(node workload.NodeID, strike Strike, wall workload.Instant) (well, ill bool) {
	for _, a := range j.Attempts {
		if a.on(node) {
			continue
		}
		ran := a.Ran
		if a.Phase == workload.Running {
			ran = wall - a.Began
		}
		switch {
		case a.struck():
			ill = true
		case a.Number > strike.Attempt && ((a.Phase == workload.Exited && a.Code == 0) || ran > 3*strike.Ran+10_000):
			well = true
		}
	}
	return well, ill
}

func (a Attempt) on(node workload.NodeID) bool {
	return slices.ContainsFunc(a.Devices, func(d workload.DeviceID) bool { return d.Node() == node })
}

// struck reports whether an attempt failed quickly, for a cause that may lie with its node.
func (a Attempt) struck() bool {
	return a.Phase == workload.Exited && a.Code != 0 && a.Ran < quickly && (a.Reason.Code == workload.CodeExit || a.Reason.Code == workload.CodeStartFailed)
}

// FailedOn is the node on which an attempt came to a bad end; empty where it did not.
func (a Attempt) FailedOn() workload.NodeID {
	exited := a.Phase == workload.Exited && a.Code != 0
	lost := a.Phase == workload.Lost && (a.Reason.Code == workload.CodeNodeFault || a.Reason.Code == workload.CodeImage)
	if !exited && !lost {
		return ""
	}
	return a.Reason.Node()
}

// nodeFigure names the node that a reason is about. Servers before version 12 know no roles.
func (s *State) nodeFigure(node workload.NodeID) workload.Figure {
	f := workload.Name("node", string(node))
	if s.Measures() {
		f.Role = workload.RoleNode
	}
	return f
}

// SavedOn lists the nodes that may hold a job's checkpoints. A node on which the job only
// failed quickly, without one, does not bind it.
func (j Job) SavedOn() []workload.NodeID {
	if len(j.Attempts) == 0 || j.Attempts[0].Number > 1 { // older attempts are forgotten
		return j.CheckpointNodes
	}
	return slices.DeleteFunc(slices.Clone(j.CheckpointNodes), func(node workload.NodeID) bool {
		return !slices.ContainsFunc(j.Attempts, func(a Attempt) bool {
			return a.on(node) && a.Started != 0 && (a.FailedOn() == "" || a.Ran >= quickly || a.Saved || len(a.Saves) > 0)
		})
	})
}

// excuse takes a node's word that an attempt ends through no fault of its job. The job waits
// for as long as the node says, and longer with each such end in a row.
func (s *State) excuse(e WorkloadEvent) {
	if (e.Cause != workload.CauseNode && e.Cause != workload.CauseImage) || s.Agreed() < Version11 {
		return
	}
	j := s.Jobs.At(e.Job)
	a, ok := j.Current()
	if !ok || a.Number != e.Attempt || a.Phase.Final() || !slices.Contains(a.Devices, e.Device) {
		return
	}
	if a.Phase == workload.Stopping && (a.Preempted || a.Code == 0 || a.Reason.Code == workload.CodeTimeLimit) {
		return // it was ending anyway, and not for a failure
	}
	again := 0
	for _, old := range slices.Backward(j.Attempts[:len(j.Attempts)-1]) {
		if old.Phase != workload.Lost || old.Ran >= quickly {
			break
		}
		again++
	}
	why := workload.Why(workload.CodeNodeFault, s.nodeFigure(e.Device.Node()), because(e.Note))
	wait := workload.Instant(0) // another node may take it at once
	if again > 0 || e.Cause == workload.CauseImage {
		wait = max(backoff(again), min(e.Wait, 24*workload.HourMillis))
	}
	if e.Cause == workload.CauseImage {
		why.Code = workload.CodeImage
		why.Figures = append(why.Figures, workload.When("next try", s.Wall+wait))
	}
	j.NotBefore = s.Wall + wait
	if j.brokeNodes() >= nodesToHold {
		j.Held, j.HeldBy = true, "scheduler, as node after node got a fault while it ran"
	}
	s.putJob(j)
	switch a.Phase {
	case workload.Reserved:
		s.finish(e.Job, workload.Lost, why)
	case workload.Stopping: // a rank elsewhere has failed first, for want of this one
		a.Reason = why
		s.attempt(e.Job, a)
	default:
		s.halt(e.Job, a, why)
	}
}

// brokeNodes counts the nodes that got a fault under the job's attempts, back to the last attempt
// that ended otherwise. The job may be the cause, as when it fills their disks.
func (j Job) brokeNodes() int {
	nodes := map[workload.NodeID]bool{}
	for _, a := range slices.Backward(j.Attempts[:len(j.Attempts)-1]) {
		if a.Reason.Code != workload.CodeNodeFault {
			break
		}
		if a.Started != 0 {
			nodes[a.FailedOn()] = true
		}
	}
	return len(nodes)
}

// blame decides whose fault the end of an attempt is, and keeps the strikes of its nodes. It
// returns the phase and the reason with which the attempt ends.
func (s *State) blame(id workload.JobID, a Attempt, phase workload.AttemptPhase, why workload.Reason) (workload.AttemptPhase, workload.Reason) {
	if s.Agreed() < Version11 {
		return phase, why
	}
	if phase == workload.Exited && (why.Code == workload.CodeNodeFault || why.Code == workload.CodeImage) {
		return workload.Lost, why
	}
	a.Phase, a.Reason = phase, why
	if a.Started != 0 {
		a.Ran = s.Wall - a.Began
	}
	if a.FailedOn() != "" && phase == workload.Exited {
		for _, dev := range a.Devices {
			if d := s.Devices.At(dev); d.Health == workload.InQuarantine {
				return workload.Lost, workload.Why(workload.CodeNodeFault, s.nodeFigure(d.Node), because(string(dev)+": "+d.Note))
			}
		}
	}
	if n, known := s.Nodes.Get(a.FailedOn()); known && a.struck() {
		strikes := slices.Clone(n.Strikes)
		if !s.Verdict(n, s.Wall).Closed {
			strikes = slices.DeleteFunc(strikes, func(old Strike) bool { return old.At.Add(StrikeLife) <= s.Wall })
		}
		if len(strikes) >= strikesKept { // the oldest have had time to be proven
			strikes = slices.Delete(strikes, strikesKept/2, strikesKept/2+1)
		}
		s.setStrikes(n.ID, append(strikes, Strike{Job: id, Attempt: a.Number, At: s.Wall, Ran: a.Ran}))
	} else if (phase == workload.Exited && a.Code == 0) || a.Ran >= quickly {
		s.acquit(a)
	}
	if phase == workload.Exited && a.Code != 0 {
		s.giveBack(id)
	}
	return phase, why
}

// acquit forgets the strikes of nodes on which an attempt has run well since.
func (s *State) acquit(a Attempt) {
	for _, dev := range a.Devices {
		if strikes := s.Nodes.At(dev.Node()).Strikes; len(strikes) > 0 && strikes[len(strikes)-1].At <= a.Began {
			s.setStrikes(dev.Node(), nil)
		}
	}
}

// giveBack returns to a job the attempts that it spent on nodes with a proven fault.
func (s *State) giveBack(id workload.JobID) {
	j := s.Jobs.At(id)
	if j.Phase.Final() {
		return
	}
	for _, a := range j.Attempts {
		for _, dev := range a.Devices {
			n := s.Nodes.At(dev.Node())
			i := slices.IndexFunc(n.Strikes, func(x Strike) bool { return x.Job == id && x.Attempt == a.Number && !x.Forgiven })
			if i < 0 {
				continue
			}
			if v := s.Verdict(n, s.Wall); v.Closed && v.Proven > 0 {
				strikes := slices.Clone(n.Strikes)
				strikes[i].Forgiven = true
				s.setStrikes(n.ID, strikes)
				j.Failures--
			}
		}
	}
	s.putJob(j)
}

func (s *State) setStrikes(id workload.NodeID, strikes []Strike) {
	n := s.Nodes.At(id)
	n.Strikes = strikes
	s.putNode(n)
}
