package workers

import (
	"testing"

	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAShimLearnsWhomToAdvise(t *testing.T) {
	order := &workload.TrainOrder{Submitter: workload.Submitter{Name: "ann"}, Spec: workload.Spec{Run: workload.Run{Setup: "pip install ."}}}
	s := &part.Start{Meta: &part.Meta{Run: reconcile.Run{Train: order}}}
	expect.NoError(t, (&Pool{Node: new(part.Node)}).Isolate(s))
	expect.Equal(t, "the submitter and the set-up", []any{s.Spec.Submitter, s.Spec.HasSetup}, []any{order.Submitter, true})
}
