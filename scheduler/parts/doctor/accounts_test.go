package doctor

import (
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/test/expect"
)

func TestAccountsWithoutAnIncidentAreListed(t *testing.T) {
	pools := func(party string, excused bool, accounts ...string) (pools []*sluicev1.GpuPool) {
		for _, account := range accounts {
			pools = append(pools, &sluicev1.GpuPool{Account: account, Party: party, Excused: excused})
		}
		return pools
	}
	c := Checkup{&sluicev1.Checkup{}}
	c.checkAccounts(&sluicev1.ListGpusResponse{SitesAdoptingByDefault: []string{"north"}, UnassignedAccounts: []string{"spare"}, Gpus: []*sluicev1.Gpu{
		{Pools: pools("unlisted", true, "b", "b"), Incident: "hot"},
		{Pools: pools("unlisted", false, "b", "a")},
		{Pools: pools("unlisted", false, "reported"), Incident: "unknown-account"},
		{Pools: pools("unlisted", false, "seller"), Incident: "unknown-account", AwaitsAdoption: true},
		{Pools: pools("unlisted", true, "workshop"), Owner: "acme"},
		{Pools: pools("unlisted", false, "bolt"), Owner: "bolt", AccountsUnchecked: true},
		{Pools: pools("former", false, "old")},
		{Pools: pools("owner", false, "second"), Id: "n/7", AwaitsAdoption: true},
	}})
	var texts []string
	for _, f := range c.Findings {
		texts = append(texts, f.Text)
		expect.Equal(t, f.Text+": it is only advice", f.Advice, true)
	}
	expect.Equal(t, "findings", texts, []string{
		`the policy does not list these accounts, and their coins count as your income: "b" on 2 machines, "a" on 1 machine`,
		`machines of acme have accounts that are not allowed for it: "workshop" on 1 machine`,
		"these customers have no allowed accounts, so nothing reports a stranger's account in their machines: bolt",
		"these accounts are assigned to no owner, so they count as right in every machine: spare",
		`these accounts are no longer in the policy, and still count as their owner's: "old" on 1 machine`,
		"Sluice leaves the pools of these machines alone, as they are not adopted: n/7",
		"site north writes your account into every new ASIC, also into a customer's whose MAC is not in its contract yet",
	})
}
