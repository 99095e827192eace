package change

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// notesAbout returns the notes of an edit that match a pattern.
func notesAbout(t *testing.T, v *state.View, edit, pattern string) []string {
	t.Helper()
	c, err := Parse(v, "", edit, nil)
	expect.NoError(t, err)
	var notes []string
	for _, note := range c.Notes {
		if regexp.MustCompile(pattern).MatchString(note) {
			notes = append(notes, note)
		}
	}
	return notes
}

// acmeWith returns the contract of acme in hostingPolicy, with further keys.
func acmeWith(keys string) string {
	return "{kind: Tenant, name: acme, machines: [{node: a}], prices: [{energy: 0.07 USD/kWh}], " + keys + "}"
}

func TestTheStandingOfAFoundAccount(t *testing.T) {
	for _, c := range []struct {
		found  state.FoundAccount
		want   Standing
		reason string
	}{
		{state.FoundAccount{Party: workload.PartyShare}, Allowed, "the host's share"},
		{state.FoundAccount{Party: workload.PartyFormer}, Allowed, "of a former Pool"},
		{state.FoundAccount{Party: workload.PartyFormer, Source: state.SourceList, Machines: 1}, Suggested, ""},
		{state.FoundAccount{Party: workload.PartyOwner}, Doubtful, "no machine of this owner has it; check the spelling, and leave out the worker name"},
		{state.FoundAccount{Party: workload.PartyOwner, Machines: 1}, Allowed, ""},
		{state.FoundAccount{Party: workload.PartyOwner, Source: state.SourceWallet, Machines: 1}, Suggested, ""},
		{state.FoundAccount{Party: workload.PartyHost}, Foreign, "it is the host's"},
		{state.FoundAccount{Party: workload.PartyCustomer}, Foreign, "it belongs to a customer who does not own these machines"},
		{state.FoundAccount{Party: workload.PartyStranger, Account: "two words"}, Doubtful, "a list cannot hold this name"},
		{state.FoundAccount{Party: workload.PartyStranger, Appeared: true}, Doubtful, "somebody has entered it since the machines arrived"},
		{state.FoundAccount{Party: workload.PartyStranger, Elsewhere: 1}, Doubtful, "it is also in 1 machine of other owners"},
		{state.FoundAccount{Party: workload.PartyStranger, Unclaimed: true}, Suggested, "check that these machines are not a customer's"},
	} {
		c.found.Account = cmp.Or(c.found.Account, "farm")
		if got, reason := StandingOf(c.found); got != c.want || reason != c.reason {
			t.Errorf("%+v: got %s (%s), want %s (%s)", c.found, got, reason, c.want, c.reason)
		}
	}
}

func TestOnlyTheHostAndItsCustomersHaveAllowedAccounts(t *testing.T) {
	v := hostingView(t, "full", "{kind: Tenant, name: lab, billing: internal}")
	for owner, want := range map[workload.TenantName]string{
		"": "<nil>", "acme": "<nil>", "nobody": `there is no tenant "nobody"`, "lab": "tenant lab is internal, so its machines are your own",
	} {
		expect.Equal(t, string(owner), fmt.Sprint(CheckOwner(v, owner)), want)
	}
	v.Schema = state.Version16
	expect.Equal(t, "refused before the upgrade is finalized", CheckOwner(v, "") != nil, true)
}

func TestWithAccountsAddsOnlyNewOnesToACopy(t *testing.T) {
	const cluster = "{kind: Cluster, name: default, secondApprover: [Wallet], accounts: [%s]}"
	const tenant = "{kind: Tenant, name: acme, fairShare: 2, accounts: [%s]}"
	for owner, document := range map[workload.TenantName]string{"": cluster, "acme": tenant} {
		policy := viewWith(t, fmt.Sprintf(document, "old")).Policy
		got, added, err := WithAccounts(policy, owner, []string{"OLD", "new", "new"})
		expect.NoError(t, err)
		want, _ := viewWith(t, fmt.Sprintf(document, "old, new")).Policy.Get(got.Key())
		expect.Equal(t, "document", string(config.Render(got)), string(config.Render(want)))
		expect.Equal(t, "added", added, []string{"new"})
		expect.Equal(t, "stored list", policy.AllowedAccounts(owner), []string{"old"})
		_, _, err = WithAccounts(policy, owner, []string{"farm*"})
		expect.Equal(t, "error for a pattern", workload.KindOf(err), workload.Invalid)
	}
}

func TestAChangedListIsComparedWithItsOwnersMachines(t *testing.T) {
	v := hostingView(t, "full", "{kind: Cluster, name: default, accounts: [home]}")
	v.Policy = v.Policy.With(config.Edit{Put: &slices.Collect(viewWith(t, acmeWith("accounts: [used, spare]")).Policy.All())[0]})
	for id, payee := range map[workload.DeviceID]state.Payee{
		"a/0":   {Account: "used", Party: workload.PartyOwner, Source: state.SourceList},
		"a/1":   {Account: "fresh", Party: workload.PartyStranger},
		"own/0": {Account: "home", Party: workload.PartyOwner, Source: state.SourceList},
	} {
		d := v.Devices.At(id)
		d.Payees = &state.Payees{Slots: []state.Payee{payee}}
		v.Devices.Put(id, d)
	}
	for edit, want := range map[string][]string{
		acmeWith("accounts: [used, spare, fresh]"): nil,
		acmeWith("accounts: [used]"):               nil,
		acmeWith("accounts: [spare]"):              {`Tenant/acme: it withdraws "used", which is still set in 1 machine`},
		acmeWith("accounts: [used, typo]"): {
			`Tenant/acme: it allows "typo", but no machine of this owner has it; check the spelling, and leave out the worker name`},
		acmeWith("fairShare: 2"): {
			"Tenant/acme: it loses all its allowed accounts, and is unchecked unless it has a Pool; to keep them, add accounts: [used, spare]"},
		"{kind: Tenant, name: cole, prices: [{energy: 0.07 USD/kWh}], accounts: [coming]}": nil,
		"{kind: Cluster, name: default}": {`Cluster/default: it withdraws "home", which is still set in 1 machine`},
	} {
		expect.Equal(t, edit, notesAbout(t, v, edit, "it (withdraws|allows|loses)"), want)
	}
}

func TestMachinesThatLeaveAContractAreNamedUnlessAnotherCustomerGetsThem(t *testing.T) {
	const seller = "{kind: Tenant, name: bolt, prices: [{energy: 0.07 USD/kWh}]}"
	v := hostingView(t, "full", "")
	for edit, want := range map[string][]string{
		seller: {"Tenant/bolt: these machines leave the contract, and count as yours: b/0; for a sale to another customer, apply both Tenants together"},
		seller + "\n---\n{kind: Tenant, name: cole, machines: [{node: b}], prices: [{energy: 0.07 USD/kWh}]}": nil,
	} {
		expect.Equal(t, edit, notesAbout(t, v, edit, "leave the contract"), want)
	}
}

func TestASecondApproverOfWalletsAlsoGuardsTheAllowedAccounts(t *testing.T) {
	const cluster = "{kind: Cluster, name: default, secondApprover: [%s], %s}"
	for _, guarded := range []string{"Wallet", "Tariff"} {
		v := hostingView(t, "full", fmt.Sprintf(cluster, guarded, "accounts: [home]"))
		for edit, changesAccounts := range map[string]bool{
			fmt.Sprintf(cluster, guarded, "accounts: [other]"):              true,
			fmt.Sprintf(cluster, guarded, "accounts: [home], minDwell: 7m"): false,
			acmeWith("accounts: [farm]"):                                    true,
			acmeWith("sharesWithHost: true"):                                true,
			acmeWith("fairShare: 2"):                                        false,
			tunedS21("{powerCap: 2800W}"):                                   false,
		} {
			c, err := Parse(v, "", edit, nil)
			expect.NoError(t, err)
			expect.Equal(t, guarded+" guards "+edit, c.NeedsApproval(v.Policy), changesAccounts && guarded == "Wallet")
		}
	}
}
