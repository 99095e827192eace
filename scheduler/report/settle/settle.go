// Package settle decides which coins are mining income, and keeps the account of each pool and coin. It is
// pure, and always works on the whole history, so no result depends on the period of a report.
package settle

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/workload"
)

const day = 24 * workload.HourMillis

// Entry is a payment with the result of its settlement.
type Entry struct {
	ledger.Payment
	Key string // Key is the same in every file that reports the payment.
	// Change is what the entry adds to the account of its pool and coin.
	Change Figures
	// Transfer marks a receipt that came from another of the company's wallets.
	Transfer bool
	Doubt    Doubt
}

// IsLot reports whether the entry is a credit or a payout of mined coins.
func (e Entry) IsLot() bool { return e.IsReceipt() && !e.Transfer }

// Doubt is a reason why a receipt that counts as income may have been counted before.
type Doubt int

const (
	NoDoubt         Doubt = iota
	UnknownPool           // The receipt has no pool, and some pool has open credits.
	NearbyDeparture       // A similar amount left an account shortly before, and arrived nowhere.
)

// Settle merges the reports of all files, which are in the order of their imports, and settles them. The
// result is sorted by time.
func Settle(reports []Entry) []Entry {
	entries := Merge(reports)
	partners := linkArrivals(entries, reports)
	for e := range partners { // The order does not matter.
		if e.IsLot() { // An arrival is income until its withdrawal is posted.
			e.Change = Figures{PaidOut: e.Nano, Uncredited: e.Nano, Income: e.Nano}
		}
	}
	var all accounts
	for _, e := range postingOrder(entries) {
		partner := partners[e]
		switch {
		case e.Kind == ledger.Sent || e.Transfer:
		case e.Kind == ledger.Credited:
			e.Change = Figures{Credited: e.Nano, Income: e.Nano, PoolFee: e.Fee}
			all.of(e).credit(e.Nano)
		case e.Kind == ledger.Other:
			e.Change = Figures{Other: e.Nano}
			all.of(e).credit(e.Nano)
		case e.Kind == ledger.Charged:
			e.Change = Figures{Fees: e.Nano, Uncredited: all.of(e).debit(e.Nano)}
		case e.Kind == ledger.Withdrawn:
			postWithdrawal(all.of(e), e, partner)
		case partner == nil: // A payout with a partner is posted as that withdrawal.
			postPayout(&all, e)
		}
	}
	return entries
}

// Merge joins all reports of one payment into one entry, and sorts the entries by time. The first report
// wins, and later ones fill its empty fields. The last one gives the kind, so that a new import corrects it.
func Merge(reports []Entry) []Entry {
	entries := make([]Entry, 0, len(reports))
	index := make(map[string]int, len(reports))
	for _, r := range reports {
		if r.Kind == ledger.Paid && r.Tx == "" && r.Fee > 0 { // Older releases stored NiceHash's credits so.
			r.Kind = ledger.Credited
		}
		i, known := index[r.Key]
		if !known {
			index[r.Key] = len(entries)
			entries = append(entries, r)
			continue
		}
		e := &entries[i]
		e.Kind = r.Kind
		e.Pool, e.Wallet, e.Entity = cmp.Or(e.Pool, r.Pool), cmp.Or(e.Wallet, r.Wallet), cmp.Or(e.Entity, r.Entity)
		e.Worker, e.Tx, e.Address, e.Fee = cmp.Or(e.Worker, r.Worker), cmp.Or(e.Tx, r.Tx), cmp.Or(e.Address, r.Address), cmp.Or(e.Fee, r.Fee)
	}
	slices.SortFunc(entries, func(a, b Entry) int { return cmp.Or(cmp.Compare(a.At, b.At), cmp.Compare(a.Key, b.Key)) })
	return entries
}

// Between returns the entries from first until just before end. The entries must be sorted by time.
func Between(entries []Entry, first, end workload.Instant) []Entry {
	byTime := func(e Entry, at workload.Instant) int { return cmp.Compare(e.At, at) }
	from, _ := slices.BinarySearchFunc(entries, first, byTime)
	count, _ := slices.BinarySearchFunc(entries[from:], end, byTime)
	return entries[from : from+count]
}

// ByKey indexes entries by their keys.
func ByKey(entries []Entry) map[string]Entry {
	index := make(map[string]Entry, len(entries))
	for _, e := range entries {
		index[e.Key] = e
	}
	return index
}

// postingOrder puts credits before the fees and payouts of the same time. A payout at midnight has only a
// date, so it follows all credits of its day.
func postingOrder(entries []Entry) []*Entry {
	postedAt := func(e *Entry) workload.Instant {
		if e.Kind == ledger.Paid && e.At%day == 0 {
			return e.At + day - 1
		}
		return e.At
	}
	rank := map[string]int{ledger.Charged: 1, ledger.Withdrawn: 2, ledger.Paid: 3}
	order := make([]*Entry, len(entries))
	for i := range entries {
		order[i] = &entries[i]
	}
	slices.SortFunc(order, func(a, b *Entry) int {
		return cmp.Or(cmp.Compare(postedAt(a), postedAt(b)), cmp.Compare(rank[a.Kind], rank[b.Kind]), cmp.Compare(a.Key, b.Key))
	})
	return order
}

// postWithdrawal takes a withdrawal from its account. Coins that no credit covers become income only when they
// arrive, and coins that are missing on arrival are a fee. arrival may be nil.
func postWithdrawal(a *account, e, arrival *Entry) {
	e.Change = Figures{PaidOut: e.Nano, Uncredited: a.debit(e.Nano)}
	if arrival == nil || arrival.Transfer {
		return
	}
	// The arrival may hold several withdrawals. Each takes its share out of the arrival's figures.
	arrived := min(arrival.Change.PaidOut, e.Nano)
	e.Change.PaidOut, e.Change.Fees = arrived, e.Nano-arrived
	arrival.Pool = cmp.Or(e.Pool, arrival.Pool)
	arrival.Change.add(Figures{PaidOut: -arrived, Uncredited: -arrived, Income: -max(arrived-e.Change.Uncredited, 0)})
}

// postPayout settles the open credits of a payout's pool. The rest of the payout is income.
func postPayout(all *accounts, e *Entry) {
	if e.Pool == "" {
		all.findPayer(e)
	}
	rest := all.of(e).debit(e.Nano)
	e.Change = Figures{PaidOut: e.Nano, Uncredited: rest, Income: rest, PoolFee: e.Fee}
}
