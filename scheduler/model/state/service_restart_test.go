package state

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func (c *cluster) restartChat() {
	c.t.Helper()
	c.do(Command{Actor: "boss", ServiceRestarted: &ServiceRestarted{Service: chat, Over: c.s.Services[chat].Applied}})
}

func TestNoDocumentUndoesARestart(t *testing.T) {
	c := newest(t, "n1")
	id := c.readyReplica()
	c.restartChat()
	for _, step := range []struct {
		program  string
		revision int
	}{{"v1", 2}, {"v2", 3}, {"v1", 4}} {
		c.applyChat(chatSpec(step.program))
		svc := c.s.Services[chat]
		got := []any{svc.Revision, svc.OnTrial(), c.s.Jobs.At(id).Spec.Replica.Revision}
		expect.Equal(t, "the revision, its trial, and the old replica's revision", got, []any{step.revision, true, 1})
	}
}

func TestARestartKeepsTheAuthor(t *testing.T) {
	c := newest(t, "n1")
	c.readyReplica()
	c.restartChat()
	canary := c.s.NextJob
	c.do(Command{Scaled: &ServiceScaled{Service: chat, Over: c.s.Services[chat].Index, Wanted: 1, Canary: true}})
	expect.Equal(t, "the canary's owner", c.s.Jobs.Ref(canary).Owner(), "ann")
	expect.Equal(t, "the record", c.s.Services[chat].Restart, Restart{Revision: 2, By: "boss"})
}

func TestAReplicaRecordsTheSecretsThatChangeUnderIt(t *testing.T) {
	value := []byte("sealed")
	own := SecretChanged{Name: "key", Person: "ann", Sealed: value}
	shared := SecretChanged{Name: "key", Tenant: "default", Sealed: value}
	for name, try := range map[string]struct {
		before []SecretChanged
		change SecretChanged
		old    bool
	}{
		"its own":                  {[]SecretChanged{own}, own, true},
		"its tenant's":             {[]SecretChanged{shared}, shared, true},
		"a deleted one":            {[]SecretChanged{shared}, SecretChanged{Name: "key", Tenant: "default"}, true},
		"its own hides the shared": {[]SecretChanged{shared}, own, true},
		"its own reveals it":       {[]SecretChanged{shared, own}, SecretChanged{Name: "key", Person: "ann"}, true},
		"a hidden one":             {[]SecretChanged{own}, shared, false},
		"another user's":           {[]SecretChanged{shared}, SecretChanged{Name: "key", Person: "bob", Sealed: value}, false},
		"another tenant's":         {[]SecretChanged{shared}, SecretChanged{Name: "key", Tenant: "red", Sealed: value}, false},
		"the policy's":             {[]SecretChanged{shared}, SecretChanged{Name: "key", Policy: true, Sealed: value}, false},
		"another name":             {[]SecretChanged{own}, SecretChanged{Name: "other", Person: "ann", Sealed: value}, false},
		"a new encryption":         {[]SecretChanged{own}, SecretChanged{Name: "key", Person: "ann", Sealed: value, Over: 1}, false},
		"the same value":           {[]SecretChanged{own}, SecretChanged{Name: "key", Person: "ann", Sealed: value, Repeats: 1}, false},
		"an overtaken repetition":  {[]SecretChanged{own, own}, SecretChanged{Name: "key", Person: "ann", Sealed: value, Repeats: 1}, true},
	} {
		c := newest(t, "n1")
		for _, change := range try.before {
			c.do(Command{Secret: &change})
		}
		spec := chatSpec("v1")
		spec.Job.Run.SecretFiles = []string{"key"}
		c.applyChat(spec)
		id := c.s.NextJob
		c.do(Command{Scaled: &ServiceScaled{Service: chat, Over: c.s.Services[chat].Index, Wanted: 1, Start: 1}})
		c.run(id, "n1/0")
		c.do(Command{Secret: &try.change})
		expect.Equal(t, name, len(c.s.Jobs.At(id).OldSecrets()) > 0, try.old)

		c.exits(id, "n1/0", 1)
		c.pass(int64(backoff(1)))
		c.run(id, "n1/0")
		expect.Equal(t, name+": the next attempt", c.s.Jobs.At(id).OldSecrets(), nil)
	}
}

func TestOlderServersGetNoServiceWithoutALoad(t *testing.T) {
	spec := chatSpec("v1")
	expect.Equal(t, "with a load", Command{Service: &ServiceApplied{Spec: spec}}.Needs(), Version12)
	spec.Serve = &workload.Serve{}
	expect.Equal(t, "without", Command{Service: &ServiceApplied{Spec: spec}}.Needs(), Version17)
}

func TestARestartIsRefusedIfItsReplicasCouldNotStart(t *testing.T) {
	c := clusterWithAlex(t, alexAsA1)
	restart := func() Command {
		return Command{ServiceRestarted: &ServiceRestarted{Service: chat, Over: c.s.Services[chat].Applied}}
	}
	c.refuses("there is no service", restart())
	c.serveAs("kim", needsKey, runsAsAlex)
	c.refuses("neither kim nor tenant default has a secret key", restart())
	c.setKey("kim", "")
	stale := restart()
	c.do(restart())
	expect.Equal(t, "a restart that another has overtaken", c.try(stale).Kind, workload.Conflict)
	c.do(Command{UserRemoved: &UserRemoved{User: "alex", Heir: "ann", HeirTenants: []workload.TenantName{"default"}}})
	c.refuses("who was removed", restart())
	c.serveAs("kim")
	c.do(restart())
}

func TestOnlyAFailedRestartWithoutOtherChangesCountsAsOne(t *testing.T) {
	for story, want := range map[string]bool{"restart fail": true, "restart": false, "v2 fail": false, "v2 restart fail": false, "restart v2 v1 fail": false} {
		c := newest(t, "n1")
		c.readyReplica()
		for step := range strings.FieldsSeq(story) {
			switch step {
			case "restart":
				c.restartChat()
			case "fail":
				c.do(c.scaling(ServiceScaled{Wanted: 1, Result: TrialFailed, Reason: workload.Why(workload.CodeUpdate)}))
			default:
				c.applyChat(chatSpec(step))
			}
		}
		expect.Equal(t, story, c.s.Services[chat].RestartFailed(), want)
	}
}

func TestOnlyTheAuthorOfTheLastGoodRevisionRollsBackToIt(t *testing.T) {
	c := newest(t, "n1")
	c.readyReplica()
	rollsBack := func(program string, by workload.UserID) bool {
		return c.s.Services[chat].RollsBack(chatSpec(program).Default(), by)
	}
	expect.Equal(t, "without an update", rollsBack("v1", "ann"), false)
	c.applyChat(chatSpec("v2"))
	expect.Equal(t, "its author, another user, another spec",
		[]bool{rollsBack("v1", "ann"), rollsBack("v1", "kim"), rollsBack("v3", "ann")}, []bool{true, false, false})
	c.restartChat()
	expect.Equal(t, "after a restart", rollsBack("v1", "ann"), false)
}

func TestARestartTriesAFailedUpdateAgain(t *testing.T) {
	c := newest(t, "n1")
	c.readyReplica()
	c.applyChat(chatSpec("v2"))
	c.do(c.scaling(ServiceScaled{Wanted: 1, Result: TrialFailed, Reason: workload.Why(workload.CodeUpdate)}))
	c.restartChat()
	expect.Equal(t, "failed, on trial", []bool{c.s.Services[chat].UpdateFailed(), c.s.Services[chat].OnTrial()}, []bool{false, true})
}
