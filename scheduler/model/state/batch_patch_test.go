package state

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAPatchCarriesEachPartThatAnUpdateCanChange(t *testing.T) {
	for name, edit := range map[string]func(*workload.Spec){
		"nothing":      func(*workload.Spec) {},
		"name":         func(s *workload.Spec) { s.Name = "other" },
		"tenant":       ofRed,
		"gang":         func(s *workload.Spec) { s.Gang.GPUs = 2 },
		"value":        func(s *workload.Spec) { s.Value.Bid = 7 },
		"limits":       twoAttempts,
		"start":        func(s *workload.Spec) { s.NotBefore = epochOfTests },
		"unmet":        func(s *workload.Spec) { s.Unmet = "wait" },
		"group":        inGroup("1", 2),
		"dependencies": func(s *workload.Spec) { s.After = nil },
		"variables":    func(s *workload.Spec) { s.Run.Env = map[string]string{"KEPT": "1", "CHANGED": "2", "NEW": "1"} },
	} {
		j := Job{ID: 2, Spec: plainSpec()}
		j.Spec.After = []workload.After{{Job: "1"}}
		j.Spec.Run.Env = map[string]string{"KEPT": "1", "CHANGED": "1", "DROPPED": "1"}
		want := &JobChanged{Job: j.ID, Over: 3, Spec: j.Spec, Waived: []string{"limits.time"}, BudgetBasis: 4, MaxDocuments: 5}
		edit(&want.Spec)
		expect.Equal(t, name, patchOf(j, want).commandFor(j.ID, j), want)
	}
}
