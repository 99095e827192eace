package settle

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/workload"
)

// Figures are the movements of a pool's account, in billionths of a coin.
type Figures struct {
	// Credited coins were mined, and Other coins were not.
	Credited, Other int64
	// PaidOut and Fees left the account. Uncredited is the part of both that no imported credit covers.
	PaidOut, Fees, Uncredited int64
	// Income is the mining income, and PoolFee is what the pool kept beforehand. Neither moves the balance.
	Income, PoolFee int64
}

func (f *Figures) add(g Figures) {
	f.Credited = workload.AddClamped(f.Credited, g.Credited)
	f.Other = workload.AddClamped(f.Other, g.Other)
	f.PaidOut = workload.AddClamped(f.PaidOut, g.PaidOut)
	f.Fees = workload.AddClamped(f.Fees, g.Fees)
	f.Uncredited = workload.AddClamped(f.Uncredited, g.Uncredited)
	f.Income = workload.AddClamped(f.Income, g.Income)
	f.PoolFee = workload.AddClamped(f.PoolFee, g.PoolFee)
}

// Balance is the account of one coin at one pool over a period.
type Balance struct {
	Pool             workload.PoolName
	Coin             workload.CoinName
	Opening, Closing int64
	Figures
}

// Balances returns the accounts that hold or move coins from first until just before end, sorted by coin
// and pool. The entries are the result of Settle.
func Balances(entries []Entry, first, end workload.Instant) []Balance {
	var all []Balance
	for _, e := range entries {
		if e.At >= end {
			break
		}
		i := slices.IndexFunc(all, func(b Balance) bool { return b.Pool == e.Pool && b.Coin == e.Coin })
		if i < 0 {
			i = len(all)
			all = append(all, Balance{Pool: e.Pool, Coin: e.Coin})
		}
		b, c := &all[i], e.Change
		b.Closing = workload.AddClamped(b.Closing, c.Credited+c.Other+c.Uncredited-c.PaidOut-c.Fees)
		if e.At < first {
			b.Opening = b.Closing
		} else {
			b.add(c)
		}
	}
	slices.SortFunc(all, func(a, b Balance) int { return cmp.Or(cmp.Compare(a.Coin, b.Coin), cmp.Compare(a.Pool, b.Pool)) })
	return slices.DeleteFunc(all, func(b Balance) bool { return b.Closing == 0 && b.Figures == Figures{} })
}

// account is the running balance of one coin at one pool.
type account struct {
	pool workload.PoolName
	coin workload.CoinName
	open int64
	// total is the sum of all credits, and subtotals holds its value after each of them. It may wrap
	// around, because only differences matter.
	total     int64
	subtotals map[int64]bool
}

func (a *account) credit(nano int64) {
	a.open = workload.AddClamped(a.open, nano)
	a.total += nano
	a.subtotals[a.total] = true
}

// debit settles the oldest open credits, and returns the amount that they do not cover.
func (a *account) debit(nano int64) int64 {
	covered := min(nano, a.open)
	a.open -= covered
	return nano - covered
}

// accounts holds the accounts in the order of their first entries.
type accounts []*account

func (all *accounts) of(e *Entry) *account {
	for _, a := range *all {
		if a.pool == e.Pool && a.coin == e.Coin {
			return a
		}
	}
	a := &account{pool: e.Pool, coin: e.Coin, subtotals: map[int64]bool{}}
	*all = append(*all, a)
	return a
}

// findPayer gives a receipt to the pool whose oldest open credits add up to exactly its amount. If there are
// open credits but none fit, the receipt is in doubt.
func (all *accounts) findPayer(e *Entry) {
	for _, a := range *all {
		if a.coin != e.Coin || a.open == 0 || a.pool == "" {
			continue
		}
		if a.subtotals[a.total-a.open+e.Nano] {
			e.Pool, e.Doubt = a.pool, NoDoubt
			return
		}
		e.Doubt = UnknownPool
	}
}
