package change

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestRemovingAUserTakesTheNameOutOfBindingsAndMappings(t *testing.T) {
	const (
		lab   = "{kind: Tenant, name: lab, users: [%s{name: bob, account: bob}]}"
		ann   = "{name: ann, account: ann}, "
		team  = "{kind: RoleBinding, name: team, role: submitter, scope: {tenant: lab}, subjects: [%sbob], users: [%[1]sbob]}"
		robot = "{kind: RoleBinding, name: robot, role: submitter, subjects: [ci], users: [%sbob]}"
		own   = "{kind: RoleBinding, name: own, role: viewer, subjects: [ann]}"
		other = "{kind: RoleBinding, name: other, role: viewer, subjects: [bob]}"
	)
	join := func(documents ...string) string { return strings.Join(documents, "\n---\n") }
	v := viewWith(t, join(fmt.Sprintf(lab, ann), fmt.Sprintf(team, "ann, "), fmt.Sprintf(robot, "ann, "), own, other))
	for skipped, want := range map[string]string{
		"":    join(fmt.Sprintf(lab, ""), fmt.Sprintf(team, ""), fmt.Sprintf(robot, ""), other),
		"own": join(fmt.Sprintf(lab, ""), fmt.Sprintf(team, ""), fmt.Sprintf(robot, ""), other, own),
	} {
		r := RemoveUser(v, state.User{ID: "ann", Name: "ann"}, func(key config.Key) bool { return key.Name == skipped })
		expect.Equal(t, "differences from the wanted policy", config.Diff(viewWith(t, want).Policy, r.After), nil)
		again, err := Parse(v, "", r.Document, r.Delete)
		expect.NoError(t, err)
		expect.Equal(t, "the change of its text", again.Diff, r.Diff)
	}
}

func TestABindingKeepsANameThatOneOfItsTenantsStillMaps(t *testing.T) {
	v := viewWith(t, "{kind: Tenant, name: lab, users: [{name: ann, account: ann}]}\n---\n{kind: Tenant, name: art, users: [{name: ann, account: ann2}]}")
	for tenant, want := range map[workload.TenantName]bool{"lab": true, "art": false, "": false} {
		binding := &config.RoleBinding{Users: []string{"ann"}, Scope: &config.Scope{Tenant: tenant}}
		expect.Equal(t, "a binding in "+string(tenant)+" loses the name", runsAs(v, binding, "ann", map[workload.TenantName]bool{"lab": true}), want)
	}
}
