package mining

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

// ReplacementKind says what happens to an entry in an ASIC's list of pools.
type ReplacementKind int

const (
	ReplacesAccount ReplacementKind = iota // The machine gets another account in its first slot.
	RestoresAccount                        // It gets back the pools that it arrived with.
	FillsBlank                             // It shows no pool, and gets its first.
	DropsUnlisted                          // A backup pool goes, because its account is not the owner's.
	DropsUnsigned                          // A backup pool goes, because the cluster has a payout key.
	DropsSurplus                           // A backup pool goes, because the policy's pools take its slot.
)

// Replacement is something that a machine loses when Sluice writes its pools.
type Replacement struct {
	Kind    ReplacementKind
	Account string
	Pool    string // Pool is the address of a dropped backup pool.
	With    string // With is the account that takes the place of a replaced one.
	// Owner is the customer who owns the machine, or who owned it until this change. Replacements.Add sets it.
	Owner workload.TenantName
}

// Takeover describes the pools that Sluice would write into a machine.
type Takeover struct {
	// Logins are the ordered pool, and then its backup pools in the policy.
	Logins []workload.Login
	// Accounts are those that the policy lists for the machine's owner.
	Accounts []string
	// Signed is set under a payout key, which lets no other pool stay.
	Signed bool
}

// usualSlots is the number of pools that most firmware holds.
const usualSlots = 3

// Replaces lists what a machine with the found slots would lose.
func (t Takeover) Replaces(found []workload.PoolSlot) (lost []Replacement) {
	if len(t.Logins) == 0 {
		return nil
	}
	if len(found) == 0 {
		return []Replacement{{Kind: FillsBlank, With: t.Logins[0].Wallet}}
	}
	if !PaysOneOf(found[0].User, t.Accounts) {
		lost = append(lost, Replacement{Kind: ReplacesAccount, Account: workload.AccountOf(found[0].User), With: t.Logins[0].Wallet})
	}
	var ordered []workload.PoolSlot
	for _, login := range t.Logins {
		for _, endpoint := range login.Endpoints {
			ordered = append(ordered, workload.PoolSlot{Pool: workload.HostPort(endpoint), User: login.Wallet})
		}
	}
	room := max(usualSlots, len(found)) - len(ordered)
	kept := KeptBackups(found, ordered, nil, t.Accounts)
	for i, slot := range found[1:] {
		dropped := Replacement{Account: workload.AccountOf(slot.User), Pool: slot.Pool}
		successor := slices.IndexFunc(ordered, func(other workload.PoolSlot) bool { return other.Pool == slot.Pool })
		switch rank := slices.Index(kept, i+1); {
		case withoutWorker(slot) == withoutWorker(found[0]):
			continue
		case !PaysOneOf(slot.User, t.Accounts) && successor >= 0:
			dropped = Replacement{Kind: ReplacesAccount, Account: dropped.Account, With: ordered[successor].User}
		case !PaysOneOf(slot.User, t.Accounts):
			dropped.Kind = DropsUnlisted
		case rank >= 0 && t.Signed:
			dropped.Kind = DropsUnsigned
		case rank >= 0 && rank >= room:
			dropped.Kind = DropsSurplus
		default:
			continue
		}
		if !slices.Contains(lost, dropped) {
			lost = append(lost, dropped)
		}
	}
	return lost
}

// Replacements counts the machines that each Replacement concerns.
type Replacements map[Replacement]int

// Add counts the losses of one machine.
func (r Replacements) Add(owner workload.TenantName, lost ...Replacement) {
	for _, one := range lost {
		one.Owner = owner
		r[one]++
	}
}

// maxReplacementLines keeps the list readable for a hall in which every machine has its own account.
const maxReplacementLines = 20

// Lines returns a sentence for each Replacement: customers' machines first, accounts before backup pools, and then by
// the number of machines.
func (r Replacements) Lines() (lines []string) {
	sorted := slices.SortedFunc(maps.Keys(r), func(a, b Replacement) int {
		hostedFirst := cmp.Compare(min(len(b.Owner), 1), min(len(a.Owner), 1))
		return cmp.Or(hostedFirst, cmp.Compare(a.Kind, b.Kind), r[b]-r[a], cmp.Compare(a.Owner, b.Owner), cmp.Compare(a.Account, b.Account),
			cmp.Compare(a.Pool, b.Pool), cmp.Compare(a.With, b.With))
	})
	for _, one := range sorted[:min(len(sorted), maxReplacementLines)] {
		lines = append(lines, one.describe(display.Count(r[one], "machine")))
	}
	if more := len(sorted) - len(lines); more > 0 {
		lines = append(lines, fmt.Sprintf("Sluice will replace %d more accounts or backup pools; sluice pool list shows all", more))
	}
	return lines
}

func (r Replacement) describe(machines string) string {
	if r.Owner != "" {
		machines += " of the customer " + string(r.Owner)
	}
	drops := fmt.Sprintf("Sluice will drop the backup pool %s with the account %q from %s", r.Pool, r.Account, machines)
	switch r.Kind {
	case ReplacesAccount:
		return fmt.Sprintf("Sluice will replace the account %q with %q on %s", r.Account, r.With, machines)
	case RestoresAccount:
		return fmt.Sprintf("Sluice will remove the account %q from %s, by restoring the pools that it found there", r.Account, machines)
	case FillsBlank:
		return fmt.Sprintf("Sluice will write the account %q into %s without pools", r.With, machines)
	case DropsUnlisted:
		return drops + "; to keep it, first allow that account with sluice device allow-accounts"
	case DropsUnsigned:
		return drops + ", as the payout key has not signed it"
	}
	return drops + ", as the policy's pools take its slot"
}
