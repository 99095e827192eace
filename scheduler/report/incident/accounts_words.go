package incident

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/nextstep"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

// accountsOf returns a machine's accounts of one party, each in quotes. Unassigned accounts count as unlisted.
func accountsOf(d *state.Device, party workload.Party) (accounts []string) {
	payees := d.Payees.Slots
	if d.Payees.Undone != nil {
		payees = append(slices.Clip(payees), *d.Payees.Undone)
	}
	for _, payee := range payees {
		if quoted := strconv.Quote(payee.Account); isOfParty(payee, party) && !slices.Contains(accounts, quoted) {
			accounts = append(accounts, quoted)
		}
	}
	return accounts
}

func isOfParty(payee state.Payee, party workload.Party) bool {
	return payee.Party == party || (party == workload.PartyUnlisted && payee.Source == state.SourceWallet)
}

// accountsWithMachines lists the accounts of one party in a group. Each names its machines, unless all of them have it.
func accountsWithMachines(group []*state.Device, party workload.Party) (accounts []string) {
	machines := map[string][]workload.DeviceID{}
	for _, d := range group {
		for _, account := range accountsOf(d, party) {
			machines[account] = append(machines[account], d.ID)
		}
	}
	for _, account := range slices.Sorted(maps.Keys(machines)) {
		if ids := machines[account]; len(ids) < len(group) {
			account += " (" + FormatDevices(ids) + ")"
		}
		accounts = append(accounts, account)
	}
	return accounts
}

// isCorrected reports whether Sluice has already taken the wrong account out of all machines of a group.
func isCorrected(f accountFault, group []*state.Device) bool {
	return f.party.IsWrong() && !slices.ContainsFunc(group, func(d *state.Device) bool { return d.Payees.FirstWrong() >= 0 })
}

func allHideTheirOwner(group []*state.Device) bool {
	return !slices.ContainsFunc(group, func(d *state.Device) bool { return !d.HidesItsOwner() })
}

// describeAccounts names no other tenant, because the machine's owner reads it too.
func describeAccounts(f accountFault, group []*state.Device) string {
	accounts := accountsWithMachines(group, f.party)
	if len(accounts) == 0 {
		return describeAnonymous(group[0])
	}
	subject, verb, list := "It", "is", display.FirstFew(accounts)
	if f.owner != "" {
		subject = fmt.Sprintf("It belongs to %s, and", f.owner)
	}
	var ending string
	inFirstSlot := func(d *state.Device) bool { return len(d.Payees.Slots) == 0 || isOfParty(d.Payees.Slots[0], f.party) }
	if isCorrected(f, group) {
		verb = "was"
		ending = "; Sluice has undone that"
	} else if !slices.ContainsFunc(group, inFirstSlot) {
		ending = "; that is in a backup pool"
	}
	switch {
	case allHideTheirOwner(group):
		return fmt.Sprintf("It has the account %s, and shows no MAC until its login works, so its owner is unknown", list)
	case f.party == workload.PartyHost:
		return fmt.Sprintf("%s %s set to pay the host's account %s%s", subject, verb, list, ending)
	case f.party == workload.PartyCustomer && f.owner != "":
		return fmt.Sprintf("%s %s set to pay another customer's account %s%s", subject, verb, list, ending)
	case f.party == workload.PartyCustomer:
		return fmt.Sprintf("It is in no customer's contract, and %s set to pay a customer's account %s%s", verb, list, ending)
	case f.party == workload.PartyStranger:
		return fmt.Sprintf("%s %s set to pay the account %s, which is not among its owner's allowed accounts%s", subject, verb, list, ending)
	case slices.ContainsFunc(group, (*state.Device).AwaitsAdoption):
		return fmt.Sprintf("%s has the unknown account %s, so Sluice leaves its pools alone%s", subject, list, ending)
	}
	return fmt.Sprintf("%s came with the account %s, which is not among its owner's allowed accounts%s", subject, list, ending)
}

// describeAnonymous says why a machine without an unknown account awaits its adoption.
func describeAnonymous(d *state.Device) string {
	switch {
	case d.Slots == workload.UnreadSlots:
		return "It does not show its pools, so Sluice leaves them alone"
	case len(d.Payees.Slots) == 0:
		return "It has no pools and may be a customer's, so Sluice writes none"
	}
	return "It does not show its MAC and may be a customer's, so Sluice leaves its pools alone"
}

func nextForAccounts(f accountFault, group []*state.Device) string {
	allow := nextstep.Allow(f.owner).Command
	awaitsAdoption := slices.ContainsFunc(group, (*state.Device).AwaitsAdoption)
	switch {
	case isCorrected(f, group):
		return "find out who changed it, and change its password"
	case allHideTheirOwner(group):
		return "correct its password in the agent's file of logins; a contract with its MAC then applies"
	case awaitsAdoption && f.owner == "":
		return "if it is a customer's, add its MAC to that Tenant's machines; after a repair, see sluice device replace-board; if it is yours, adopt it"
	case awaitsAdoption:
		return "if the account is the owner's too, run " + allow + "; or adopt it to give it its owner's Pool"
	case f.party == workload.PartyUnlisted && f.owner == "":
		return "if it is a customer's, add its MAC to that Tenant's machines; if the account is yours, allow it"
	case f.party == workload.PartyUnlisted, f.party == workload.PartyStranger && f.owner != "":
		return "set its owner's account in its web interface and change its password; if the owner confirms the account, allow it"
	case f.party == workload.PartyHost:
		return "set its owner's account in its first slot; a Tenant with sharesWithHost: true may have yours in the others"
	case f.owner != "":
		return "set its owner's account in its web interface, or correct the Tenants' machines if it was sold"
	case f.party == workload.PartyCustomer:
		return "if it is the customer's, add its MAC to that Tenant's machines; if not, set your account in its web interface"
	}
	return "set your account in its web interface and change its password; if the account is yours, run " + allow + " ACCOUNT"
}
