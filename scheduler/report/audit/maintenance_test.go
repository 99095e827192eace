package audit

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

func TestANewBoardIsRecordedWithBothMACs(t *testing.T) {
	w := newWorld(t)
	asic := workload.Device{ID: "n2/0", Kind: workload.ASIC, Driver: workload.DriverNetMiner, Health: workload.Failing, Seat: workload.Seat{MAC: "old"}}
	w.do(state.Command{Node: &state.NodeRegistered{Node: "n2", Devices: []workload.Device{asic}}})
	w.tells(state.Command{Board: &state.BoardReplaced{Device: asic.ID, MAC: "new", Because: "it burnt"}},
		"replaced the board of device/n2/0 [mac: old -> new] because it burnt")
}
