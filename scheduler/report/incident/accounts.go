package incident

import (
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/nextstep"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

// These spans are in milliseconds of the real clock.
const (
	// correctionTime is how long Sluice may take to correct an account by itself. A node reads the pools once a minute,
	// so the incident still comes within two.
	correctionTime = 30_000
	// undoneTime is how long an incident stays after a node has undone a theft, so that people get to hear of it.
	undoneTime = 90_000
)

// accountFault groups the machines of a node that need the same step.
type accountFault struct {
	kind  Kind
	node  workload.NodeID
	owner workload.TenantName
	party workload.Party
}

func (f accountFault) key() string {
	names := []string{string(f.node), string(f.party)}
	if f.owner != "" {
		names = append(names, string(f.owner))
	}
	return key(f.kind, names...)
}

// hasAccountTrouble reports whether findAccountFaults may object to a device.
func hasAccountTrouble(d *state.Device) bool {
	p := d.Payees
	return p != nil && (p.FirstWrong() >= 0 || p.Undone != nil || p.HasUnknown() || d.AwaitsAdoption())
}

// findAccountFaults finds the ASICs that pay an account outside their owner's list, and those that await their adoption.
func (l *list) findAccountFaults() {
	var faults []accountFault
	groups := map[accountFault][]*state.Device{}
	for _, d := range l.Suspects {
		f, found := l.accountFault(d)
		if !found {
			continue
		}
		if groups[f] == nil {
			faults = append(faults, f)
		}
		groups[f] = append(groups[f], d)
	}
	for _, f := range faults {
		l.add(l.accountIncident(f, groups[f]))
	}
}

func (l *list) accountFault(d *state.Device) (accountFault, bool) {
	if !hasAccountTrouble(d) || !isHeard(d) {
		return accountFault{}, false
	}
	f := accountFault{kind: UnknownAccount, node: d.Node, owner: d.Owner(), party: workload.PartyUnlisted}
	wrong, found := l.wrongPayee(d)
	if !found {
		return f, l.needsDecision(d)
	}
	f.party = wrong.Party
	if f.owner != "" || !d.Payees.CameWith(wrong.Account) { // Otherwise its contract may be late.
		f.kind = Payout
	}
	_, open := l.View.Incident(f.key())
	switch {
	case d.AwaitsAdoption():
		return f, true
	case d.HasCondition(workload.FaultPayout): // Its node has raised the incident.
		return f, false
	case open, d.Payees.Undone != nil, d.KeepsPools(l.View.Policy) && d.RemovedAccount(l.View.Policy) == "":
		return f, true
	}
	// Sluice is about to correct the machine, and does so before it wakes one.
	return f, l.sampleOf(*d).Hashrate > 0 && l.Now-max(d.Payees.WrongSince, d.Since) >= l.marketSpan(correctionTime)
}

// wrongPayee returns the first account of somebody else that a machine has, or that it had a moment ago.
func (l *list) wrongPayee(d *state.Device) (state.Payee, bool) {
	if at := d.Payees.FirstWrong(); at >= 0 {
		return d.Payees.Slots[at], true
	}
	if undone, _ := d.Conditions.Find(workload.FaultUndone); d.Payees.Undone != nil && l.Wall-undone.Since < undoneTime {
		return *d.Payees.Undone, true
	}
	return state.Payee{}, false
}

// needsDecision reports whether a person must say whose a machine is, or whose its accounts are.
func (l *list) needsDecision(d *state.Device) bool {
	p, sample := d.Payees, l.sampleOf(*d)
	switch {
	case d.Slots == workload.UnreadSlots:
		return d.AwaitsAdoption() && sample.Hashrate > 0
	case d.AwaitsAdoption():
		isUnassigned := func(slot state.Payee) bool { return slot.Source == state.SourceWallet || !slot.Party.IsOwner() }
		return p.Anonymous || slices.ContainsFunc(p.Slots, isUnassigned)
	case !p.HasUnknown():
		return false
	case d.KeepsPools(l.View.Policy), d.HasCondition(workload.FaultContested), d.Frozen(l.View.Policy, l.Now):
		return true
	}
	// A person has agreed that Sluice replaces the account. A backup pool goes only at the machine's next wake.
	active := d.SlotAt(sample.Pool)
	return sample.Hashrate > 0 && active > 0 && p.IsUnknown(p.Slots[active]) && !p.IsUnknown(p.Slots[0])
}

func (l *list) accountIncident(f accountFault, group []*state.Device) Incident {
	i := Incident{Key: f.key(), Kind: f.kind, Code: "UNKNOWN_ACCOUNT", Cause: string(f.party), Node: f.node, Place: placeOf(*group[0])}
	if f.kind == Payout {
		i.Code = "WRONG_ACCOUNT"
	}
	var addresses []string
	var unadopted []*state.Device
	for _, d := range group {
		addresses = append(addresses, d.Seat.Address)
		i.Devices = append(i.Devices, d.ID)
		i.addShare(d.ID, Share{Loss: l.divertedRevenue(d), Text: describeAccounts(f, []*state.Device{d})})
		if d.AwaitsAdoption() && !d.HidesItsOwner() {
			unadopted = append(unadopted, d)
		}
	}
	i.What = FormatDevices(i.Devices)
	i.Text = describeAccounts(f, group) + "; at " + display.FirstFew(addresses)
	i.Next = nextForAccounts(f, group)
	switch {
	case len(unadopted) > 0:
		i.Step = nextstep.AdoptDevices.On(strings.ReplaceAll(FormatDevices(likeTheFirst(unadopted, f.party)), " ", ""))
	case slices.ContainsFunc(group, (*state.Device).HidesItsOwner):
		i.Step = nextstep.ExplainDevice.On(string(group[0].ID))
	case f.party == workload.PartyUnlisted, f.party == workload.PartyStranger && f.owner != "":
		i.Step = nextstep.Allow(f.owner)
	default:
		i.Step = nextstep.ExplainDevice.On(string(group[0].ID))
	}
	return i
}

// likeTheFirst returns the machines with the same accounts as the first. The others may have another owner, so one
// click must not adopt them too.
func likeTheFirst(group []*state.Device, party workload.Party) (ids []workload.DeviceID) {
	first := accountsOf(group[0], party)
	for _, d := range group {
		if slices.Equal(accountsOf(d, party), first) {
			ids = append(ids, d.ID)
		}
	}
	return ids
}

// divertedRevenue returns what one of the host's machines mines for others. A customer's coins are not the host's loss.
func (l *list) divertedRevenue(d *state.Device) workload.Rate {
	if d.Hosting != nil || d.Payees.FirstWrong() < 0 || !d.PaysOthersAt(l.sampleOf(*d).Pool) {
		return 0
	}
	return l.loss(*d, true)
}
