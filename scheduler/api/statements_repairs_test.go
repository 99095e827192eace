package api

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// listBoards registers a node with one ASIC for each MAC. The first one no longer answers if gone is set.
func (h billedHall) listBoards(node workload.NodeID, gone bool, macs ...string) {
	var devices []workload.Device
	for slot, mac := range macs {
		devices = append(devices, workload.Device{ID: workload.NewDeviceID(node, slot), UUID: workload.UUIDOfMAC(mac), Kind: workload.ASIC,
			Model: "s19", Driver: workload.DriverNetMiner, Health: workload.Healthy, Seat: workload.Seat{MAC: mac}})
	}
	if gone {
		devices[0].Defies.Cause = workload.NoAnswer
	}
	h.must(state.Command{Node: &state.NodeRegistered{Node: node, Site: "north", Boot: "b", Agent: state.SchemaVersion, Devices: devices}})
}

// machineHours returns each machine's hours on acme's statement, and the fees in USD. The fee of April is 1 USD an hour.
func (h billedHall) machineHours(month string) (rows []string, fees int64) {
	m, err := h.op.ListStatements(h.t.Context(), &sluicev1.ListStatementsRequest{Month: month, Tenant: "acme", Details: true})
	expect.NoError(h.t, err)
	for _, row := range m.GetStatements()[0].GetMachines() {
		hours := (row.GetUpMs() + row.GetCurtailedMs() + row.GetDownMs() + row.GetUnknownMs()) / workload.HourMillis
		rows = append(rows, fmt.Sprint(row.GetDevice(), " ", row.GetMac(), " ", hours))
	}
	return rows, m.GetStatements()[0].GetTotalMicro() / 1_000_000
}

// The hall's first machine, n1/0, needs no repair. The contract covers the whole site, so it also covers a new board.
func TestARepairedMachineIsBilledAndListedOnce(t *testing.T) {
	const fee = "{machine: 720 USD/month}"
	replace := func(h billedHall) {
		h.must(state.Command{Board: &state.BoardReplaced{Device: "rig/0", MAC: newBoardMAC}})
	}
	for name, c := range map[string]struct {
		// connect runs after 10 hours, and the replacement 5 hours later.
		connect  func(billedHall)
		before   []string
		wantRows []string
		wantFees int64
	}{
		"linked first": {func(h billedHall) { h.listBoards("rig", true, oldBoardMAC) }, nil,
			[]string{"n1/0  20", "rig/0 " + newBoardMAC + " 20"}, 40},
		"connected first": {func(h billedHall) { h.listBoards("rig", true, oldBoardMAC, newBoardMAC) }, nil,
			[]string{"n1/0  20", "rig/0 " + newBoardMAC + " 20"}, 40},
		"connected to another node": {func(h billedHall) {
			h.listBoards("rig", true, oldBoardMAC)
			h.listBoards("shop", false, newBoardMAC)
		}, nil, []string{"n1/0  20", "shop/0 " + newBoardMAC + " 20"}, 40},
		"the board of another machine": {func(h billedHall) { h.listBoards("rig", true, oldBoardMAC, newBoardMAC) }, []string{newBoardMAC},
			[]string{"n1/0  20", "rig/0 " + newBoardMAC + " 20", "rig/1 " + newBoardMAC + " 15"}, 55},
	} {
		t.Run(name, func(t *testing.T) {
			h := newBilledHall(t, fee)
			h.listBoards("rig", false, append([]string{oldBoardMAC}, c.before...)...)
			h.pass(10)
			c.connect(h)
			h.pass(5)
			replace(h)
			h.pass(5)
			rows, fees := h.machineHours("2026-04")
			expect.Equal(t, "machines and their hours", rows, c.wantRows)
			expect.Equal(t, "fees", fees, c.wantFees)
		})
	}
	t.Run("after the month's close", func(t *testing.T) {
		h := newBilledHall(t, fee)
		h.listBoards("rig", false, oldBoardMAC)
		h.pass(710)
		h.listBoards("rig", true, oldBoardMAC, newBoardMAC)
		h.pass(10 + 48)
		h.closeApril()
		replace(h)
		h.pass(0)
		rows, fees := h.machineHours("2026-04")
		expect.Equal(t, "April's machines", rows, []string{"n1/0  720", "rig/0 " + newBoardMAC + " 720"})
		expect.Equal(t, "April's closed bill", fees, 2*720+10)
		corrected := state.Statement{Charges: h.state.ChargesFor(202604, "acme")}.Total()
		expect.Equal(t, "April's bill with May's correction", corrected, 2*720*1_000_000)
	})
}
