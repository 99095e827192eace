package doctor

import (
	"maps"
	"slices"
	"strconv"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/report/incident"
	"github.com/sluice-project/sluice/scheduler/report/nextstep"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

// checkAccounts lists what the rule for allowed accounts lets pass without an incident.
func (c Checkup) checkAccounts(list *sluicev1.ListGpusResponse) {
	excused := map[string]machinesByAccount{}
	former := machinesByAccount{}
	var unchecked []string
	var unadopted []workload.DeviceID
	for _, g := range list.GetGpus() {
		if excused[g.GetOwner()] == nil {
			excused[g.GetOwner()] = machinesByAccount{}
		}
		excused[g.GetOwner()].add(g, func(p *sluicev1.GpuPool) bool { return isExcused(g, p) })
		former.add(g, func(p *sluicev1.GpuPool) bool { return p.GetParty() == string(workload.PartyFormer) })
		if g.GetAccountsUnchecked() && !slices.Contains(unchecked, g.GetOwner()) {
			unchecked = append(unchecked, g.GetOwner())
		}
		if g.GetAwaitsAdoption() && g.GetIncident() == "" {
			unadopted = append(unadopted, workload.DeviceID(g.GetId()))
		}
	}
	for _, owner := range slices.Sorted(maps.Keys(excused)) {
		c.adviseExcused(owner, excused[owner])
	}
	slices.Sort(unchecked)
	if len(unchecked) > 0 {
		c.Advise("accounts", nextstep.Allow(workload.TenantName(unchecked[0])).Command,
			"these customers have no allowed accounts, so nothing reports a stranger's account in their machines: %s", display.FirstFew(unchecked))
	}
	if accounts := list.GetUnassignedAccounts(); len(accounts) > 0 {
		c.Advise("accounts", nextstep.Allow("").Command+" [--tenant NAME] ACCOUNT",
			"these accounts are assigned to no owner, so they count as right in every machine: %s", display.FirstFew(accounts))
	}
	if len(former) > 0 {
		c.Advise("accounts", "set the present account in those machines; sluice device list --columns id,account,pools names them",
			"these accounts are no longer in the policy, and still count as their owner's: %s", former)
	}
	if len(unadopted) > 0 {
		c.Advise("accounts", "to let Sluice set their pools: "+nextstep.AdoptDevices.On(string(unadopted[0])).Command,
			"Sluice leaves the pools of these machines alone, as they are not adopted: %s", incident.FormatDevices(unadopted))
	}
	for _, site := range list.GetSitesAdoptingByDefault() {
		c.Advise("accounts", "sluice policy set Site/"+site+" adopt=ask",
			"site %s writes your account into every new ASIC, also into a customer's whose MAC is not in its contract yet", site)
	}
}

// isExcused reports whether a slot's account is on no list, and has no incident either.
func isExcused(g *sluicev1.Gpu, p *sluicev1.GpuPool) bool {
	unreported := p.GetParty() == string(workload.PartyUnlisted) && !g.GetAccountsUnchecked() && g.GetIncident() == ""
	return !g.GetAwaitsAdoption() && (p.GetExcused() || unreported)
}

func (c Checkup) adviseExcused(owner string, accounts machinesByAccount) {
	allow := nextstep.Allow(workload.TenantName(owner)).Command
	switch {
	case len(accounts) == 0:
	case owner == "":
		c.Advise("accounts", "if an account is yours: "+allow+"; if it is a customer's, add the machines to that Tenant",
			"the policy does not list these accounts, and their coins count as your income: %s", accounts)
	default:
		c.Advise("accounts", "if the customer confirms them: "+allow, "machines of %s have accounts that are not allowed for it: %s", owner, accounts)
	}
}

// machinesByAccount counts the machines that have each account.
type machinesByAccount map[string]int

// add counts a machine for each account in those of its slots that match.
func (m machinesByAccount) add(g *sluicev1.Gpu, matches func(*sluicev1.GpuPool) bool) {
	var counted []string
	for _, p := range g.GetPools() {
		if matches(p) && !slices.Contains(counted, p.GetAccount()) {
			counted = append(counted, p.GetAccount())
			m[p.GetAccount()]++
		}
	}
}

func (m machinesByAccount) String() string {
	accounts := slices.Sorted(maps.Keys(m))
	slices.SortStableFunc(accounts, func(a, b string) int { return m[b] - m[a] })
	for i, account := range accounts {
		accounts[i] = strconv.Quote(account) + " on " + display.Count(m[account], "machine")
	}
	return display.FirstFew(accounts)
}
