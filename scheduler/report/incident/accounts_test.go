package incident

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestMachinesWithOtherAccountsAreAdoptedApart(t *testing.T) {
	var group []*state.Device
	for slot, account := range []string{"seller", "seller", "acme", "seller"} {
		payees := &state.Payees{Slots: []state.Payee{{Account: account, Party: workload.PartyUnlisted}}}
		group = append(group, &state.Device{Device: workload.Device{ID: workload.NewDeviceID("rig", slot)}, Payees: payees})
	}
	expect.Equal(t, "accounts", accountsWithMachines(group, workload.PartyUnlisted), []string{`"acme" (rig/2)`, `"seller" (rig/0-1, 3)`})
	expect.Equal(t, "a single account", accountsWithMachines(group[:2], workload.PartyUnlisted), []string{`"seller"`})
	expect.Equal(t, "the machines of the next step", likeTheFirst(group, workload.PartyUnlisted), []workload.DeviceID{"rig/0", "rig/1", "rig/3"})
}

func TestAnAccountsIncidentSaysWhoIsPaidAndWhatToDo(t *testing.T) {
	const unlisted = `"x", which is not among its owner's allowed accounts`
	asFound := func(*state.Device) {}
	unadopted := func(d *state.Device) {
		d.Payees.Protected = true
		d.Payees.Wanted = true
	}
	inBackup := func(d *state.Device) {
		d.Payees.Slots = append([]state.Payee{{Account: "own", Party: workload.PartyOwner}}, d.Payees.Slots...)
	}
	undone := func(d *state.Device) {
		d.Payees = &state.Payees{Undone: &d.Payees.Slots[0], Slots: []state.Payee{{Account: "own", Party: workload.PartyOwner}}}
	}
	locked := func(d *state.Device) {
		d.Payees.Anonymous = true
		d.SetCondition(workload.FaultLoginRefused, "")
	}
	unadoptedWith := func(change func(*state.Device)) func(*state.Device) {
		return func(d *state.Device) {
			unadopted(d)
			change(d)
		}
	}
	for _, c := range []struct {
		owner      workload.TenantName
		party      workload.Party
		change     func(*state.Device)
		text, next string
	}{
		{"", workload.PartyStranger, asFound, "It is set to pay the account " + unlisted, "set your account in its web interface and change its password"},
		{"acme", workload.PartyStranger, asFound, "It belongs to acme, and is set to pay the account " + unlisted, "if the owner confirms the account"},
		{"", workload.PartyStranger, inBackup, "It is set to pay the account " + unlisted + "; that is in a backup pool", "if the account is yours, run"},
		{"", workload.PartyStranger, undone, "It was set to pay the account " + unlisted + "; Sluice has undone that", "find out who changed it"},
		{"acme", workload.PartyHost, asFound, `It belongs to acme, and is set to pay the host's account "x"`, "sharesWithHost"},
		{"acme", workload.PartyCustomer, asFound, `It belongs to acme, and is set to pay another customer's account "x"`, "if it was sold"},
		{"", workload.PartyCustomer, asFound, `It is in no customer's contract, and is set to pay a customer's account "x"`, "if it is the customer's"},
		{"", workload.PartyUnlisted, asFound, "It came with the account " + unlisted, "if the account is yours, allow it"},
		{"acme", workload.PartyUnlisted, asFound, "It belongs to acme, and came with the account " + unlisted, "if the owner confirms the account"},
		{"", workload.PartyUnlisted, unadopted, `It has the unknown account "x", so Sluice leaves its pools alone`, "if it is yours, adopt it"},
		{"acme", workload.PartyUnlisted, unadopted, `It belongs to acme, and has the unknown account "x", so Sluice leaves its pools alone`,
			"--tenant acme; or adopt it"},
		{"", workload.PartyUnlisted, unadoptedWith(locked), `It has the account "x", and shows no MAC until its login works, so its owner is unknown`,
			"correct its password"},
		{"", workload.PartyUnlisted, unadoptedWith(func(d *state.Device) { d.Payees.Slots[0] = state.Payee{Account: "y", Source: state.SourceWallet} }),
			`It has the unknown account "y", so Sluice leaves its pools alone`, "adopt it"},
		{"", workload.PartyUnlisted, unadoptedWith(func(d *state.Device) { d.Payees.Slots[0].Party = workload.PartyOwner }),
			"It does not show its MAC and may be a customer's, so Sluice leaves its pools alone", "adopt it"},
		{"", workload.PartyUnlisted, unadoptedWith(func(d *state.Device) { d.Payees.Slots = nil }),
			"It has no pools and may be a customer's, so Sluice writes none", "adopt it"},
		{"", workload.PartyUnlisted, unadoptedWith(func(d *state.Device) { d.Payees.Slots, d.Slots = nil, workload.UnreadSlots }),
			"It does not show its pools, so Sluice leaves them alone", "adopt it"},
	} {
		d := &state.Device{Payees: &state.Payees{Slots: []state.Payee{{Account: "x", Party: c.party}}}}
		if c.party.IsWrong() {
			d.Payees.WrongSince = now
		}
		c.change(d)
		f, group := accountFault{owner: c.owner, party: c.party}, []*state.Device{d}
		expect.Equal(t, "the text", describeAccounts(f, group), c.text)
		if got := nextForAccounts(f, group); !strings.Contains(got, c.next) {
			t.Errorf("%s: got the advice %q, want one with %q", c.text, got, c.next)
		}
	}
}
