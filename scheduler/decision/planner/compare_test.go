package planner

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/testenv"
	"github.com/sluice-project/sluice/workload"
)

// Beyond a demand charge's line no miner pays, and a share of nothing is always kept.
func TestASharesTotalAndADemandChargeComeToRest(t *testing.T) {
	shares := []string{"coin/KAS, measure: revenue, min: 60%", "training, measure: power, min: 60%", "mining, measure: devices, min: 80%"}
	for _, share := range testenv.Sample(shares, 1) {
		for _, charge := range []string{"0.5", "2", "20"} {
			t.Run(share+" at "+charge, func(t *testing.T) {
				w := newBilledWorld(t, peakDoc(charge))
				w.set("{kind: Tenant, name: lab, guarantee: 2 GPU}")
				w.node("n1", "north", "g1", 4)
				w.node("a1", "north", "a1", 2)
				w.run()
				w.pass(16*24*time.Hour + 4*time.Hour) // 7 hours are left, so that further ASICs cannot earn their charge.
				w.node("a2", "north", "a1", 2)
				w.set(fmt.Sprintf("{kind: Target, name: t, of: active, use: %s}", share))
				w.submit("guaranteed", 2, "0.3", func(s *workload.Spec) { s.Tenant = "lab" })
				w.submit("other", 1, "3")
				for range 3 {
					w.outlastDwell()
				}
				for id, j := range w.s.Jobs.All() {
					if got := preemptions(&j); got > 0 {
						t.Errorf("job %d: got %d preemptions, want none", id, got)
					}
				}
			})
		}
	}
}

func TestADemandChargeStopsNoProtectedJob(t *testing.T) {
	w := newBilledWorld(t, peakDoc("0.01"))
	w.node("n1", "north", "g1", 2)
	job := w.submit("protected", 2, "0.05", func(s *workload.Spec) { s.Limits.Protected = 30 * time.Minute })
	w.run()
	w.set(peakDoc("500"))
	w.run()
	w.wantJob(job, workload.Active, workload.CodeJob)
}
