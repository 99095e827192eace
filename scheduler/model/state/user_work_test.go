package state

import (
	"cmp"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestTheWorkThatNeedsAUserIsKnownBeforeAndAfterTheRemoval(t *testing.T) {
	c := clusterWithAlex(t, alexAsA1)
	c.setKey("alex", "")
	c.submitAs("alex")
	c.submitAs("kim", needsKey)
	c.cancel(c.submitAs("alex", runsAsAlex))
	c.submitAs("kim", runsAsAlex, ofRed) // Another tenant may have a Linux user of that name.
	asUser, withKey := c.submitAs("kim", runsAsAlex), c.submitAs("alex", needsKey)
	replica := c.serveAs("alex", needsKey)
	want := []DependentWork{{Job: asUser, LinuxUser: "a1"}, {Job: withKey, Secret: "key"}, {Service: chat, Secret: "key"}}
	expect.Equal(t, "while all wait", c.s.WorkNeeding(c.user("alex")), want)

	c.register("n2", 2)
	c.run(asUser, "n2/0")
	c.run(replica, "n2/1")
	want[0].Running = true
	want[2].Running = true
	expect.Equal(t, "while two run", c.s.WorkNeeding(c.user("alex")), want)
	expect.Equal(t, "the secrets after these questions", len(c.s.Secrets), 1)

	c.do(Command{UserRemoved: &UserRemoved{User: "alex"}})
	c.setPolicy()
	expect.Equal(t, "after the removal", c.s.WorkNeeding(c.user("alex")), want)
	expect.Equal(t, "the replica's outdated secrets", c.job(replica).OldSecrets(), []string{"key"})
	c.setKey("", "default")
	expect.Equal(t, "once the tenant has the secret", c.s.WorkNeeding(c.user("alex")), want[:1])
}

func TestAJobThatNeedsARemovedUserCannotStart(t *testing.T) {
	c := clusterWithAlex(t, alexAsA1)
	c.setKey("alex", "")
	plain, asUser, withKey := c.submitAs("alex"), c.submitAs("kim", runsAsAlex), c.submitAs("alex", needsKey)
	jobs := []workload.JobID{plain, asUser, withKey, c.submitAs("kim", needsKey), c.submitAs("unrecorded", needsKey)}
	faults := func() (fields []string) {
		for _, id := range jobs {
			fields = append(fields, cmp.Or(c.s.CheckRemovedUser(c.s.Jobs.Ref(id)), &workload.Error{}).Field)
		}
		return fields
	}
	expect.Equal(t, "before the removal", faults(), []string{"", "", "", "", ""})
	c.do(Command{UserRemoved: &UserRemoved{User: "alex"}})
	expect.Equal(t, "after it", faults(), []string{"", "run.user", "run.secrets", "", ""})
	c.setKey("", "default")
	expect.Equal(t, "once the tenant has the secret", faults(), []string{"", "run.user", "", "", ""})
}

func TestWorkNeverRunsAsALaterUserOfTheSameName(t *testing.T) {
	c := clusterWithAlex(t, alexAsA1)
	ended := c.submitAs("kim", runsAsAlex)
	c.cancel(ended)
	first := c.serveAs("kim", runsAsAlex)
	c.run(first, "n1/0")
	c.do(readiness(first, true))
	c.do(Command{Actor: "kim", Service: &ServiceApplied{Spec: chatSpec("v2"), Over: c.s.Services[chat].Applied}}) // Revision 1 stays the stable one.

	c.do(Command{UserRemoved: &UserRemoved{User: "alex"}})
	c.setPolicy("{kind: Tenant, name: default, users: [{name: alex, account: a2}]}")
	var accounts []string
	for _, id := range []workload.JobID{ended, first, c.addReplica(), c.submitAs("kim", runsAsAlex), c.submitAs("kim")} {
		user, _ := c.s.LinuxUserOf(c.s.Jobs.Ref(id))
		accounts = append(accounts, user.Account)
	}
	expect.Equal(t, "an ended job, an old and a new replica, a new job, and one without a user", accounts, []string{"a1", "a1", "a1", "a2", ""})
}
