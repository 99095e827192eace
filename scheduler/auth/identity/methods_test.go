package identity

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestARefusedCallSaysWhatIsMissing(t *testing.T) {
	confined := func(role Role) Caller {
		return Caller{Name: "ann", Roles: []Role{role}, Tenants: []workload.TenantName{"blue", "red"}}
	}
	for _, c := range []struct {
		caller       Caller
		method, want string
	}{
		{ann(Admin), "Unknown", "nobody may call"},
		{Caller{}, "GetStatus", "you are not logged in"},
		{Caller{Name: "ann"}, "GetStatus", "no RoleBinding gives this token a role"},
		{confined(Viewer), "GetMoney", "belongs to tenant blue and red"},
		{confined(Viewer), "SubmitJob", "requires the role submitter or operator or admin"},
		{confined(Metrics), "ListAudit", "requires the role finance"},
	} {
		expectMessage(t, Authorize("/sluice.v1.Operator/"+c.method, c.caller), c.want)
	}
}

func TestFinanceApprovesOnlyWhereTheMoneyGoes(t *testing.T) {
	expect.NoError(t, MayApprove(ann(Finance), []string{"Wallet", "Pool", "Target"}))
	expectMessage(t, MayApprove(ann(Finance), []string{"Site", "Wallet"}), "may not change a Site")
	expectMessage(t, MayApprove(ann(Viewer), []string{"Target"}), "may not change a Target")
}

func TestOnlyACertificateMakesAnActorAMachine(t *testing.T) {
	for _, c := range []Caller{ann(Server), ann(Agent), {Name: "ann"}} {
		expect.Equal(t, fmt.Sprint(c.Roles), c.Actor(), "ann")
	}
}

func TestAnAdminOperatesEverySite(t *testing.T) {
	expect.Equal(t, "operates", ann(Admin).Operates("north"), true)
}
