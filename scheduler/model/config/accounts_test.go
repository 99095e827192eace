package config

import (
	"strings"
	"testing"
	_ "time/tzdata"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestEachOwnerHasItsOwnAllowedAccounts(t *testing.T) {
	set := scheduledPolicy(t, "{kind: Cluster, name: default, accounts: [me]}", "{kind: Tenant, name: acme, accounts: [a], sharesWithHost: true}",
		"{kind: Tenant, name: bolt}")
	for tenant, want := range map[workload.TenantName][]string{"": {"me"}, "acme": {"a"}, "bolt": nil, "unknown": nil} {
		expect.Equal(t, "the accounts of "+string(tenant), set.AllowedAccounts(tenant), want)
		expect.Equal(t, "the share of "+string(tenant), set.SharesWithHost(tenant), tenant == "acme")
	}
}

func TestAnAllowedAccountIsOneAccountWithoutAWorker(t *testing.T) {
	for account, want := range map[string]string{
		"jo.e@x.example": "", "": "not one word", "a b": "not one word", "stratum+tcp://p.example": "address of a pool", "a*": "not one account",
		"a.": "ends with a separator",
	} {
		if got := AccountFault(account); (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("%q: got the fault %q, want %q", account, got, want)
		}
	}
	for _, document := range []string{"{kind: Cluster, name: default, accounts: [ok, a.]}", "{kind: Tenant, name: acme, accounts: [ok, a.]}"} {
		wantFault(t, document, `accounts[1]: "a." ends with a separator`)
	}
}
