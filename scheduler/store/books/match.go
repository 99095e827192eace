package books

import (
	"context"
	"database/sql"
	"strings"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/report/settle"
	"github.com/sluice-project/sluice/workload"
)

// Likeness classifies a payment in a file against the payments in the books.
type Likeness int

const (
	New     Likeness = iota
	Known            // The books already have the payment.
	Moved            // One of the company's own wallets sent it.
	Differs          // The books have its transaction with another amount or coin.
	Twin             // The books have a payment under another key that may be this one.
)

// Match is the result for one payment. Lot is the booked payment that it equals or resembles.
type Match struct {
	Likeness
	Lot settle.Entry
	// Nth distinguishes the payment from the others in its transaction, if it is booked as an extra one.
	Nth int
}

// duplicateWindow is how far the times of one payment may differ between files. Time zones vary, and some
// files give only the day.
const duplicateWindow = 26 * workload.HourMillis

// Comparison is what Match found.
type Comparison struct {
	Matches []Match                     // one for each payment
	Largest map[workload.CoinName]int64 // Largest holds each coin's largest lot, in billionths.
	reports []settle.Entry
}

// Match compares the payments of a file with the books. It ignores the import whose ID is but.
func (b *Books) Match(ctx context.Context, payments []ledger.Payment, but string) (c Comparison, err error) {
	if err := b.read(ctx, func(tx *sql.Tx) (err error) {
		c.reports, err = activePayments(ctx, tx, but)
		return err
	}); err != nil {
		return c, err
	}
	m := newMatcher(c.reports)
	c.Matches, c.Largest = make([]Match, len(payments)), map[workload.CoinName]int64{}
	for u := range m.byUnits { // The order does not matter for a maximum.
		c.Largest[u.coin] = max(c.Largest[u.coin], u.nano)
	}
	for i, p := range payments { // Exact matches go first, so no other payment can claim their lots.
		c.Matches[i] = m.matchExact(p)
		m.overlaps[c.Matches[i].Lot.Import] = true
		m.gross[slotOf(p)] += p.Nano + p.Fee
	}
	for i, p := range payments {
		if c.Matches[i].Likeness == New && p.IsReceipt() {
			c.Matches[i] = m.matchSimilar(p)
		}
	}
	return c, nil
}

type units struct {
	coin workload.CoinName
	nano int64
}

// slot is one account at one time. A pool usually credits it once.
type slot struct {
	coin   workload.CoinName
	pool   workload.PoolName
	worker string
	at     workload.Instant
}

func slotOf(p ledger.Payment) slot { return slot{p.Coin, p.Pool, p.Worker, p.At} }

type matcher struct {
	byKey   map[string]settle.Entry // It also has the keys that other files would give a lot.
	byTx    map[string][]settle.Entry
	byUnits map[units][]settle.Entry // Each list is sorted by time.
	bySlot  map[slot]settle.Entry
	// payouts holds the payouts with a transaction (true) and those without, sorted by time.
	payouts  map[bool][]settle.Entry
	sent     map[settle.Transaction]settle.Entry
	taken    map[string]bool // These keys of the books and the file are already matched.
	overlaps map[string]bool // These imports share a payment with the file.
	gross    map[slot]int64  // These are the file's amounts with fees and rewards.
}

func newMatcher(reports []settle.Entry) *matcher {
	m := &matcher{
		byKey: map[string]settle.Entry{}, byTx: map[string][]settle.Entry{}, byUnits: map[units][]settle.Entry{},
		bySlot: map[slot]settle.Entry{}, payouts: map[bool][]settle.Entry{}, sent: map[settle.Transaction]settle.Entry{},
		taken: map[string]bool{}, overlaps: map[string]bool{}, gross: map[slot]int64{},
	}
	for _, l := range settle.Merge(reports) {
		m.byKey[l.Key] = l
		if l.IsReceipt() {
			m.byUnits[units{l.Coin, l.Nano}] = append(m.byUnits[units{l.Coin, l.Nano}], l)
			m.bySlot[slotOf(l.Payment)] = l
		}
		if l.Kind == ledger.Paid {
			m.payouts[l.Tx != ""] = append(m.payouts[l.Tx != ""], l)
		}
	}
	for _, l := range reports {
		lot := m.byKey[l.Key]
		switch tx := settle.TransactionOf(l.Payment); {
		case l.Tx == "":
			m.byKey[KeyOf(l.Payment)] = lot
		case l.Kind == ledger.Sent:
			m.sent[tx] = l
		case l.IsReceipt():
			lot.Nano, lot.Coin, lot.Address = l.Nano, l.Coin, l.Address // Use this file's values, because a person may have resolved a conflict.
			m.byTx[tx.ID] = append(m.byTx[tx.ID], lot)
		}
	}
	return m
}

func (m *matcher) claim(l settle.Entry) bool {
	was := m.taken[l.Key]
	m.taken[l.Key] = true
	return !was
}

// differentAddresses reports whether two payments go to different addresses. A pool's transaction pays many.
func differentAddresses(p ledger.Payment, l settle.Entry) bool {
	return p.Address != "" && l.Address != "" && !strings.EqualFold(p.Address, l.Address)
}

func (m *matcher) matchExact(p ledger.Payment) Match {
	if p.Tx == "" || !p.IsReceipt() {
		if l, has := m.byKey[KeyOf(p)]; has && m.claim(l) {
			return Match{Likeness: Known, Lot: l}
		}
		if l, has := m.readDifferently(p); has && m.claim(l) {
			return Match{Likeness: Known, Lot: l}
		}
		return Match{}
	}
	if l, moved := m.sent[settle.TransactionOf(p)]; moved {
		return Match{Likeness: Moved, Lot: l}
	}
	for _, l := range m.byTx[settle.TransactionOf(p).ID] {
		if l.Coin == p.Coin && l.Nano == p.Nano && m.claim(l) {
			return Match{Likeness: Known, Lot: l}
		}
	}
	return Match{}
}

func (m *matcher) matchSimilar(p ledger.Payment) Match {
	for _, has := m.byKey[KeyOf(p)]; has || m.taken[KeyOf(p)]; _, has = m.byKey[KeyOf(p)] {
		p.Nth++
	}
	m.taken[KeyOf(p)] = true
	for _, l := range m.byTx[settle.TransactionOf(p).ID] {
		if ((l.Coin == p.Coin && !differentAddresses(p, l)) || (l.Coin != p.Coin && l.Nano == p.Nano)) && m.claim(l) {
			return Match{Differs, l, p.Nth}
		}
	}
	if l, found := m.claimTwin(p); found {
		return Match{Twin, l, p.Nth}
	}
	return Match{Nth: p.Nth}
}

// readDifferently returns the lot of the same row, if an earlier import gave it no pool or the other kind.
func (m *matcher) readDifferently(p ledger.Payment) (settle.Entry, bool) {
	withoutPool := p
	withoutPool.Pool = ""
	if l, has := m.byKey[KeyOf(withoutPool)]; has && settle.MaySharePool(p, l.Payment) {
		return l, true
	}
	switch p.Kind {
	case ledger.Paid:
		p.Kind = ledger.Credited
	case ledger.Credited:
		p.Kind = ledger.Paid
	}
	l, has := m.byKey[KeyOf(p)]
	return l, has && sameRow(p, l)
}

// sameRow reports whether a credit and a payout of equal time and amount are one row that was read in two ways.
func sameRow(p ledger.Payment, l settle.Entry) bool {
	return p.Fee == l.Fee && p.Address == l.Address && (p.Fee != 0 || p.Address != "" || p.File == l.File)
}

// claimTwin claims a lot that may be the same as a payment.
func (m *matcher) claimTwin(p ledger.Payment) (settle.Entry, bool) {
	first, end := p.At-duplicateWindow, p.At+duplicateWindow+1
	for _, l := range settle.Between(m.byUnits[units{p.Coin, p.Nano}], first, end) {
		if mayDuplicate(p, l) && m.claim(l) {
			return l, true
		}
	}
	if l, has := m.bySlot[slotOf(p)]; has && p.Tx == "" && l.Tx == "" && p.Address == l.Address {
		// The pool revised a credit, or the row was booked with its fee or reward, or as the other kind.
		revised := m.overlaps[l.Import] && p.Kind == l.Kind
		if (revised || l.Nano == m.gross[slotOf(p)]) && m.claim(l) {
			return l, true
		}
	}
	if p.Kind != ledger.Paid {
		return settle.Entry{}, false
	}
	// Only one of two files names the transaction, and one of them deducts a fee.
	for _, l := range settle.Between(m.payouts[p.Tx == ""], first, end) {
		larger, smaller := max(p.Nano, l.Nano), min(p.Nano, l.Nano)
		if l.Coin == p.Coin && larger-smaller <= larger/100*settle.MaxFeePercent && settle.MaySharePool(p, l.Payment) && m.claim(l) {
			return l, true
		}
	}
	return settle.Entry{}, false
}

// mayDuplicate reports whether a payment may duplicate a lot of the same amount. A credit and its payout are both
// booked, and so are the credits of two workers, or those of two pools in different files.
func mayDuplicate(p ledger.Payment, l settle.Entry) bool {
	if p.Kind != l.Kind || !settle.MayShareTransaction(p, l.Payment) {
		return false
	}
	otherWorker := p.Worker != "" && l.Worker != "" && p.Worker != l.Worker
	otherPool := !settle.MaySharePool(p, l.Payment) && p.File != l.File
	return p.Kind == ledger.Paid || (!otherWorker && !otherPool)
}
