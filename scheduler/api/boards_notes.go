package api

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// boardNotes lists the consequences of a replacement that its author may not expect.
func boardNotes(p *state.BoardPlan) (notes []string) {
	old := &p.Machine
	if p.Moves() {
		notes = append(notes, fmt.Sprintf("the board is on another node, so the machine is %s from now on; its history and overrides stay under %s",
			p.Connected.ID, old.ID))
	}
	if p.Connected == nil {
		notes = append(notes, fmt.Sprintf("no working machine has the MAC %s now, so %s is offline until its node finds that board", p.MAC, old.ID))
	}
	for _, d := range p.Listed {
		if d.Hosting != nil {
			notes = append(notes, fmt.Sprintf("%s has counted as a further machine of %s; any fee for its past hours stays on the statement", d.ID, d.Owner()))
		}
	}
	return slices.Concat(notes, adoptionNotes(p), placeNotes(p))
}

func adoptionNotes(p *state.BoardPlan) []string {
	old := &p.Machine
	keepsPools := old.Hosting != nil && old.Hosting.KeepsPools
	var accounts []string
	if p.Connected != nil && p.Connected.Payees != nil {
		for _, slot := range p.Connected.Payees.Slots {
			accounts = append(accounts, fmt.Sprintf("%q", slot.Account))
		}
	}
	has := ""
	if len(accounts) > 0 {
		has = "; it now pays " + strings.Join(slices.Compact(accounts), ", ")
	}
	switch {
	case keepsPools:
		return []string{fmt.Sprintf("%s has no Pool, so Sluice writes no pools into the new board: enter them in its web interface%s", old.Owner(), has)}
	case old.Payees != nil && old.Payees.Adopted:
		return []string{"the machine stays adopted, so under control: full Sluice writes its owner's pools into the new board" + has}
	}
	return nil
}

// placeNotes infers what a node's places file lacks, which the servers cannot read.
func placeNotes(p *state.BoardPlan) []string {
	hasPlace := func(seat workload.Seat) bool { return cmp.Or(string(seat.Hall), string(seat.Rack), seat.Place) != "" }
	old := &p.Machine
	switch {
	case !hasPlace(old.Seat) || old.Seat.MAC == "":
		return nil
	case p.Connected == nil:
		return []string{fmt.Sprintf("if the places file of node %s names %s, put %s there", old.Node, old.Seat.MAC, p.MAC)}
	case !hasPlace(p.Connected.Seat):
		return []string{fmt.Sprintf("the places file of node %s has no row for the new board: add %s, and remove %s", p.Connected.Node, p.MAC, old.Seat.MAC)}
	}
	return nil
}
