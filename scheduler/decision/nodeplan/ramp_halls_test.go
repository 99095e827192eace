package nodeplan

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAHallsRampPacesOnlyItsOwnNodes(t *testing.T) {
	v := busyNodes(t)
	v.Policy.Site("north").Power.Halls = []config.Hall{{Name: "h", Ramp: 200}}
	v.Devices.Ref("n1/0").Hall = "h"
	ramps := RampsOf(v, "north")
	expect.Equal(t, "paced", [2]bool{ramps["n1"].ramp.Step > 0, ramps["n2"].ramp.Step > 0}, [2]bool{true, false})
	expect.Equal(t, "nodes of another site", len(RampsOf(v, "south")), 0)
	v.Devices.Ref("n1/0").NodeDraw = workload.NodeDraw{Idle: 50, Busy: 150}
	expect.Equal(t, "100 W of the node's own on 400 W", RampsOf(v, "north")["n1"].load.PUE, ramps["n1"].load.PUE*5/4)
}

func TestAMinersStartUsesUpTheRampForAWhile(t *testing.T) {
	v := busyNodes(t)
	v.Policy.Site("north").Power.Ramp = 200
	gauge := rampStates(v, "north", v.At, v.At)[0]
	expect.Equal(t, "a waiting miner's step", gauge.steps, []int64{200})
	expect.Equal(t, "free before it starts", gauge.free, 0)
	d := v.Devices.Ref("n1/0")
	d.Use, d.Since = d.Assigned, v.At
	_, gap := workload.RampGap(200, 200)
	expect.Equal(t, "free after it has started", rampStates(v, "north", v.At, v.At)[0].free, v.At+gap)
}
