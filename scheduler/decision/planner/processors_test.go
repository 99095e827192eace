package planner

import (
	"reflect"
	"runtime"
	"testing"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// A view gives the same question on any number of processors, also where a part begins inside a
// node or beside devices that stand aside.
func TestProcessorsDoNotChangeTheQuestion(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	const devices = 3*partDevices + 8
	w := hall(t, devices, 20)
	w.do(state.Command{Silent: &state.NodesSilent{Nodes: []workload.NodeID{"n00001", "n01876", "n02500"}}})
	v := w.s.View()
	var problem decide.Problem
	var inventory decide.Inventory
	for _, processors := range []int{1, 2, 8} {
		runtime.GOMAXPROCS(processors)
		b := Compose(v, v.Policy, w.at, w.at)
		if processors == 1 {
			problem, inventory = b.Problem, b.Inventory
		}
		if len(b.Inventory.Devices) != devices-3*8 || !reflect.DeepEqual(b.Problem, problem) || !reflect.DeepEqual(b.Inventory, inventory) {
			t.Errorf("%d processors ask another question, about %d devices", processors, len(b.Inventory.Devices))
		}
	}
}
