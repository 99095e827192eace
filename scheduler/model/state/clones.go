package state

import (
	"slices"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// A copy of a node's disk has the node's certificate. Its boot id differs, but that must not pass as a
// reboot, which would start the node's jobs a second time.

// Host is the machine on which an agent runs.
type Host struct {
	Name string `json:"name,omitempty"` // host name and network address, for people
	// Hardware is a digest that a copy of the disk does not take along. Older agents send none.
	Hardware string `json:"hardware,omitempty"`
}

// CloneSeen says that a machine has asked to act as a node while that node was alive elsewhere.
type CloneSeen struct {
	Node workload.NodeID `json:"node"`
	Boot workload.BootID `json:"boot"`
	Host Host            `json:"host"`
}

// Clone is a machine that is refused as a node.
type Clone struct {
	CloneSeen
	Seen workload.Instant `json:"seen"` // real clock of the last logged attempt
}

const (
	// CloneLogEvery is how often the leader logs that a clone still tries.
	CloneLogEvery = 2 * time.Minute
	// maxClones bounds the records of one node. The oldest goes first.
	maxClones = 64
)

// Active reports whether the clone still tries to register.
func (c Clone) Active(now workload.Instant) bool { return now.Sub(c.Seen) < 2*CloneLogEvery }

// isMachine reports whether a boot is on the clone's machine. Hardware that the node shares tells nothing.
func (s *State) isMachine(c Clone, boot workload.BootID, host Host) bool {
	distinct := host.Hardware != "" && host.Hardware != s.Nodes.At(c.Node).Host.Hardware
	return c.Boot == boot || (distinct && c.Host.Hardware == host.Hardware)
}

// CloneOf returns the record of the machine that sends a registration, if it is a known clone.
func (s *State) CloneOf(c NodeRegistered) (Clone, bool) {
	for _, clone := range s.Clones {
		if clone.Node == c.Node && s.isMachine(clone, c.Boot, c.Host) {
			return clone, true
		}
	}
	return Clone{}, false
}

// CheckMachine refuses a registration that could run a node's jobs twice.
func (s *State) CheckMachine(c NodeRegistered) *workload.Error {
	node, known := s.Nodes.Get(c.Node)
	if !known || node.Boot == c.Boot {
		return nil
	}
	if _, cloned := s.CloneOf(c); cloned {
		return workload.Errorf(workload.Conflict, "this machine is a clone of node %s, which runs on %s", c.Node, node.Host.Name).
			Hint("join it under a name of its own: docs/admin/install.md#cloned-disks")
	}
	if s.mayBeOtherMachine(node, c.Host) && len(s.jobsOn(node)) > 0 {
		return workload.Errorf(workload.Conflict, "jobs of node %s may still run on %s, so another machine must wait for their lease to expire", c.Node, node.Host.Name).
			Hint("if that machine is off: sluice node fence %s", c.Node)
	}
	return nil
}

// mayBeOtherMachine reports whether a new boot on host leaves doubt that the node's last boot is over.
func (s *State) mayBeOtherMachine(node Node, host Host) bool {
	if node.Host.Hardware != "" && host.Hardware != "" && node.Host.Hardware != host.Hardware {
		return true
	}
	return slices.ContainsFunc(s.Clones, func(c Clone) bool { return c.Node == node.ID && c.Host.Hardware == host.Hardware })
}

func (s *State) applyClone(c CloneSeen) Result {
	if node, known := s.Nodes.Get(c.Node); !known || node.Boot == c.Boot {
		return refuse(workload.Errorf(workload.Conflict, "node %s is not running on another machine", c.Node))
	}
	s.forgetClones(func(old Clone) bool { return old.Node == c.Node && s.isMachine(old, c.Boot, c.Host) })
	earlier := slices.DeleteFunc(slices.Clone(s.Clones), func(old Clone) bool { return old.Node != c.Node })
	if len(earlier) >= maxClones {
		s.forgetClones(func(old Clone) bool { return old == earlier[0] })
	}
	s.Clones = append(slices.Clip(s.Clones), Clone{c, s.Wall})
	return Result{}
}

func (s *State) forgetClones(matches func(Clone) bool) {
	if slices.ContainsFunc(s.Clones, matches) {
		s.Clones = slices.DeleteFunc(slices.Clone(s.Clones), matches)
	}
}
