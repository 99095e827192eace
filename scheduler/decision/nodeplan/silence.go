package nodeplan

import (
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// SuspectAfter is the silence after which a node is suspect. Heartbeats come
// every 2 s, or at the Pace of a large fleet.
const SuspectAfter = 10 * time.Second

// Answers reports whether the leader acknowledges a heartbeat: the first of a session
// and every other one after it. One answer tells an agent as much as two, and answers
// are a third of what a large fleet costs.
func Answers(beat uint64) bool { return beat%2 == 1 }

// largeFleet is the number of nodes from which heartbeats are most of a leader's work.
const largeFleet = 1000

// Pace is how far apart a leader wants the heartbeats of a fleet; 0 leaves it to the nodes. At 4 s
// a heartbeat carries every other measurement, and a leader that is just Awake suspects nobody.
func Pace(nodes int) time.Duration {
	if nodes < largeFleet {
		return 0
	}
	return 4 * time.Second
}

// Spread is the span over which a fleet that has lost its leader should come back:
// about what its handshakes take on one core.
func Spread(nodes int) time.Duration { return time.Duration(nodes) * time.Millisecond }

// suspectUnheard is the silence after which a node is suspect that a new leader has
// not heard yet. It grows with the fleet, all of which would otherwise be unknown,
// and known again one by one, while it comes back.
func suspectUnheard(nodes int) time.Duration { return SuspectAfter + 2*Spread(nodes) }

// Margin is added to lease and grace before a device is granted anew: for what a
// message and a stop take, and for two clocks that run wrong, in opposite ways, by
// one part in reconcile.Drift each.
func Margin(lease time.Duration) time.Duration { return max(15*time.Second, lease/60) }

// Silence tells how long ago a node was last heard. What an earlier leader heard is
// not known: of a node that this one has not heard it is the time since its own
// takeover.
type Silence func(workload.NodeID) (silent time.Duration, heard bool)

// Suspect lists the nodes that have gone silent and are not marked so yet.
func Suspect(v *state.View, silence Silence) []workload.NodeID {
	var out []workload.NodeID
	for id, node := range v.Nodes.All() {
		if node.Silent {
			continue
		}
		silent, heard := silence(id)
		if heard && silent > SuspectAfter || silent > suspectUnheard(v.Nodes.Len()) {
			out = append(out, id)
		}
	}
	slices.Sort(out)
	return out
}

// LostAtOnce is how many attempts a leader may declare lost in one look, which it
// takes once a second: a fiftieth of those that are open, and four in any case. A
// whole fleet that falls silent at once is sooner the leader's own trouble than the
// fleet's. Its work is then given up over most of a minute, the oldest job first, and
// who is heard again meanwhile keeps what still runs.
func LostAtOnce(open int) int { return max(4, open/50) }

// Awake reports whether so long a wait for the next look shows that the leader itself
// did not run: what came meanwhile is unread, and no silence can be told.
func Awake(waited time.Duration) bool { return waited <= SuspectAfter/2 }

// Expired lists the attempts whose lease has certainly run out: a node of theirs
// has been silent for lease, grace and margin. It lists LostAtOnce at most.
func Expired(v *state.View, silence Silence) []state.AttemptLost {
	var out []state.AttemptLost
	open := 0
	for _, id := range v.JobIDs() {
		j := v.Jobs.At(id)
		a, ok := j.Current()
		if !ok || a.Phase.Final() {
			continue
		}
		open++
		lease, grace := v.Lease(j.Spec), j.StopGrace(a, v.Policy.Cluster().MaxGrace)
		for i, dev := range a.Devices {
			if a.Done[i] {
				continue // known to be gone; the attempt waits for its other ranks
			}
			node := v.Nodes.At(dev.Node())
			if silent, _ := silence(node.ID); node.Silent && silent > lease+grace+Margin(lease) {
				out = append(out, state.AttemptLost{Job: id, Attempt: a.Number})
				break
			}
		}
	}
	return out[:min(len(out), LostAtOnce(open))]
}
