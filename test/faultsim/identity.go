package faultsim

import (
	"fmt"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

const (
	cloneRetry  = 5 * time.Second
	cloneUptime = time.Minute // The clone then has a new boot id.
)

// drawClone and drawOldAgent leave out an upgrade, as both rules begin with the raise.
func (w *world) drawClone() {
	if !w.features[withUpgrade] {
		w.after(w.between(time.Minute, w.unrest/2), pick(w, w.nodes).runClone)
	}
}

func (w *world) drawOldAgent() {
	if n := pick(w, w.nodes[1:]); n.guest == nil && !w.features[withUpgrade] {
		n.oldAgent = true
		w.logEvent("%s has an old agent", n.id)
	}
}

// identify adds what a session's leader logs of a node's machine and agent.
func (n *node) identify(v *state.View, reg *state.NodeRegistered) {
	if !v.Has(state.FeatureNodeIdentity) {
		return
	}
	reg.Host, reg.Agent = state.Host{Name: string(n.id), Hardware: string(n.id)}, state.SchemaVersion
	if n.oldAgent {
		reg.Agent = state.Version10
	}
}

// canRun reports whether the node's agent knows all that a job needs.
func (n *node) canRun(spec workload.Spec) bool {
	return !n.oldAgent || (spec.Replica == nil && spec.Run.Code == "" && spec.Run.Setup == "")
}

// runClone lets a copy of the node's disk ask for the node's place until the faults end. The copy does no
// work: the judge needs only the leader's answer.
func (n *node) runClone() {
	w := n.w
	if w.now >= w.unrest {
		return
	}
	w.after(cloneRetry, n.runClone)
	w.note(cloneFault)
	if w.leader == nil || w.leader.down {
		return
	}
	reg := state.NodeRegistered{Node: n.id, Boot: workload.BootID(fmt.Sprint("clone-", int(w.now/cloneUptime))), Host: state.Host{Name: "clone", Hardware: "clone"}}
	if err := w.leader.checkMachine(reg); err == nil && slices.ContainsFunc(n.machines, (*machine).trains) {
		w.fail(ruleAlone, "a clone of %s may register while a job runs on the original, want a refusal", n.id)
	}
}

func (s *server) checkMachine(reg state.NodeRegistered) error {
	update, err := s.nodes.CheckMachine(s.View(), reg, s.Steady(), s.real())
	if update != nil {
		s.logClone(*update)
	}
	return err
}

func (s *server) logClone(c state.Command) {
	if c.Clone.Host.Name != "clone" {
		s.w.fail(ruleFalseAlarm, "boot %s of %s counts as a clone, want a reboot", c.Clone.Boot, c.Clone.Node)
	}
	s.w.propose(s, c, func(state.Result, error) {})
}
