package leader

import (
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// rival is another boot that has asked for a node's place during its session. That happens after a quick
// reboot too, when the old session is dead but still open.
type rival struct {
	state.CloneSeen
	heartbeats int           // The session has sent these since.
	last       time.Duration // The last of them counted then, or the rival came then.
}

const (
	// cloneHeartbeats prove that a session is alive. Only those count that lie heartbeatGap apart, because
	// a dead machine's last messages may arrive late, all at once.
	cloneHeartbeats = 2
	heartbeatGap    = time.Second
	maxRivals       = 16
)

// CheckMachine refuses a registration from another machine than the node's. It comes before Join, so that
// a refused machine is no sign of the node's life. The caller proposes the command, if there is one.
func (n *Nodes[S]) CheckMachine(v *state.View, reg state.NodeRegistered, at time.Duration, wall workload.Instant) (*state.Command, error) {
	if !v.Has(state.FeatureNodeIdentity) {
		return nil, nil
	}
	seen := state.CloneSeen{Node: reg.Node, Boot: reg.Boot, Host: reg.Host}
	var update *state.Command
	clone, known := v.CloneOf(reg)
	switch session := n.sessions[reg.Node]; {
	case known && wall.Sub(clone.Seen) >= state.CloneLogEvery:
		update = &state.Command{Actor: "scheduler", Clone: &seen}
	case !known && session != nil && reg.Boot != v.Nodes.At(reg.Node).Boot:
		session.addRival(seen, at)
	}
	if err := v.CheckMachine(reg); err != nil {
		return update, err
	}
	return nil, nil
}

func (s *nodeSession[S]) addRival(seen state.CloneSeen, at time.Duration) {
	if len(s.rivals) < maxRivals && !slices.ContainsFunc(s.rivals, func(r rival) bool { return r.Boot == seen.Boot }) {
		s.rivals = append(s.rivals, rival{CloneSeen: seen, last: at})
	}
}

// Clones takes a node's heartbeat, and returns a command for each rival that it proves to be a clone.
func (n *Nodes[S]) Clones(id workload.NodeID, at time.Duration) (found []state.Command) {
	session := n.sessions[id]
	if session == nil {
		return nil
	}
	var open []rival
	for _, r := range session.rivals {
		if at-r.last >= heartbeatGap {
			r.heartbeats++
			r.last = at
		}
		if r.heartbeats < cloneHeartbeats {
			open = append(open, r)
		} else {
			found = append(found, state.Command{Actor: "scheduler", Clone: &r.CloneSeen})
		}
	}
	session.rivals = open
	return found
}
