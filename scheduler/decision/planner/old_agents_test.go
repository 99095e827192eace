package planner

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// oldNode adds the node "old", whose agent knows the commands up to a version.
func (w *world) oldNode(version state.AgentVersion, gpus int) {
	w.t.Helper()
	n := state.NodeRegistered{Node: "old", Site: "north", Boot: "b1", Instance: "i1", Address: "old:1", Agent: version}
	for slot := range gpus {
		n.Devices = append(n.Devices, device("old", slot, "g1"))
	}
	w.do(state.Command{Node: &n})
}

func TestAJobKeepsOffAgentsThatCannotRunIt(t *testing.T) {
	w := newWorld(t)
	w.node("new", "north", "g1", 1)
	w.oldNode(state.Version10, 1)
	b := w.composed()
	j := w.s.Jobs.At(w.submit("job", 2, "1", ckpt("saved")))
	expect.Equal(t, "nodes too old for a plain job", len(b.tooOldFor(&j)), 0)

	j.Spec.Run.Setup = "true"
	want := workload.Why(workload.CodeNoFit, workload.FigNeeds.Of(2), workload.FigOldAgents.Of("old"))
	expect.Equal(t, "with a setup", b.inventory.whyLocal(j), want)

	j.CheckpointNodes = []workload.NodeID{"new"}
	expect.Equal(t, "bound to the new node", b.inventory.whyLocal(j).Code, workload.CodeDataLocal)
}

func TestAnOldAgentOfASICsBindsNoJob(t *testing.T) {
	w := newWorld(t)
	w.node("new", "north", "g1", 1)
	asic := device("old", 0, "a1")
	asic.Kind = workload.ASIC
	w.do(state.Command{Node: &state.NodeRegistered{Node: "old", Site: "north", Boot: "b1", Agent: state.Version10, Devices: []workload.Device{asic}}})
	j := w.s.Jobs.At(w.submit("job", 1, "1"))
	j.Spec.Run.Setup = "true"
	expect.Equal(t, "nodes that are too old", len(w.composed().tooOldFor(&j)), 0)
}

func TestAJobThatOnlyNewAgentsCanRunPreemptsThere(t *testing.T) {
	w := worldOfG1(t, 1)
	cheap := w.startNow(1, "1", savesOften)
	w.oldNode(state.Version10, 1)
	w.startNow(1, "9", func(s *workload.Spec) { s.Run.Setup = "true" })
	expect.Equal(t, "causes", w.causes(cheap), []state.StopCause{state.StopRank})
}
