package state

import (
	"cmp"
	"slices"
	"strings"
	"sync"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

// trackPayees renews a device's Payees after a change of its description or its owner.
func (s *State) trackPayees(old, d *Device) {
	if d.Slots == "" && d.Payees == nil {
		return
	}
	before := d.Payees
	if old.UUID != d.UUID {
		before = nil
	}
	unchanged := before != nil && old.Equal(&d.Device) && old.placedSeat() == d.placedSeat() && old.Site == d.Site && before.Owner == d.Owner()
	if unchanged && old.PredatesLists == d.PredatesLists {
		return
	}
	d.Payees = s.payeeRule(s.accounts(), s.hostingSites()).next(d, before)
	d.PredatesLists = d.PredatesLists && d.Slots == workload.UnreadSlots
	if d.Payees != old.Payees {
		s.touch(d.Node)
	}
}

// withPayeesUnder returns, in no order, copies of the devices whose Payees a new policy changes. They have their new
// owner too.
func (s *State) withPayeesUnder(set *config.Set, former []Listing, edited bool) (changed []Device) {
	var rule payeeRule
	var owners *hosts
	for _, d := range s.Devices.Refs() {
		if d.Payees == nil {
			continue
		}
		if owners == nil {
			owners = newHosts(s.RulesOf(set))
			rule = s.payeeRule(newAccounts(set, former), s.newHostingSites(owners))
			rule.edited = edited
			rule.strayMACs = sync.OnceValue(func() map[workload.TenantName]bool { return s.tenantsWithStrayMACs(set) })
		}
		next := *d
		next.Hosting = owners.of(d)
		if next.Payees = rule.next(&next, d.Payees); next.Payees != d.Payees {
			changed = append(changed, next)
		}
	}
	return changed
}

// followPayees compares all machines with the new policy. It must precede followHosting, in which a new owner would
// count as nobody's decision. A dated step has no preview of the accounts that it replaces, so it is no consent.
func (s *State) followPayees(edited bool) {
	for _, d := range s.withPayeesUnder(s.Policy, s.FormerListings, edited || !s.Has(FeatureAccountLists)) {
		s.put(d)
		s.touch(d.Node)
	}
}

// RemovedAccount returns an account of somebody else that the process which steers a machine must take out, or "". That
// process watches the first slot by itself, unless the machine keeps its pools.
func (d *Device) RemovedAccount(set *config.Set) string {
	at := d.Payees.FirstWrong()
	if at < 0 || d.siteControl(set) != workload.ControlFull {
		return ""
	}
	wrong := d.Payees.Slots[at]
	// Sluice can have written only the account of a Pool, and takes nothing else out of a customer's own pools.
	ownWrite := d.Hosting != nil && d.Hosting.KeepsPools && wrong.Party != workload.PartyStranger && wrong.Source == ""
	if ownWrite || (at > 0 && !d.KeepsPools(set)) {
		return wrong.Account
	}
	return ""
}

// losses lists what the machine loses when Sluice next writes its pools under a policy.
func (d Device) losses(set *config.Set) []mining.Replacement {
	if d.KeepsPools(set) {
		account := d.RemovedAccount(set)
		isOther := func(found string) bool { return !strings.EqualFold(found, account) }
		if account == "" || !slices.ContainsFunc(d.Payees.Found, isOther) { // The machine has nothing else to go back to.
			return nil
		}
		return []mining.Replacement{{Kind: mining.RestoresAccount, Account: account}}
	}
	if len(d.Payees.Slots) == 0 && d.Slots != workload.BlankSlots {
		return nil
	}
	d.Avoids, d.Work.Pool, d.OwnPool = nil, "", ""
	d.Work.Pool = d.PricingPool(set, "")
	if d.Work.Pool == "" {
		return nil
	}
	d.Work.Coin = set.Pool(d.Work.Pool).Coin
	takeover := mining.Takeover{Accounts: d.Payees.Own, Signed: set.Cluster().Payout != nil}
	for _, name := range slices.Insert(d.SparePools(set), 0, d.Work.Pool) {
		if login, known := LoginOf(set, name); known {
			takeover.Logins = append(takeover.Logins, login)
		}
	}
	return takeover.Replaces(d.Slots.List())
}

// ReplacedByPolicy counts the accounts and backup pools that ASICs lose because of a new policy.
func (s *State) ReplacedByPolicy(set *config.Set) mining.Replacements {
	changed := map[workload.DeviceID]*Device{}
	for _, d := range s.withPayeesUnder(set, s.formerListingsUnder(set), true) {
		changed[d.ID] = &d
	}
	replaced := mining.Replacements{}
	for id, d := range s.Devices.Refs() { // The order does not matter for counts.
		if d.Payees == nil || d.Use.Kind == workload.Offline {
			continue
		}
		after, anyway := d, d.losses(s.Policy)
		if changed[id] != nil {
			after = changed[id]
		}
		isOld := func(r mining.Replacement) bool { return slices.Contains(anyway, r) }
		replaced.Add(cmp.Or(after.Owner(), d.Owner()), slices.DeleteFunc(after.losses(set), isOld)...)
	}
	return replaced
}

// ReplacedByAdoption counts the accounts and backup pools that some machines lose once they are adopted.
func (s *State) ReplacedByAdoption(ids []workload.DeviceID) mining.Replacements {
	replaced := mining.Replacements{}
	for _, id := range ids {
		if d := s.Devices.At(id); d.AwaitsAdoption() {
			d.Payees = d.Payees.adopted()
			replaced.Add(d.Owner(), d.losses(s.Policy)...)
		}
	}
	return replaced
}
