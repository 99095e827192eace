package state

import (
	"cmp"
	"fmt"
	"slices"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

const (
	alexInRed  = "{kind: RoleBinding, name: red, role: submitter, subjects: [alex], scope: {tenant: red}}"
	alexInBlue = "{kind: RoleBinding, name: blue, role: submitter, subjects: [alex], scope: {tenant: blue}}"
	alexAsA1   = "{kind: Tenant, name: default, users: [{name: alex, account: a1}]}"
)

// clusterWithAlex has the admin ann, and alex and kim with one token each.
func clusterWithAlex(t *testing.T, documents ...string) *cluster {
	c := newUsersCluster(t)
	c.setPolicy(documents...)
	c.do(Command{Data: &DataChanged{Placed: &StorePlaced{Prefix: "p"}}})
	c.issue(BearerIssued{Name: "alex"}, "")
	c.issue(BearerIssued{Name: "kim"}, "")
	return c
}

func (c *cluster) user(id workload.UserID) User {
	u, _ := c.s.User(id)
	return u
}

func (c *cluster) submitAs(actor string, edit ...func(*workload.Spec)) workload.JobID {
	c.t.Helper()
	spec := plainSpec()
	for _, f := range edit {
		f(&spec)
	}
	return c.do(Command{Actor: actor, Submit: &JobSubmitted{Spec: spec}}).Job
}

// serveAs applies the service chat, and queues a replica.
func (c *cluster) serveAs(actor string, edit ...func(*workload.Spec)) workload.JobID {
	c.t.Helper()
	spec := chatSpec("v1")
	for _, f := range edit {
		f(&spec.Job)
	}
	c.do(Command{Actor: actor, Service: &ServiceApplied{Spec: spec, Over: c.s.Services[chat].Applied}})
	return c.addReplica()
}

func (c *cluster) addReplica() workload.JobID {
	c.t.Helper()
	id := c.s.NextJob
	c.do(c.scaling(ServiceScaled{Wanted: c.s.Services[chat].Spec.Replicas.Max, Start: 1}))
	return id
}

func (c *cluster) setKey(person workload.UserID, tenant workload.TenantName) {
	c.t.Helper()
	c.do(Command{Secret: &SecretChanged{Name: "key", Person: person, Tenant: tenant, Sealed: []byte("x")}})
}

func (c *cluster) uploadAs(actor string, set SetName) {
	c.t.Helper()
	c.do(Command{Actor: actor, Data: &DataChanged{Open: &set}})
	c.do(Command{Data: &DataChanged{Finish: &UploadFinished{Tree: treeOf(c.s.Data.Uploads[c.s.Data.SetDir(set)], "content")}}})
}

func needsKey(s *workload.Spec)   { s.Run.SecretFiles = []string{"key"} }
func runsAsAlex(s *workload.Spec) { s.Run.User = "alex" }

func TestARemovalTakesAUsersTokensAndSecretsAndNobodyElses(t *testing.T) {
	for _, cancels := range []bool{false, true} {
		c := clusterWithAlex(t)
		jobs := map[string]workload.JobID{}
		for _, name := range []string{"alex", "kim"} {
			c.setKey(workload.UserID(name), "")
			c.uploadAs(name, SetName{"default", name})
			c.cancel(c.submitAs(name))
			jobs[name] = c.submitAs(name)
		}
		replica := c.serveAs("alex")
		want := Belongings{Tokens: []string{c.s.TokensOf("alex")[0].ID}, Secrets: []string{"/key/alex"}, Jobs: []workload.JobID{jobs["alex"]},
			Services: []workload.ServiceID{chat}, DataSets: []SetName{{"default", "alex"}}}
		expect.Equal(t, "before", c.s.BelongingsOf("alex"), want)
		kims := c.s.BelongingsOf("kim")

		c.do(Command{UserRemoved: &UserRemoved{User: "alex", CancelJobs: cancels}})
		want.Tokens = nil
		want.Secrets = nil
		if cancels {
			want.Jobs = nil
		}
		expect.Equal(t, fmt.Sprint("after a removal that cancels: ", cancels), c.s.BelongingsOf("alex"), want)
		expect.Equal(t, "kim's", c.s.BelongingsOf("kim"), kims)
		expect.Equal(t, "the replica", c.job(replica).Phase, workload.Queued)
	}
}

func TestAnHeirGetsDataAndServicesOnlyInTheNamedTenants(t *testing.T) {
	for tenant, want := range map[workload.TenantName]workload.UserID{"default": "kim", "red": "alex"} {
		c := clusterWithAlex(t)
		kept, open, deleted, anns := SetName{"default", "kept"}, SetName{"default", "open"}, SetName{"default", "deleted"}, SetName{"default", "anns"}
		c.uploadAs("alex", kept)
		c.uploadAs("alex", deleted)
		c.uploadAs("ann", anns)
		c.do(Command{Data: &DataChanged{Delete: &SetDeleted{SetName: deleted}}})
		c.do(Command{Actor: "alex", Data: &DataChanged{Open: &open}})
		first := c.serveAs("alex")
		before := c.s.View()

		c.do(Command{UserRemoved: &UserRemoved{User: "alex", Heir: "kim", HeirTenants: []workload.TenantName{tenant}}})
		data, svc := c.s.Data, c.s.Services[chat]
		expect.Equal(t, "an heir in tenant default changes the service", svc.Applied == c.s.Index, want == "kim")
		second := c.addReplica()
		got := []workload.UserID{data.Sets[kept.SetKey()].Owner, data.Uploads[data.SetDir(open)].Owner, data.Deleted[0].Owner, svc.Owner(),
			cmp.Or(c.job(first).Heir, "alex"), c.job(second).Heir}
		expect.Equal(t, "the owners of a set, an upload, a deleted version, the service and two replicas", got, slices.Repeat([]workload.UserID{want}, 6))
		expect.Equal(t, "the new replica's author, and the owner of ann's set",
			[]workload.UserID{c.s.Jobs.Ref(second).Owner(), data.Sets[anns.SetKey()].Owner}, []workload.UserID{"alex", "ann"})
		expect.Equal(t, "the deleted version's owner in an earlier view", before.Data.Deleted[0].Owner, "alex")
	}
}

func TestWhoCannotBeRemovedOrInherit(t *testing.T) {
	c := clusterWithAlex(t)
	c.do(Command{Server: &ServerAnnounced{ID: "s1"}})
	c.do(Command{UserRemoved: &UserRemoved{User: "kim"}})
	for want, removal := range map[string]UserRemoved{
		"no record":                       {},
		"root on a server":                {User: "root@s1"},
		"alex cannot take over from alex": {User: "alex", Heir: "alex"},
		"kim cannot take over":            {User: "alex", Heir: "kim"},
		"nobody cannot take over":         {User: "alex", Heir: "nobody"},
		"no valid admin token":            {User: "ann"},
	} {
		c.refuses(want, Command{UserRemoved: &removal})
	}
	upgraded(t, Version16).refuses("no record", Command{UserRemoved: &UserRemoved{User: "alex"}})
}

func TestARemovedNameIsBlockedWhileThePolicyHasIt(t *testing.T) {
	for _, document := range []string{alexInRed, alexAsA1} {
		c := newUsersCluster(t)
		c.setPolicy(document)
		removed := c.at
		c.do(Command{UserRemoved: &UserRemoved{User: "alex"}}) // Only the policy knows the name.
		want := User{ID: "alex", Name: "alex", Source: SourceUnknown, State: UserLeaving, Created: removed, Removed: removed}
		c.pass(1)
		c.setPolicy(document)
		expect.Equal(t, "with "+document, c.user("alex"), want)
		c.refuses("the policy still gives that name", Command{Bearer: &BearerIssued{ID: "new", Name: "alex"}})

		c.setPolicy()
		want.State = UserGone
		expect.Equal(t, "without it", c.user("alex"), want)
		expect.Equal(t, "the next of that name", c.s.Bearers[c.issue(BearerIssued{Name: "alex"}, "")].Owner(), "alex~2")
	}
}

func TestTheTenantDecidesWhichNamesakeThePolicyMeans(t *testing.T) {
	c := newUsersCluster(t)
	c.issue(BearerIssued{Name: "alex", Tenant: "red"}, "")
	c.issue(BearerIssued{Name: "alex", Tenant: "blue"}, "")
	c.setPolicy(alexInRed, alexInBlue, alexAsA1, "{kind: Tenant, name: red, users: [{name: alex, account: a2}]}",
		"{kind: RoleBinding, name: kims, role: submitter, subjects: [kim], scope: {tenant: red}}")
	policyOf := func(id workload.UserID) (keys []string) {
		for _, d := range c.s.PolicyOf(c.user(id)) {
			keys = append(keys, d.Key().String())
		}
		return keys
	}
	expect.Equal(t, "the first", policyOf("alex"), []string{"RoleBinding/red", "Tenant/red"})
	expect.Equal(t, "the second", policyOf("alex~2"), []string{"RoleBinding/blue"})
	c.do(Command{UserRemoved: &UserRemoved{User: "alex"}})
	c.issue(BearerIssued{Name: "alex", Tenant: "red", User: "alex~2"}, "")
	expect.Equal(t, "the first, once the second has joined its tenant", policyOf("alex"), nil)
}

func TestATenantsRemovalRetiresItsOwnUsersAndLeavesTheOthers(t *testing.T) {
	c := newUsersCluster(t)
	c.issue(BearerIssued{Name: "alex", Tenant: "red"}, c.s.TokensOf("ann")[0].ID)
	c.issue(BearerIssued{Name: "bo", Tenant: "red"}, "")
	c.issue(BearerIssued{Name: "kim", Tenant: "red"}, "")
	c.issue(BearerIssued{Name: "kim", Tenant: "blue", User: "kim"}, "")
	c.do(Command{TenantRemoved: &TenantRemoved{Tenant: "red", People: []workload.UserID{"alex", "unknown"}}})
	var got []string
	for _, u := range c.s.SortedUsers() {
		got = append(got, fmt.Sprint(u.ID, " ", u.State, " ", u.Tenants))
	}
	expect.Equal(t, "users", got, []string{"alex removed [red]", "ann active [default]", "bo active [default]", "kim active [blue]"})
	expect.Equal(t, "issuers", c.s.Issuers, nil)
}
