package change

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAnApproverIsAnotherPersonWithATokenOfTheirOwn(t *testing.T) {
	v := viewWith(t, "{kind: Tenant, name: lab}")
	v.Users = map[string]state.User{}
	for name, source := range map[string]state.UserSource{"ann": state.SourceRoot, "bob": state.SourceRoot, "eve": state.SourceSignOn} {
		v.Users[name] = state.User{ID: workload.UserID(name), Name: name, Source: source, State: state.UserActive}
	}
	v.Bearers = map[string]state.BearerIssued{"eve": {ID: "eve", Name: "eve", By: "ann"}}
	c, err := Parse(v, "", "{kind: Tenant, name: lab, fairShare: 2}", nil)
	expect.NoError(t, err)
	for approver, want := range map[string]string{
		"ann": "ask another person to approve it", "bob": "count as one person", "eve": "sign in through the provider", "dora": "",
	} {
		caller := identity.RightsOf(identity.Caller{Name: approver, TokenID: approver, Roles: []identity.Role{identity.Admin}}, v.Rules()).Caller
		err := c.AuthorizeApproval(v, caller, "ann")
		if got := workload.NextOf(err); (err == nil) != (want == "") || !strings.Contains(got, want) {
			t.Errorf("%s: got %v with the hint %q, want the hint %q", approver, err, got, want)
		}
	}
}
