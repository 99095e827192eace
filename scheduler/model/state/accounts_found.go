package state

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// FoundAccount is a pool account that some ASICs of one owner have.
type FoundAccount struct {
	Payee
	Machines int
	// Appeared says that none of those machines came with it.
	Appeared bool
	// Unclaimed says that one of them may be a customer's. See Payees.Unclaimed.
	Unclaimed bool
	// Elsewhere counts the machines of other owners that have it too.
	Elsewhere int
}

// FoundAccounts returns the accounts in the ASICs of a customer, or of the host for "". The most used comes first. It also
// returns those of some named accounts that no such machine has.
func (s *State) FoundAccounts(owner workload.TenantName, named ...string) []FoundAccount {
	found, elsewhere := map[string]FoundAccount{}, map[string]int{}
	for _, id := range s.DeviceIDs() {
		d := s.Devices.Ref(id)
		if d.Payees == nil || d.Use.Kind == workload.Offline {
			continue
		}
		var counted []string
		for _, payee := range d.Payees.Slots {
			key := strings.ToLower(payee.Account)
			if slices.Contains(counted, key) {
				continue
			}
			counted = append(counted, key)
			if d.Owner() != owner {
				elsewhere[key]++
				continue
			}
			account := cmp.Or(found[key], FoundAccount{Payee: payee, Appeared: true})
			account.Machines++
			account.Appeared = account.Appeared && payee.Party == workload.PartyStranger && !d.Payees.CameWith(payee.Account)
			account.Unclaimed = account.Unclaimed || d.Payees.Unclaimed
			found[key] = account
		}
	}
	index := newAccounts(s.Policy, s.FormerListings)
	for _, account := range named {
		if key := strings.ToLower(account); found[key].Machines == 0 {
			payee := index.payee(account, owner)
			payee.Account = account
			found[key] = FoundAccount{Payee: payee}
		}
	}
	list := slices.SortedFunc(maps.Values(found), func(a, b FoundAccount) int {
		return cmp.Or(b.Machines-a.Machines, cmp.Compare(a.Account, b.Account))
	})
	for i := range list {
		list[i].Elsewhere = elsewhere[strings.ToLower(list[i].Account)]
	}
	return list
}
