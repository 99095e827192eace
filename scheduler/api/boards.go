package api

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/metering"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/parts/policy/change"
	"github.com/sluice-project/sluice/workload"
)

// ReplaceBoard takes two steps, one in the log and one in the policy. The log comes first, because the policy alone would
// make the machine the host's. A repeated call takes the steps that are left.
func (o *operator) ReplaceBoard(ctx context.Context, req *sluicev1.ReplaceBoardRequest) (*sluicev1.ReplaceBoardResponse, error) {
	v, err := part.Newest(ctx, o.core)
	if err != nil {
		return nil, err
	}
	caller := identity.CallerFrom(ctx)
	machine, mac, err := findBoard(v, caller, req)
	if err != nil {
		return nil, err
	}
	if mac == machine.Seat.MAC {
		return &sluicev1.ReplaceBoardResponse{Device: string(machine.ID), Mac: mac, Owner: string(machine.Owner()), Unchanged: true}, nil
	}
	p, err := o.planBoard(v, caller, machine.ID, mac)
	if err != nil {
		return nil, err
	}
	c, document, err := change.ForBoard(v, &p)
	if err == nil && document != "" {
		err = c.Authorize(v, caller)
	}
	if err != nil {
		return nil, err
	}
	m := boardReplacement(&p, c)
	m.NeedsApproval = c.NeedsApproval(v.Policy)
	m.Notes = append(m.Notes, o.authorNotes(ctx, c, false)...)
	if req.GetDryRun() {
		return m, nil
	}
	replaced := &state.BoardReplaced{Device: machine.ID, MAC: mac, Digest: c.Digest(v.Policy), Because: part.Clip(req.GetBecause())}
	if m.Index, _, err = o.commit(ctx, state.Command{Request: part.RequestID(ctx, "", "replace-board"), Board: replaced}); err != nil {
		return nil, err
	}
	if document != "" {
		m.Proposal, err = o.applyBoardEdits(ctx, v, replaced, document)
	}
	return m, err
}

// findBoard returns the machine of a request, and the MAC of its new board.
func findBoard(v *state.View, caller identity.Caller, req *sluicev1.ReplaceBoardRequest) (machine state.Device, mac string, err error) {
	machine, known := v.Devices.Get(workload.DeviceID(req.GetDevice()))
	if !known {
		return machine, "", workload.Errorf(workload.NotFound, "there is no device %.80q", req.GetDevice()).Hint("sluice device list")
	}
	if err := checkServices(caller, &machine); err != nil {
		return machine, "", err
	}
	if !v.Has(state.FeatureBoards) {
		return machine, "", part.NotRaisedError(int(state.FeatureBoards), v.Agreed())
	}
	mac, err = macOfBoard(v, &machine, req.GetBoard())
	return machine, mac, err
}

// macOfBoard reads a MAC, or the name of the device under which a board is listed.
func macOfBoard(v *state.View, machine *state.Device, name string) (string, error) {
	const listMACs = "sluice device list -o wide shows each machine's MAC"
	if !strings.Contains(name, "/") {
		mac, err := config.ParseMAC(name)
		if err != nil {
			return "", workload.Errorf(workload.Invalid, "the new board %.80q is neither a device such as rig/12 nor a MAC such as 02:00:0a:00:03:11", name).
				Hint(listMACs)
		}
		return mac, nil
	}
	d, known := v.Devices.Get(workload.DeviceID(name))
	switch {
	case !known && machine.NewBoard != nil && string(machine.NewBoard.Interim) == name:
		return machine.Seat.MAC, nil
	case !known:
		return "", workload.Errorf(workload.NotFound, "there is no device %.80q", name).Hint(listMACs)
	case d.ID == machine.ID:
		return "", workload.Errorf(workload.Invalid, "%s is named twice", name).Hint("name the machine first, and then its new board")
	case !d.IsNetworkASIC():
		return "", workload.Errorf(workload.Invalid, "%s is not an ASIC on the network, so it is no control board", name).Hint(listMACs)
	case d.Seat.MAC == "":
		return "", workload.Errorf(workload.Conflict, "Sluice cannot read the MAC of %s", name).
			Hint("give the agent of node %s the board's login, and repeat the command", d.Node)
	}
	return d.Seat.MAC, nil
}

func checkServices(caller identity.Caller, d *state.Device) error {
	if !caller.Operates(d.Site) {
		return workload.Errorf(workload.Denied, "%s may not service devices of site %s", caller.Actor(), d.Site)
	}
	return nil
}

// planBoard adds the checks that the state cannot make.
func (o *operator) planBoard(v *state.View, caller identity.Caller, id workload.DeviceID, mac string) (state.BoardPlan, error) {
	p, refusal := v.PlanBoard(id, mac)
	for _, d := range p.Listed {
		if err := checkServices(caller, &d); err != nil {
			return p, err
		}
	}
	if refusal != nil {
		return p, refusal
	}
	// A broken machine fails just as one that was unplugged in its sleep, but it has a reading.
	d := &p.Machine
	onlyFails := d.Use.Kind != workload.Offline && d.Defies.Cause != workload.NoAnswer && !d.HasCondition(workload.FaultGone)
	if onlyFails && metering.NewSnapshot(v, o.core).Sample(d).Hashrate >= 0 {
		return p, state.StillAnswersError(d)
	}
	return p, nil
}

// applyBoardEdits changes the policy for a replacement that the log has. It returns the proposal, if the change waits
// for a second person.
func (o *operator) applyBoardEdits(ctx context.Context, v *state.View, c *state.BoardReplaced, document string) (string, error) {
	if p, pending := v.ProposalWithDigest(c.Digest); pending {
		return strconv.FormatUint(p.ID, 10), nil
	}
	comment := fmt.Sprintf("%s has the new control board %s", c.Device, c.MAC)
	m, err := o.ApplyPolicy(ctx, &sluicev1.ApplyPolicyRequest{Document: document, CheckIndex: v.Edition().Number(), Comment: comment})
	if err != nil && !workload.IsKept(err) {
		return "", workload.Errorf(workload.KindOf(err), "%s keeps its old board for now, because the policy was not changed: %w", c.Device, err).
			Hint("repeat the command: sluice device replace-board %s %s", c.Device, c.MAC)
	}
	return m.GetProposal().GetId(), err
}

func boardReplacement(p *state.BoardPlan, c change.Change) *sluicev1.ReplaceBoardResponse {
	m := &sluicev1.ReplaceBoardResponse{Device: string(p.Machine.ID), Mac: p.MAC, FormerMac: p.Machine.Seat.MAC, Owner: string(p.Owner),
		Connected: p.Connected != nil, Notes: boardNotes(p)}
	if p.Moves() {
		m.Device = string(p.Connected.ID)
	}
	for _, d := range slices.Concat([]state.Device{p.Machine}, p.Listed) {
		if string(d.ID) != m.GetDevice() {
			m.Forgotten = append(m.Forgotten, string(d.ID))
		}
	}
	for _, d := range c.Diff {
		m.Edited = append(m.Edited, d.Key.String())
	}
	return m
}
