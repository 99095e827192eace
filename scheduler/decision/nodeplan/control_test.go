package nodeplan

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestANewBoardKeepsItsPoolsUntilThePolicyHasIt(t *testing.T) {
	v := busyNodes(t)
	d := &state.Device{Device: workload.Device{Kind: workload.ASIC, Driver: workload.DriverNetMiner, Seat: workload.Seat{MAC: "new"}}}
	expect.Equal(t, "an ordinary machine", controlOf(v, d), "")
	v.Boards = []state.BoardChange{{MAC: "new", WaitsUntil: 1}}
	expect.Equal(t, "a new board", controlOf(v, d), workload.ControlPower)
}
