package state

import (
	"slices"

	"github.com/sluice-project/sluice/workload"
)

// Version 16 had no lists of allowed accounts, and told a stranger by what a slot had held before. Its histories must
// still lead to the same state.

// guessSlots fills in p as version 16 does. Found then lists all accounts that the machine has had, except strangers.
func (r payeeRule) guessSlots(d *Device, last, p *Payees) {
	p.Found = last.Found
	for i, slot := range d.Slots.List() {
		payee := r.payee(slot.User, p.Owner)
		payee.Source = ""
		switch {
		case p.CameWith(payee.Account):
		case payee.Party.IsOwner() || p.Owner != "" || !last.intrudes(payee, i):
			p.Found = append(slices.Clip(p.Found), payee.Account)
		case payee.Party == workload.PartyUnlisted:
			payee.Party = workload.PartyStranger
		}
		p.Slots = append(p.Slots, payee)
	}
	p.Found = p.Found[max(len(p.Found)-maxRecordedAccounts, 0):]
	for _, account := range p.Found {
		if r.payee(account, p.Owner).Party == workload.PartyOwner {
			p.Own = append(p.Own, account)
		}
	}
	unread := d.Slots == workload.UnreadSlots
	unknown := unread || p.has(workload.PartyUnlisted) || p.has(workload.PartyStranger)
	r.decideAdoption(d, last, p, slotEvidence{consents: !unknown && !p.has(workload.PartyCustomer), unknown: unknown, hidden: unread})
}

// intrudes reports whether a new account in a slot has taken the place of the owner's, now or earlier.
func (p *Payees) intrudes(payee Payee, slot int) bool {
	isIntruder := func(old Payee) bool { return old.Party.IsWrong() && !p.CameWith(old.Account) }
	if slot < len(p.Slots) && (p.Slots[slot].Party.IsOwner() || isIntruder(p.Slots[slot])) {
		return true
	}
	return slices.ContainsFunc(p.Slots, func(old Payee) bool { return isIntruder(old) && old.Account == payee.Account })
}

// startAccountLists checks the ASICs of an upgraded cluster by the lists, and excuses their present slots.
func (s *State) startAccountLists() {
	for _, id := range s.DeviceIDs() {
		if d := s.Devices.At(id); d.IsNetworkASIC() {
			d.PredatesLists = true
			s.put(d)
		}
	}
}
