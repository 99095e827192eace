package leader

import (
	"cmp"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/nodeplan"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// Nodes is who speaks for which node, and when each was last heard. Only the leader
// knows, and nobody needs it after it: it is never logged. S is one session as its
// server holds it, and is only told from others here. Instants are of the steady clock.
type Nodes[S comparable] struct {
	leading  bool
	since    time.Duration // silence of who was not heard is counted from here
	edition  state.Edition // of the policy that all sessions were looked at for
	speakers map[workload.NodeID]*speaker[S]
	order    []*speaker[S] // the same, by node: a large fleet is gone through each second
	heard    map[workload.NodeID]time.Duration
}

type speaker[S comparable] struct {
	node     workload.NodeID
	instance string // the agent process
	session  S
}

// Lead lets agents in: a term begins, with nobody heard yet.
func (n *Nodes[S]) Lead(at time.Duration) {
	*n = Nodes[S]{leading: true, since: at, speakers: map[workload.NodeID]*speaker[S]{}, heard: map[workload.NodeID]time.Duration{}}
}

// Depose closes it and returns the sessions, all of which end: an agent must never
// take a word of a server that no longer leads.
func (n *Nodes[S]) Depose() []S {
	all := n.All()
	*n = Nodes[S]{}
	return all
}

// Leads reports whether agents are taken in.
func (n *Nodes[S]) Leads() bool { return n.leading }

// Woke counts everyone's silence anew, after this server did not run for a while: of
// those who are connected what they said meanwhile has yet to be read, the others are
// on their way as after a takeover.
func (n *Nodes[S]) Woke(at time.Duration) {
	n.since = at
	clear(n.heard)
	for id := range n.speakers {
		n.heard[id] = at
	}
}

// Join enters a session and returns the one that it replaces, which ends. Another agent
// process that speaks for the same node is refused while the first is alive; the same
// process may connect anew.
func (n *Nodes[S]) Join(id workload.NodeID, instance string, s S, at time.Duration) (old S, replaced bool, err error) {
	if !n.leading {
		return old, false, workload.Errorf(workload.NotLeader, "this server does not lead")
	}
	was, replaced := n.speakers[id]
	if replaced && was.instance != instance && at-n.heard[id] < nodeplan.SuspectAfter {
		return old, false, workload.Errorf(workload.Conflict, "another agent already speaks for node %s", id).
			Hint("stop one of the two, or give it another node name")
	}
	n.heard[id] = at
	if replaced {
		old, was.instance, was.session = was.session, instance, s
		return old, true, nil
	}
	is := &speaker[S]{id, instance, s}
	n.speakers[id] = is
	n.order = slices.Insert(n.order, n.place(id), is)
	return old, false, nil
}

// place is where a node stands in order, or would.
func (n *Nodes[S]) place(id workload.NodeID) int {
	i, _ := slices.BinarySearchFunc(n.order, id, func(s *speaker[S], id workload.NodeID) int { return cmp.Compare(s.node, id) })
	return i
}

// Leave forgets a session that has ended, unless its node has another by now.
func (n *Nodes[S]) Leave(id workload.NodeID, s S) {
	if n.Speaks(id, s) {
		delete(n.speakers, id)
		i := n.place(id)
		n.order = slices.Delete(n.order, i, i+1)
	}
}

// Speaks reports whether a session is its node's.
func (n *Nodes[S]) Speaks(id workload.NodeID, s S) bool {
	is := n.speakers[id]
	return is != nil && is.session == s
}

// Heard notes a sign of life. It reports false on a session that is not its node's any
// more, whose word counts for nothing.
func (n *Nodes[S]) Heard(id workload.NodeID, s S, at time.Duration) bool {
	if !n.Speaks(id, s) {
		return false
	}
	n.heard[id] = at
	return true
}

// LastHeard is when a node was last heard, or from when its silence counts if it has
// not been in this term; the second result tells which.
func (n *Nodes[S]) LastHeard(id workload.NodeID) (time.Duration, bool) {
	if at, ok := n.heard[id]; ok {
		return at, true
	}
	return n.since, false
}

// Session is a node's, if it has one.
func (n *Nodes[S]) Session(id workload.NodeID) (s S, ok bool) {
	if is := n.speakers[id]; is != nil {
		return is.session, true
	}
	return s, false
}

// Len is the number of sessions.
func (n *Nodes[S]) Len() int { return len(n.order) }

// All lists the sessions by their nodes.
func (n *Nodes[S]) All() []S {
	out := make([]S, len(n.order))
	for i, s := range n.order {
		out[i] = s.session
	}
	return out
}

// Concerned lists the sessions to look at after a change, see Session.Due: those of
// the nodes whose orders were touched, so that a change does not ask the whole fleet.
// All of them where the policy is new, and where the clock alone has moved on.
func (n *Nodes[S]) Concerned(v *state.View, touched []workload.NodeID, clock bool) []S {
	if clock || v.Edition() != n.edition {
		n.edition = v.Edition()
		return n.All()
	}
	var out []S
	for _, id := range slices.Sorted(slices.Values(touched)) {
		if s, ok := n.Session(id); ok {
			out = append(out, s)
		}
	}
	return out
}

// Conclusion is what follows from silence: a command, and the nodes whose sessions end
// once it is committed.
type Conclusion struct {
	Command state.Command
	End     []workload.NodeID
}

// Conclude turns silence into what the log shall know, in this order: nodes of which
// nothing is known any more, then attempts whose lease has certainly run out. A silent
// node is known again only by registering, so that one that was merely stopped for a
// while must open a new session.
func Conclude(v *state.View, silence nodeplan.Silence) []Conclusion {
	var out []Conclusion
	if silent := nodeplan.Suspect(v, silence); len(silent) > 0 {
		out = append(out, Conclusion{state.Command{Actor: "scheduler", Silent: &state.NodesSilent{Nodes: silent}}, silent})
	}
	for _, lost := range nodeplan.Expired(v, silence) {
		out = append(out, Conclusion{Command: state.Command{Actor: "scheduler", Lost: &lost}})
	}
	return out
}
