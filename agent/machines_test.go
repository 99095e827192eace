package agent

import (
	"testing"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/workload"
)

func TestOnlyAStrangersUserInPlaceIsTheft(t *testing.T) {
	run := reconcile.Run{ID: "r", Mine: &workload.MineOrder{Wallet: "ours"}}
	for _, c := range []struct {
		then   workload.Sample
		strays bool
	}{{workload.Sample{User: "ours.2"}, false}, {workload.Sample{User: "workshop.1", Arrived: 9}, false}, {workload.Sample{User: "ourselves.1"}, true}} {
		p, _, _ := payee{}.observeSample(run, workload.Sample{User: "ours.1"}, "ours.1", 1)
		if _, strays, _ := p.observeSample(run, c.then, "ours.1", 2); strays != c.strays {
			t.Errorf("%+v: theft %v", c.then, strays)
		}
	}
}
