package incident

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/nextstep"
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

// withAccounts makes n1/0 a machine of the host that hashes for its first slot, and has had its accounts for some time.
func withAccounts(t *testing.T, lasted workload.Instant, parties ...workload.Party) Facts {
	f := world(t)
	f.View.Schema = state.SchemaVersion
	payees := &state.Payees{Checked: true, Adopted: true}
	var slots []workload.PoolSlot
	for _, party := range parties {
		payees.Slots = append(payees.Slots, state.Payee{Account: string(party), Party: party})
		slots = append(slots, workload.PoolSlot{Pool: string(party) + ".example:1", User: string(party)})
		if party.IsWrong() {
			payees.WrongSince = now - lasted
		}
	}
	edit(f, func(d *state.Device) {
		d.Kind = workload.ASIC
		d.Driver = workload.DriverNetMiner
		d.Seat.Address = "asic.example"
		d.Slots = workload.JoinSlots(slots)
		d.Payees = payees
	}, 0)
	sampling(&f, workload.Sample{Hashrate: 1, Pool: slots[0].Pool})
	return f
}

func TestWhenAnAccountRaisesAnIncident(t *testing.T) {
	const (
		owner    = workload.PartyOwner
		stranger = workload.PartyStranger
		unlisted = workload.PartyUnlisted
	)
	type parties = []workload.Party
	device := func(change func(*state.Device)) func(*Facts) { return func(f *Facts) { edit(*f, change, 0) } }
	sample := func(s workload.Sample) func(*Facts) { return func(f *Facts) { sampling(f, s) } }
	nothing := func(*Facts) {}
	unadopt := func(d *state.Device) {
		d.Payees.Adopted = false
		d.Payees.Protected = true
		d.Payees.Wanted = true
	}
	unadopted := func(change func(*state.Device)) func(*Facts) {
		return device(func(d *state.Device) {
			unadopt(d)
			change(d)
		})
	}
	undone := func(ago workload.Instant) func(*Facts) {
		return device(func(d *state.Device) {
			d.Payees.Undone = &state.Payee{Account: "thief", Party: stranger}
			d.AddConditions(workload.DeviceCondition{Code: workload.FaultUndone, Health: workload.Degraded, Since: now - ago})
		})
	}
	for name, tc := range map[string]struct {
		parties parties
		lasted  workload.Instant
		change  func(*Facts)
		want    Kind
	}{
		"the owner's":                   {parties{owner}, 0, nothing, ""},
		"Sluice is about to correct it": {parties{stranger}, correctionTime - 1, nothing, ""},
		"the correction is late":        {parties{stranger}, correctionTime, nothing, Payout},
		"it sleeps":                     {parties{stranger}, hour, sample(workload.Sample{}), ""},
		"it has just woken":             {parties{stranger}, hour, device(func(d *state.Device) { d.Since = now }), ""},
		"its incident is open":          {parties{stranger}, 0, func(f *Facts) { logged(*f, "payout/n1/stranger", now) }, Payout},
		"it keeps its pools":            {parties{stranger}, 0, device(func(d *state.Device) { d.Payees.Protected = true }), Payout},
		"it awaits adoption":            {parties{stranger}, 0, device(unadopt), Payout},
		"it came with the account":      {parties{stranger}, hour, device(func(d *state.Device) { d.Payees.Found = []string{"stranger"} }), UnknownAccount},
		"its node has raised it":        {parties{stranger}, hour, device(func(d *state.Device) { d.SetCondition(workload.FaultPayout, "") }), ""},
		"it is unseen":                  {parties{stranger}, hour, device(func(d *state.Device) { d.Use.Kind = workload.Unknown }), ""},
		"a theft was just undone":       {parties{owner}, 0, undone(undoneTime - 1), Payout},
		"that was a while ago":          {parties{owner}, 0, undone(undoneTime), ""},

		"unknown, and to be replaced":  {parties{unlisted}, 0, nothing, ""},
		"unknown, and kept":            {parties{unlisted}, 0, device(func(d *state.Device) { d.Payees.Protected = true }), UnknownAccount},
		"unknown, and contested":       {parties{unlisted}, 0, device(func(d *state.Device) { d.SetCondition(workload.FaultContested, "") }), UnknownAccount},
		"unknown, awaiting adoption":   {parties{unlisted}, 0, device(unadopt), UnknownAccount},
		"an unused unknown backup":     {parties{owner, unlisted}, 0, nothing, ""},
		"an unknown backup at work":    {parties{owner, unlisted}, 0, sample(workload.Sample{Hashrate: 1, Pool: "unlisted.example:1"}), UnknownAccount},
		"the same without a hashrate":  {parties{owner, unlisted}, 0, sample(workload.Sample{Pool: "unlisted.example:1"}), ""},
		"allowed, awaiting adoption":   {parties{owner}, 0, device(unadopt), ""},
		"the same without a MAC":       {parties{owner}, 0, unadopted(func(d *state.Device) { d.Payees.Anonymous = true }), UnknownAccount},
		"the same with a spare Wallet": {parties{owner}, 0, unadopted(func(d *state.Device) { d.Payees.Slots[0].Source = state.SourceWallet }), UnknownAccount},
		"unread pools":                 {parties{owner}, 0, unadopted(func(d *state.Device) { d.Slots = workload.UnreadSlots }), UnknownAccount},
	} {
		f := withAccounts(t, tc.lasted, tc.parties...)
		tc.change(&f)
		got, found := newList(f).accountFault(f.View.Devices.Ref("n1/0"))
		if !found {
			got.kind = ""
		}
		expect.Equal(t, name, got.kind, tc.want)
	}
}

func TestAnAccountsIncidentHasTheLossAndTheStepOfItsOwner(t *testing.T) {
	explain := nextstep.ExplainDevice.On("n1/0")
	for name, tc := range map[string]struct {
		party  workload.Party
		owner  workload.TenantName
		change func(*state.Device)
		key    string
		loss   workload.Rate
		step   nextstep.Step
	}{
		"a thief":            {workload.PartyStranger, "", func(*state.Device) {}, "payout/n1/stranger", Unpriced, explain}, // Its coin has no price.
		"a customer's thief": {workload.PartyStranger, "acme", func(*state.Device) {}, "payout/n1/stranger/acme", 0, nextstep.Allow("acme")},
		"the host's account": {workload.PartyHost, "acme", func(*state.Device) {}, "payout/n1/host/acme", 0, explain},
		"an unknown one":     {workload.PartyUnlisted, "", func(*state.Device) {}, "unknown-account/n1/unlisted", 0, nextstep.Allow("")},
		"to be adopted": {workload.PartyUnlisted, "", func(d *state.Device) { d.Payees.Wanted = true },
			"unknown-account/n1/unlisted", 0, nextstep.AdoptDevices.On("n1/0")},
		"a hidden owner": {workload.PartyUnlisted, "", func(d *state.Device) {
			d.Payees.Wanted = true
			d.Payees.Anonymous = true
			d.SetCondition(workload.FaultLoginRefused, "")
		}, "unknown-account/n1/unlisted", 0, explain},
	} {
		f := withAccounts(t, hour, tc.party)
		edit(f, func(d *state.Device) {
			d.Payees.Protected = true
			if tc.owner != "" {
				d.Hosting = &state.Hosting{Owner: tc.owner}
			}
			tc.change(d)
		}, 0)
		l := newList(withSuspects(f))
		l.findAccountFaults()
		i := l.found[0]
		expect.Equal(t, name, []any{i.Key, i.Shares["n1/0"].Loss, i.Step}, []any{tc.key, tc.loss, tc.step})
		fault, group := accountFault{owner: tc.owner, party: tc.party}, []*state.Device{f.View.Devices.Ref("n1/0")}
		words := describeAccounts(fault, group)
		expect.Equal(t, name+": the words", []string{i.Shares["n1/0"].Text, i.Text, i.Next},
			[]string{words, words + "; at asic.example", nextForAccounts(fault, group)})
	}
}
