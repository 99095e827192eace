package books

import (
	"context"
	"database/sql"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/ledger"
	"github.com/sluice-project/sluice/workload"
)

// Likeness classifies a payment in a file against the payments in the books.
type Likeness int

const (
	New     Likeness = iota
	Known            // The books already have the payment.
	Moved            // One of the company's own wallets sent it.
	Differs          // The books have its transaction with another amount or coin.
	Twin             // The books have the same amount at about that time under another key.
)

// Match is the result for one payment. Lot is the booked payment that it equals or resembles.
type Match struct {
	Likeness
	Lot Lot
	// Nth distinguishes the payment from the others in its transaction, if it is booked as an extra one.
	Nth int
}

// duplicateWindow is how far the times of one payment may differ between files. Time zones vary, and some
// files give only the day.
const duplicateWindow = 26 * workload.HourMillis

// Comparison is what Match found.
type Comparison struct {
	Matches []Match // one for each payment
	// Moved are the lots that turn out to be transfers, as the file sent their coins.
	Moved   []Lot
	Largest map[workload.CoinName]int64 // Largest holds each coin's largest lot, in billionths.
}

// Match compares the payments of a file with the books. It ignores the import whose ID is but.
func (b *Books) Match(ctx context.Context, payments []ledger.Payment, but string) (c Comparison, err error) {
	var told []Lot
	if err := b.read(ctx, func(tx *sql.Tx) (err error) {
		told, err = activePayments(ctx, tx, but, "true")
		return err
	}); err != nil {
		return c, err
	}
	m := newMatcher(told)
	c.Matches, c.Largest = make([]Match, len(payments)), map[workload.CoinName]int64{}
	for u := range m.byUnits { // The order does not matter for a maximum.
		c.Largest[u.coin] = max(c.Largest[u.coin], u.nano)
	}
	for i, p := range payments { // Exact matches go first, so no other payment can claim their lots.
		c.Matches[i] = m.matchExact(p)
		if p.Kind != ledger.Sent {
			continue
		}
		for _, l := range m.byTx[transferOf(p).tx] {
			if l.Coin == p.Coin && m.claim(l) {
				c.Moved = append(c.Moved, l)
			}
		}
	}
	for i, p := range payments {
		if c.Matches[i].Likeness == New && p.Kind != ledger.Sent {
			c.Matches[i] = m.matchSimilar(p)
		}
	}
	return c, nil
}

type units struct {
	coin workload.CoinName
	nano int64
}

type matcher struct {
	byKey   map[string]Lot // It also has the keys that other files would give a lot.
	byTx    map[string][]Lot
	byUnits map[units][]Lot // Each list is sorted by time.
	sent    map[transfer]Lot
	taken   map[string]bool // These keys of the books and the file are already matched.
}

func newMatcher(told []Lot) *matcher {
	m := &matcher{byKey: map[string]Lot{}, byTx: map[string][]Lot{}, byUnits: map[units][]Lot{}, sent: map[transfer]Lot{}, taken: map[string]bool{}}
	for _, l := range mergeReports(told) {
		m.byKey[l.Key] = l
		m.byUnits[units{l.Coin, l.Nano}] = append(m.byUnits[units{l.Coin, l.Nano}], l)
	}
	for _, l := range told {
		lot, counts := m.byKey[l.Key]
		switch tx := transferOf(l.Payment); {
		case l.Kind == ledger.Sent:
			m.sent[tx] = l
		case !counts:
		case l.Tx != "":
			lot.Nano, lot.Coin, lot.Address = l.Nano, l.Coin, l.Address // Use this file's values, because a person may have resolved a conflict.
			m.byTx[tx.tx] = append(m.byTx[tx.tx], lot)
		default:
			m.byKey[KeyOf(l.Payment)] = lot
		}
	}
	return m
}

func (m *matcher) claim(l Lot) bool {
	was := m.taken[l.Key]
	m.taken[l.Key] = true
	return !was
}

// differentAddresses reports whether two payments go to different addresses. A pool's transaction pays many.
func differentAddresses(p ledger.Payment, l Lot) bool {
	return p.Address != "" && l.Address != "" && !strings.EqualFold(p.Address, l.Address)
}

func (m *matcher) matchExact(p ledger.Payment) Match {
	if p.Tx == "" {
		if l, has := m.byKey[KeyOf(p)]; has && m.claim(l) {
			return Match{Likeness: Known, Lot: l}
		}
		return Match{}
	}
	if l, moved := m.sent[transferOf(p)]; moved {
		return Match{Likeness: Moved, Lot: l}
	}
	for _, l := range m.byTx[transferOf(p).tx] {
		if p.Kind != ledger.Sent && l.Coin == p.Coin && l.Nano == p.Nano && m.claim(l) {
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
	for _, l := range m.byTx[transferOf(p).tx] {
		if ((l.Coin == p.Coin && !differentAddresses(p, l)) || (l.Coin != p.Coin && l.Nano == p.Nano)) && m.claim(l) {
			return Match{Differs, l, p.Nth}
		}
	}
	all := m.byUnits[units{p.Coin, p.Nano}]
	first, _ := slices.BinarySearchFunc(all, p.At-duplicateWindow, func(l Lot, at workload.Instant) int { return int(max(-1, min(l.At-at, 1))) })
	for _, l := range all[first:] {
		if l.At > p.At+duplicateWindow {
			break
		}
		if mayDuplicate(p, l) && m.claim(l) {
			return Match{Twin, l, p.Nth}
		}
	}
	return Match{Nth: p.Nth}
}

// mayDuplicate reports whether a payment may duplicate a lot of the same amount. A pool's credit and its payout are both
// booked, and two different chain hashes are two payments. Exchanges use IDs of their own.
func mayDuplicate(p ledger.Payment, l Lot) bool {
	const hash = 64
	return p.Kind == l.Kind && (len(p.Tx) < hash || len(l.Tx) < hash) && (p.Worker == "" || l.Worker == "" || p.Worker == l.Worker || p.Kind == ledger.Paid)
}
