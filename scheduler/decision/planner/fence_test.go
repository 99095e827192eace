package planner

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestWhatAFencedNodeKeepsOfACap(t *testing.T) {
	filled := func(d *workload.Device) { d.Fill.Owner, d.PowerLimit = workload.GuestKubernetes, 350 }
	onNetwork := func(d *workload.Device) { d.Seat.Address = "192.0.2.7" }
	for name, c := range map[string]struct {
		model string
		edit  func(*workload.Device)
		want  [3]int64 // These are the watts while the node is silent, once it is fenced, and a day later.
	}{
		"a GPU":                  {"g1", func(*workload.Device) {}, [3]int64{200, 200, 20}},
		"a GPU of Kubernetes":    {"g1", filled, [3]int64{350, 200, 20}},
		"an ASIC on the network": {"a1", onNetwork, [3]int64{3000, 3000, 3000}},
	} {
		w := newWorld(t)
		w.node("n1", "north", c.model, 1)
		w.judge("n1/0", c.edit)
		w.run()
		draw := func() int64 { return w.composed().inventory.account.site("north").Total() }
		var got [3]int64
		w.do(state.Command{Silent: &state.NodesSilent{Nodes: []workload.NodeID{"n1"}}})
		got[0] = draw()
		w.do(state.Command{Actor: "ann", Fence: &state.NodeFenced{Node: "n1", Boot: w.s.Nodes.At("n1").Boot}})
		got[1] = draw()
		w.pass(25 * time.Hour)
		got[2] = draw()
		expect.Equal(t, name, got, c.want)
	}
}
