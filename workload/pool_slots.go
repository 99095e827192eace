package workload

import (
	"strings"

	"github.com/sluice-project/sluice/workload/pattern"
)

// PoolSlot is one entry in an ASIC's list of pools. It never holds a password.
type PoolSlot struct {
	Pool string // Pool is the host and the port.
	User string // User is the account, usually followed by a dot and the worker name.
}

// PoolSlots lists an ASIC's pools, the first choice first. It is a text with one line for each slot, so that two lists
// compare with ==. It is empty for other devices, and if the agent is too old to report them.
type PoolSlots string

const (
	// UnreadSlots stands for a machine that has not shown its pools yet.
	UnreadSlots PoolSlots = "?"
	// BlankSlots stands for a machine that has answered, and shows no pool.
	BlankSlots PoolSlots = "-"
)

// These limits bound what a node can put into the log for one machine. The lengths are in bytes.
const (
	maxPoolSlots  = 8
	maxPoolLength = 128
	maxUserLength = 200
)

// JoinSlots returns the slots as one value. It cleans their texts, which come from a machine on the network.
func JoinSlots(slots []PoolSlot) PoolSlots {
	var lines []string
	for _, slot := range slots[:min(len(slots), maxPoolSlots)] {
		address := HostPort(slot.Pool)
		address = address[strings.LastIndex(address, "@")+1:] // A URL may have a password before its host.
		lines = append(lines, OneLine(address, maxPoolLength)+"\t"+OneLine(slot.User, maxUserLength))
	}
	return PoolSlots(strings.Join(lines, "\n"))
}

// List returns the slots. It returns none for UnreadSlots and BlankSlots.
func (s PoolSlots) List() []PoolSlot {
	var slots []PoolSlot
	for line := range strings.SplitSeq(string(s), "\n") {
		if pool, user, isSlot := strings.Cut(line, "\t"); isSlot {
			slots = append(slots, PoolSlot{Pool: pool, User: user})
		}
	}
	return slots
}

// WorkerSeparators can stand between an account and its worker name. An underscore is none of them, because hosts
// give their customers subaccounts such as host_acme.
const WorkerSeparators = "./+"

// HasAccount reports whether a pool's user is an account, or one of its workers. Case is ignored, as most pools do.
func HasAccount(user, account string) bool {
	if account == "" || len(user) < len(account) || !strings.EqualFold(user[:len(account)], account) {
		return false
	}
	return len(user) == len(account) || strings.IndexByte(WorkerSeparators, user[len(account)]) >= 0
}

// AccountOf guesses the account of a pool's user. Prefer HasAccount where the account is known, as it may contain a dot.
func AccountOf(user string) string {
	if end := strings.IndexAny(user, WorkerSeparators); end > 0 {
		return user[:end]
	}
	return user
}

// Party says whose account a slot of an ASIC pays. The API sends the values.
type Party string

const (
	PartyOwner    Party = "owner"    // The account is allowed for the machine's owner.
	PartyFormer   Party = "former"   // A Pool or Wallet once had it for that owner.
	PartyShare    Party = "share"    // It is the host's, in a slot where the customer's contract allows that.
	PartyUnlisted Party = "unlisted" // It is on no list, and may still be the owner's.
	PartyHost     Party = "host"     // It is the host's, and the machine is a customer's.
	PartyCustomer Party = "customer" // It belongs to a customer who does not own the machine.
	PartyStranger Party = "stranger" // It is on no list, and counts as somebody else's.
)

// IsOwner reports whether the account is known to pay the machine's owner.
func (p Party) IsOwner() bool { return p == PartyOwner || p == PartyFormer }

// IsWrong reports whether the account is known to pay somebody else.
func (p Party) IsWrong() bool { return p == PartyHost || p == PartyCustomer || p == PartyStranger }

// addressSuffix is what a stock Antminer appends to each user under the setting bitmain-user-ip-cat, as in ".10X0X3X16".
var addressSuffix = pattern.New(`\.\d{1,3}(X\d{1,3}){3}$`)

// SameUser reports whether the user that a machine shows is the one that was written into it.
func SameUser(written, shown string) bool {
	return strings.EqualFold(written, shown) || strings.EqualFold(written, addressSuffix.ReplaceAllString(shown, ""))
}
