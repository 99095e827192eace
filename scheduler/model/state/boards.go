package state

import (
	"maps"
	"slices"

	"github.com/sluice-project/sluice/workload"
)

// An ASIC's UUID is the MAC of its control board. A machine keeps its id through a replacement in three steps:
//
//  1. The log records the replacement, which waits while the policy names the old board.
//  2. The entry that changes the policy also gives the device the new MAC, so that it never has another owner.
//  3. The node's plan gives the board the device's slot. The replacement ends when the node lists the board there.

// BoardReplaced is a person's statement that an ASIC has another control board.
type BoardReplaced struct {
	Device workload.DeviceID `json:"device"`
	MAC    string            `json:"mac"`
	// Digest identifies the change of the policy that follows, in case it must wait for an approval.
	Digest  string `json:"digest,omitempty"`
	Because string `json:"because,omitempty"`
}

// BoardChange is a replacement that is under way.
type BoardChange struct {
	workload.Board
	MAC    string              `json:"mac"`
	Owner  workload.TenantName `json:"owner,omitempty"`
	Digest string              `json:"digest,omitempty"`
	// WaitsUntil is when the replacement lapses unless a proposal has its Digest, by the real clock. It is 0 after step 2.
	WaitsUntil workload.Instant `json:"waits_until,omitempty"`
	// Adopted says that the machine was adopted with its old board.
	Adopted bool `json:"adopted,omitempty"`
}

func (c BoardChange) waits() bool { return c.WaitsUntil != 0 }

// NewBoard is what a machine remembers of its last replacement.
type NewBoard struct {
	// Interim is the device under which the board was listed before, or "".
	Interim workload.DeviceID `json:"interim,omitempty"`
	// Hall and Rack are the old board's. They apply while the node's places file has none for the new board.
	Hall workload.HallName `json:"hall,omitempty"`
	Rack workload.RackName `json:"rack,omitempty"`
}

// policyWaitMillis is how long a change of the policy may take to reach the log, apart from its approval.
const policyWaitMillis = workload.HourMillis

func (s *State) applyBoard(c BoardReplaced) Result {
	p, err := s.PlanBoard(c.Device, c.MAC)
	if err != nil {
		return refuse(err)
	}
	change := BoardChange{Board: workload.Board{Device: c.Device, UUID: p.UUID}, MAC: c.MAC, Owner: p.Owner, Digest: c.Digest,
		WaitsUntil: s.Wall + policyWaitMillis}
	s.endBoardChanges(func(old BoardChange) bool { return old.waits() && (old.Device == c.Device || old.MAC == c.MAC) })
	s.Boards = append(slices.Clip(s.Boards), change)
	if p.Connected != nil {
		s.touch(p.Connected.Node)
	}
	s.followBoards()
	return Result{}
}

func (s *State) endBoardChanges(ends func(BoardChange) bool) {
	if s.Boards = slices.DeleteFunc(slices.Clone(s.Boards), ends); len(s.Boards) == 0 {
		s.Boards = nil
	}
}

// followBoards takes step 2 of the replacements that the policy now allows. It must precede followPayees and
// followHosting, to which the old board would be the host's.
func (s *State) followBoards() {
	for _, c := range s.Boards {
		d, known := s.Devices.Get(c.Device)
		if !c.waits() || !known {
			continue
		}
		p := s.planBoard(d, c.MAC, c.Owner)
		if len(p.Edits) == 0 && s.Policy.OwnerAt(s.repaired(&p).position()) == c.Owner {
			s.installBoard(&p)
		}
	}
}

func (s *State) installBoard(p *BoardPlan) {
	d := *s.repaired(p)
	adopted := p.Machine.Payees != nil && p.Machine.Payees.Adopted
	s.endBoardChanges(func(c BoardChange) bool { return c.Device == p.Machine.ID || c.MAC == p.MAC })
	s.recordRepair(&p.Machine, &d, p.Listed)
	for _, other := range p.Listed {
		if other.ID != d.ID {
			s.forgetDevice(other)
		}
	}
	if p.Moves() {
		s.forgetDevice(p.Machine)
		s.keepAdoption(d.ID, adopted)
		return
	}
	board := workload.Board{Device: d.ID, UUID: p.UUID, Interim: d.NewBoard.Interim}
	s.Boards = append(s.Boards, BoardChange{Board: board, MAC: p.MAC, Owner: p.Owner, Adopted: adopted})
	d.Use = workload.Use{Kind: workload.Offline}
	d.Busy = false
	d.Defies = workload.Defiance{} // The faults leave with the old board.
	d.ReplaceConditions(nil)
	d.Note = "its node has not found its new control board yet"
	s.leaveUndecided(d)
}

// leaveUndecided takes a machine's order back, so that its node leaves it as found until a round has decided.
func (s *State) leaveUndecided(d Device) {
	d.Assigned = workload.Use{Kind: workload.Parked} // The new board has mined nothing, so no dwell applies.
	d.Left = ""
	s.move(d, Move{Use: d.Assigned, Reason: workload.Why(workload.CodeNew), Intent: IntentUndecided}, 0)
}

// forgetDevice takes a device out of the lists. Its node may go on listing it as silent.
func (s *State) forgetDevice(d Device) {
	if seemsUnplugged(d.Device) {
		unplugged := map[workload.DeviceID]string{}
		maps.Copy(unplugged, s.Unplugged)
		unplugged[d.ID] = d.UUID
		s.Unplugged = unplugged
	}
	d.Hosting = s.hosts().of(&d) // A policy that has just named the board begins a fee, which must end too.
	s.unlist(d)
}

func (s *State) keepAdoption(id workload.DeviceID, adopted bool) {
	if !adopted {
		return
	}
	s.put(s.Devices.At(id)) // A new owner would end the adoption, so the device gets it first.
	if d := s.Devices.At(id); d.Payees != nil {
		d.Payees = d.Payees.adopted()
		s.put(d)
		s.touch(d.Node)
	}
}

// settleBoards ends the replacements that a command has completed or made pointless. registered may be nil.
func (s *State) settleBoards(registered *NodeRegistered) {
	for i, c := range s.Boards {
		if p, pending := s.ProposalWithDigest(c.Digest); c.waits() && pending && p.ApprovedAt+policyWaitMillis > c.WaitsUntil {
			s.Boards = slices.Clone(s.Boards)
			s.Boards[i].WaitsUntil = p.ApprovedAt + policyWaitMillis
		}
	}
	for _, c := range s.Boards {
		if s.settleBoard(c, registered) {
			s.endBoardChanges(func(other BoardChange) bool { return other == c })
		}
	}
}

// settleBoard reports whether a replacement is over.
func (s *State) settleBoard(c BoardChange, registered *NodeRegistered) bool {
	d, known := s.Devices.Get(c.Device)
	if c.waits() {
		_, pending := s.ProposalWithDigest(c.Digest)
		lapses := !known || !d.SeemsGone() || (!pending && s.Wall > c.WaitsUntil)
		if lapses {
			s.touchNodesWith(c.MAC)
		}
		return lapses
	}
	if !known || registered == nil {
		return !known
	}
	for _, id := range s.Nodes.At(registered.Node).Devices {
		found := s.Devices.At(id)
		sameOwner := func() bool { return s.Policy.OwnerAt(found.position()) == c.Owner }
		switch {
		case found.UUID != c.UUID || found.Use.Kind == workload.Offline:
			continue
		case id == c.Device:
			s.leaveUndecided(found)
		case found.SeemsGone() || !sameOwner():
			continue
		default: // The machine was connected to another node, and must not pay two fees.
			s.recordRepair(&d, &found, []Device{found})
			s.forgetDevice(d)
		}
		s.keepAdoption(id, c.Adopted && sameOwner())
		return true
	}
	return false
}

func (s *State) touchNodesWith(mac string) {
	for _, d := range s.Devices.Refs() { // Each node stands alone, so the order does not matter.
		if d.Seat.MAC == mac {
			s.touch(d.Node)
		}
	}
}

// ProposalWithDigest returns the pending proposal of a change.
func (s *State) ProposalWithDigest(digest string) (Proposal, bool) {
	i := slices.IndexFunc(s.Proposals, func(p Proposal) bool { return p.Digest == digest && p.Expires > s.Wall })
	if i < 0 {
		return Proposal{}, false
	}
	return s.Proposals[i], true
}

// predatesBoard reports whether a node describes a device as it was before a replacement that its plan already has.
func (s *State) predatesBoard(d *workload.Device) bool {
	return slices.ContainsFunc(s.Boards, func(c BoardChange) bool {
		return !c.waits() && d.ID.Node() == c.Device.Node() && (d.ID == c.Device) != (d.UUID == c.UUID)
	})
}

// AwaitsItsMachine reports whether a device is a new board whose replacement waits for the policy. It may be a
// customer's, so Sluice must not write its pools.
func (s *State) AwaitsItsMachine(d *Device) bool {
	return slices.ContainsFunc(s.Boards, func(c BoardChange) bool { return c.waits() && c.MAC == d.Seat.MAC })
}

// BoardsOf returns the boards to which a node must give a slot.
func (s *State) BoardsOf(node workload.NodeID) (boards []workload.Board) {
	for _, c := range s.Boards {
		if !c.waits() && c.Device.Node() == node {
			boards = append(boards, c.Board)
		}
	}
	return boards
}
