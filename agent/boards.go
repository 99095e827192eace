package agent

import (
	"slices"

	"github.com/sluice-project/sluice/workload"
)

// installBoards gives each new control board of the plan the slot of its machine.
func (a *Agent) installBoards() {
	if plan := a.controller.State.Plan; plan != nil {
		for _, board := range plan.Boards {
			a.installBoard(board)
		}
	}
}

// installBoard waits until nothing runs on either slot, because the end of a process finds its hardware by the slot.
func (a *Agent) installBoard(board workload.Board) {
	slots := []int{board.Device.Slot()}
	if former, known := a.node.Devices.SlotOf(board.UUID); known {
		if former == board.Device.Slot() {
			return
		}
		slots = append(slots, former)
	}
	for id := range a.controller.State.RunsByDevice() { // The order does not matter, as any one decides.
		if slices.Contains(slots, id.Slot()) {
			return
		}
	}
	a.config.Log.Info("device has a new control board", "device", board.Device, "uuid", board.UUID)
	a.node.Devices.Reassign(board.UUID, board.Device.Slot())
	a.supervisor.Forget(board.Device)
	a.record.Slots = a.node.Devices.Slots()
	a.Save() // The plan drops the board once the leader has seen it in its slot.
	a.inventory.Report()
	a.inventory.RequestDiscovery()
}
