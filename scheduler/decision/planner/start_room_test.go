package planner

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestABoundJobHearsWhatItsNodesHaveFree(t *testing.T) {
	w := worldOfG1(t, 2)
	w.submit("other", 1, "1")
	w.run()
	for _, node := range []string{"n2", "n3", "n4"} {
		w.node(node, "north", "g1", 1)
	}
	w.drain(state.DrainTerms{}, "n2", "n3")
	j := w.s.Jobs.At(w.submit("bound", 3, "1", ckpt("saved")))
	j.CheckpointNodes = w.s.NodeIDs()
	b := w.composed()
	faulty := b.closed["n3"]
	faulty.drained = false
	b.closed["n3"] = faulty
	expect.Equal(t, "reason", b.inventory.whyLocal(j), workload.Why(workload.CodeDataLocal, workload.FigNeeds.Of(3),
		workload.FigFreeThere.Of(2), workload.FigCheckpointOn.Of("n1, n2, n3 and 1 more"),
		workload.FigDrained.Of("n2"), workload.FigFaulty.Of("n3")))
}

func TestABoundJobHearsItsStartIfTheJobsInItsWayHaveLimits(t *testing.T) {
	for _, span := range []time.Duration{0, time.Hour} {
		w, id, _, _ := exchangeable(t, "1", protectedFor(time.Hour), limit(span))
		why := w.composed().offering.waits[id]
		_, dated := why.Value(workload.FigStartsBy)
		expect.Equal(t, "code", why.Code, workload.CodeDataLocal)
		expect.Equal(t, fmt.Sprint("a start behind limits of ", span), dated, span > 0)
	}
}
