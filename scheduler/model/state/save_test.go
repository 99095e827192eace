package state

import (
	"encoding/json"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestASnapshotIsTheStatesJSON(t *testing.T) {
	c := founded(t)
	c.running(onA)
	c.submit("j", 1)
	c.do(Command{Authority: &AuthorityChanged{Step: AuthorityKept, Keepers: []string{"s1"}}})
	for name, s := range map[string]*State{"in use": c.s, "zero": {}} {
		expect.Equal(t, name, string(save(t, s)), asJSON(t, s)+"\n")
	}
}

func TestOlderServersGetEachTaskWithItsVariables(t *testing.T) {
	c := upgraded(t, Version11)
	c.do(arrayCommand(plainSpec(), 2))
	var saved struct{ Jobs map[workload.JobID]Job }
	expect.NoError(t, json.Unmarshal(save(t, c.s), &saved))
	expect.Equal(t, "variables", saved.Jobs[2].Spec.Run.Env, c.job(2).WholeSpec().Run.Env)
}
