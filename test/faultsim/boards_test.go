package faultsim

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// These scenarios hold that a customer's machine stays the customer's through a repair, at a site that adopts all others.

const (
	brokenBoard = "02:00:00:00:00:01"
	spareBoard  = "02:00:00:00:00:02"
)

func contractFor(mac string) string {
	return fmt.Sprintf("{kind: Tenant, name: acme, machines: [{macs: [%q]}], prices: [{energy: 0.07 USD/kWh}]}", mac)
}

// fitBoard gives a machine a board with the customer's account.
func fitBoard(m *machine, mac string) {
	m.device.UUID = workload.UUIDOfMAC(mac)
	m.device.Seat.MAC = mac
	m.install("steer", "btc")
	m.firmware.slots[0].Wallet = "acme"
}

// hallInRepair returns a hall whose only machine is acme's, and is unplugged. The log has its new board, but the policy does not.
func hallInRepair(t *testing.T) (miningHall, *machine) {
	h := newMiningHall(t, 1, hallSpec{asics: stockASIC.times(1), power: 0.04})
	m := h.asics.machines[0]
	fitBoard(m, brokenBoard)
	h.write(contractFor(brokenBoard))
	h.start()
	h.playFor(10 * time.Minute)
	m.unplugged = true
	h.playFor(5 * time.Minute)
	h.do(state.Command{Actor: "olga", Board: &state.BoardReplaced{Device: m.device.ID, MAC: spareBoard}})
	return h, m
}

func (h miningHall) wantRepaired(m *machine) {
	h.t.Helper()
	isGPU := func(id workload.DeviceID) bool { return h.state.Devices.At(id).Kind == workload.GPU }
	expect.Equal(h.t, "ASICs", slices.DeleteFunc(slices.Clone(h.state.DeviceIDs()), isGPU), []workload.DeviceID{m.device.ID})
	expect.Equal(h.t, "owner", new(m.record()).Owner(), "acme")
	expect.Equal(h.t, "account", m.firmware.slots[0].Wallet, "acme")
	expect.Equal(h.t, "it hashes", m.hashes(), true)
	expect.Equal(h.t, "replacements under way", len(h.state.Boards), 0)
}

func TestAMachineReturnsWithANewBoardUnderAnotherLeader(t *testing.T) {
	h, m := hallInRepair(t)
	h.write(contractFor(spareBoard))
	h.playFor(time.Minute)
	h.lose()
	h.elect(h.servers[1])
	h.playFor(5 * time.Minute)
	expect.Equal(t, "boards in the node's plan", h.asics.control.State.Plan.Boards,
		[]workload.Board{{Device: m.device.ID, UUID: workload.UUIDOfMAC(spareBoard)}})
	expect.Equal(t, "use while the node lists the old board", m.record().Use.Kind, workload.Offline)

	fitBoard(m, spareBoard) // The simulator has no slots, so the test does what the agent's device.Set would.
	m.unplugged = false
	h.asics.link.closeServer()
	h.playFor(10 * time.Minute)
	h.wantRepaired(m)
	expect.Equal(t, "use", m.record().Use.Kind, workload.Mining)
}

func TestANewBoardKeepsItsPoolsWhileItsContractWaits(t *testing.T) {
	h, _ := hallInRepair(t)
	n := h.addNode("workshop", h.asics.site, "", stockASIC)
	n.supervised = true
	m := n.machines[0]
	fitBoard(m, spareBoard)
	h.playFor(10 * time.Minute)
	expect.Equal(t, "account before the contract", m.firmware.slots[0].Wallet, "acme")
	h.write(contractFor(spareBoard))
	h.playFor(5 * time.Minute)
	h.wantRepaired(m)
}
