package state

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAnUpgradeFindsOwnersWithoutATokenInTheirWork(t *testing.T) {
	c := upgraded(t, Version16)
	c.do(Command{Data: &DataChanged{Placed: &StorePlaced{Prefix: "p"}}})
	c.uploadAs("set", SetName{"red", "kept"})
	c.uploadAs("deleted", SetName{"blue", "gone"})
	c.do(Command{Data: &DataChanged{Delete: &SetDeleted{SetName: SetName{"blue", "gone"}}}})
	c.do(Command{Actor: "upload", Data: &DataChanged{Open: &SetName{"green", "open"}}})
	replica := c.serveAs("stable")
	c.run(replica, "a/0")
	c.do(readiness(replica, true))
	c.do(Command{Actor: "newest", Service: &ServiceApplied{Spec: chatSpec("v2"), Over: c.s.Services[chat].Applied}})
	node := c.s.Nodes.At("b")
	node.Forgotten = []ForgottenFiles{{Job: 1, Tenant: "red", Owner: "files"}}
	c.s.putNode(node)

	c.do(Command{Raise: &SchemaRaised{To: Version17, Keep: true}})
	got := map[workload.UserID]string{}
	for _, u := range c.s.WithUsers().SortedUsers() {
		got[u.ID] = fmt.Sprint(u.Source, " ", u.Tenants)
	}
	expect.Equal(t, "users", got, map[workload.UserID]string{"set": "unknown [red]", "deleted": "unknown [blue]", "upload": "unknown [green]",
		"stable": "unknown [default]", "newest": "unknown [default]", "files": "unknown [red]"})
	c.issue(BearerIssued{Name: "set", Tenant: "red"}, "")
	expect.Equal(t, "the source after a first token", c.user("set").Source, SourceInvitation)
}

func TestAnAdminsWordEndsTheDoubtAboutAName(t *testing.T) {
	c := upgraded(t, Version16)
	c.issue(BearerIssued{Name: "ci", Tenant: "red"}, "")
	c.issue(BearerIssued{Name: "ci", Tenant: "blue"}, "")
	c.do(Command{Raise: &SchemaRaised{To: Version17, Keep: true}})
	c.issue(BearerIssued{Name: "ci", Tenant: "red"}, "")
	expect.Equal(t, "doubtful after a further token", c.user("ci").Doubtful, true)
	c.issue(BearerIssued{Name: "ci", Tenant: "red", User: "ci"}, "")
	expect.Equal(t, "doubtful after a token for its id", c.user("ci").Doubtful, false)
	expect.Equal(t, "the records that a view shows", c.s.WithUsers().Users, c.s.Users)
}

func TestTheOldestAdminTokenWithoutAnIssuerIsTheInstallations(t *testing.T) {
	admin := []string{"admin"}
	s := New()
	s.Bearers = map[string]BearerIssued{
		"1": {ID: "1", Name: "later", Roles: admin, Created: 5},
		"2": {ID: "2", Name: "first", Roles: admin, Created: 4, By: BootstrapActor},
		"3": {ID: "3", Name: "as old", Roles: admin, Created: 4},
		"4": {ID: "4", Name: "invited", Roles: admin, Created: 1, By: "ann"},
		"5": {ID: "5", Name: "link", Roles: admin, Created: 1, Link: true},
		"6": {ID: "6", Name: "viewer", Roles: []string{"viewer"}, Created: 1},
	}
	expect.Equal(t, "its name", s.installationAdmin(), "first")
}
