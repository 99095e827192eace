package planner

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAJobKeepsOffAgentsThatCannotRunIt(t *testing.T) {
	w := newWorld(t)
	w.node("new", "north", "g1", 1)
	w.do(state.Command{Node: &state.NodeRegistered{Node: "old", Site: "north", Boot: "b1", Instance: "i1", Address: "old:1",
		Agent: state.Version10, Devices: []workload.Device{device("old", 0, "g1")}}})
	b := w.composed()
	j := w.s.Jobs.At(w.submit("job", 2, "1", ckpt("saved")))
	expect.Equal(t, "nodes too old for a plain job", len(b.tooOldFor(&j)), 0)

	j.Spec.Run.Setup = "true"
	want := workload.Why(workload.CodeNoFit, workload.FigNeeds.Of(2), workload.FigOldAgents.Of("old"))
	expect.Equal(t, "with a setup", b.inventory.whyLocal(j), want)

	j.CheckpointNodes = []workload.NodeID{"new"}
	expect.Equal(t, "bound to the new node", b.inventory.whyLocal(j).Code, workload.CodeDataLocal)
}
