package api

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/policy/change"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestTheNotesOfANewBoard(t *testing.T) {
	for name, tc := range map[string]struct {
		edit func(*state.BoardPlan)
		want []string
	}{
		"nothing unusual": {func(*state.BoardPlan) {}, nil},
		"on another node": {func(p *state.BoardPlan) { p.Connected.Node = "other" }, []string{"the machine is rig/1 from now on"}},
		"not connected":   {func(p *state.BoardPlan) { p.Connected = nil }, []string{"rig/0 is offline until", "names old, put new there"}},
		"a second fee":    {func(p *state.BoardPlan) { p.Listed[0].Hosting = &state.Hosting{Owner: "acme"} }, []string{"a further machine of acme"}},
		"no row":          {func(p *state.BoardPlan) { p.Connected.Seat.Rack = "" }, []string{"add new, and remove old"}},
		"no places": {func(p *state.BoardPlan) {
			p.Connected.Seat = workload.Seat{}
			p.Machine.Seat = workload.Seat{MAC: "old"}
		}, nil},
		"no former MAC": {func(p *state.BoardPlan) {
			p.Connected.Seat = workload.Seat{}
			p.Machine.Seat = workload.Seat{Rack: "r1"}
		}, nil},
		"adopted": {func(p *state.BoardPlan) { p.Machine.Payees = &state.Payees{Adopted: true} }, []string{"pools into the new board."}},
		"an owner's pools": {func(p *state.BoardPlan) {
			p.Machine.Hosting = &state.Hosting{Owner: "acme", KeepsPools: true}
			p.Connected.Payees = &state.Payees{Slots: []state.Payee{{Account: "shop"}, {Account: "shop"}}}
		}, []string{`in its web interface; it now pays "shop".`}},
	} {
		device := func(id workload.DeviceID, mac string) state.Device {
			return state.Device{Device: workload.Device{ID: id, Seat: workload.Seat{MAC: mac, Rack: "r1"}}, Node: "rig"}
		}
		p := state.BoardPlan{Machine: device("rig/0", "old"), MAC: "new", Listed: []state.Device{device("rig/1", "new")}}
		p.Connected = &p.Listed[0]
		tc.edit(&p)
		m := boardReplacement(&p, change.Change{})
		expect.Equal(t, name+": the number of notes", len(m.GetNotes()), len(tc.want))
		wantParts(t, strings.Join(m.GetNotes(), ".\n")+".", tc.want...)
		expect.Equal(t, name+": the machine gets the board's id", m.GetDevice() == "rig/1", name == "on another node")
	}
}
