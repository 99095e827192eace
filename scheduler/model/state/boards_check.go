package state

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// BoardPlan is what the replacement of a machine's control board would do now.
type BoardPlan struct {
	Machine Device
	MAC     string
	UUID    string
	// Owner is the tenant that owns the machine, or "".
	Owner workload.TenantName
	// Listed has the other devices with the new MAC, in order. Connected is the one among them that answers, or nil.
	Listed    []Device
	Connected *Device
	// Edits are the documents of the policy that must change first.
	Edits []config.Document
}

// Moves reports whether the board answers on another node, which cannot give it the machine's id.
func (p *BoardPlan) Moves() bool { return p.Connected != nil && p.Connected.Node != p.Machine.Node }

// IsNetworkASIC reports whether a node reaches the device over a network.
func (d *Device) IsNetworkASIC() bool {
	return d.Driver == workload.DriverNetMiner || d.Driver == workload.DriverObserved
}

// SeemsGone reports whether a network ASIC may have lost its power. One that slept then only fails, as a broken one does.
func (d *Device) SeemsGone() bool {
	return d.Use.Kind == workload.Offline || d.Defies.Cause == workload.NoAnswer || d.Health == workload.Failing
}

func (d *Device) position() config.Position {
	return config.Position{Site: d.Site, Node: d.Node, Seat: d.placedSeat()}
}

// StillAnswersError refuses to replace the board of a machine that answers.
func StillAnswersError(d *Device) *workload.Error {
	return workload.Errorf(workload.Conflict, "%s still answers with its present control board", d.ID).
		Hint("check the name; if that board is out, repeat this once the machine is offline: after two minutes, or six if it slept")
}

// PlanBoard checks that a machine can get the control board with a MAC, and says what follows from that.
func (s *State) PlanBoard(id workload.DeviceID, mac string) (BoardPlan, *workload.Error) {
	d, known := s.Devices.Get(id)
	switch {
	case !known:
		return BoardPlan{}, workload.Errorf(workload.NotFound, "there is no device %.80q", id).Hint("sluice device list")
	case !d.IsNetworkASIC():
		return BoardPlan{}, workload.Errorf(workload.Invalid, "%s is not an ASIC on the network, so it has no control board", id).
			Hint("if it was replaced, remove it: sluice device forget %s", id)
	case mac == "" || mac == d.Seat.MAC:
		return BoardPlan{}, workload.Errorf(workload.Invalid, "the new board of %s needs a MAC of its own", id)
	case !d.SeemsGone():
		return BoardPlan{}, StillAnswersError(&d)
	}
	p := s.planBoard(d, mac, s.Policy.OwnerAt(d.position()))
	if !p.Moves() && !s.Nodes.At(d.Node).Agent.Has(FeatureBoards) {
		return p, workload.Errorf(workload.Conflict, "the agent of node %s is too old to give %s a new control board", d.Node, id).
			Hint("upgrade that agent, and repeat the command")
	}
	if other := s.otherOwner(&p); other != "" {
		return p, workload.Errorf(workload.Conflict, "the board %s belongs to tenant %s, and %s does not", mac, other, id).
			Hint("check both names; if they are right, first correct the machines of Tenant/%s, or the board's row in the places file", other)
	}
	return p, nil
}

func (s *State) planBoard(d Device, mac string, owner workload.TenantName) BoardPlan {
	p := BoardPlan{Machine: d, MAC: mac, UUID: workload.UUIDOfMAC(mac), Owner: owner}
	for id, other := range s.Devices.Refs() { // The list is sorted below.
		if id != d.ID && other.Seat.MAC == mac {
			p.Listed = append(p.Listed, *other)
		}
	}
	slices.SortFunc(p.Listed, func(a, b Device) int { return a.ID.Compare(b.ID) })
	if i := slices.IndexFunc(p.Listed, func(other Device) bool { return !other.SeemsGone() }); i >= 0 {
		p.Connected = &p.Listed[i]
		p.UUID = p.Connected.UUID
	}
	p.Edits = s.Policy.EditsForBoard(d.position(), s.repaired(&p).position(), owner, s.Rules().Day())
	return p
}

// repaired returns the device that stands for the machine once it has the board.
func (s *State) repaired(p *BoardPlan) *Device {
	if p.Moves() {
		return p.Connected
	}
	d := p.Machine
	place := d.listedSeat()
	d.NewBoard = &NewBoard{Hall: place.Hall, Rack: place.Rack}
	if p.Connected != nil {
		d.Seat = p.Connected.Seat
	}
	d.Seat.MAC = p.MAC
	for _, other := range p.Listed {
		if other.Node == d.Node {
			d.NewBoard.Interim = other.ID
		}
	}
	d.setLocation(s.Nodes.At(d.Node))
	return &d
}

// otherOwner returns a tenant that has a claim to the new board and none to the machine, or "".
func (s *State) otherOwner(p *BoardPlan) workload.TenantName {
	for _, other := range slices.Concat(p.Listed, []Device{*s.repaired(p)}) {
		if owner := s.Policy.OwnerAt(other.position()); owner != "" && owner != p.Owner {
			return owner
		}
	}
	day := s.Rules().Day()
	for d := range s.Policy.All() {
		name := workload.TenantName(d.Name)
		if name != p.Owner && d.Tenant.NamesMAC(p.MAC, day) && !d.Tenant.NamesMAC(p.Machine.Seat.MAC, day) {
			return name
		}
	}
	return ""
}
