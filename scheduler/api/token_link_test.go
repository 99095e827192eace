package api

import (
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestALinkWithoutANameIsForItsCaller(t *testing.T) {
	for caller, want := range map[[2]string]string{ // The key has a name and a user.
		{"ada", "ada"}: "ada", {"root@s1", ""}: state.RootLinkUser, {"root@x", "root@x"}: "root@x", {"ada", ""}: "ada",
	} {
		issuer, op := issuing(newFake(t))
		ctx := identity.WithCaller(t.Context(), identity.Caller{Name: caller[0], User: workload.UserID(caller[1]), Roles: []identity.Role{identity.Admin}})
		m, err := op.IssueToken(ctx, &sluicev1.IssueTokenRequest{Kind: "link"})
		expect.NoError(t, err)
		expect.Equal(t, "the name and the link", []string{issuer.requests[0].Name, m.GetLink()}, []string{want, "https://sluice.example.org/#link=secret"})
	}
}
