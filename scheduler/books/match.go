package books

import (
	"context"
	"database/sql"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/ledger"
	"github.com/sluice-project/sluice/workload"
)

// Likeness says how a payment of a file stands to those of the books.
type Likeness int

const (
	New     Likeness = iota
	Known            // the books have it
	Moved            // an own wallet sent it
	Differs          // the books have its transaction with another amount or coin
	Twin             // the books have as many coins of about that time under another name
)

// Match is the finding for one payment. Lot is the one that it is, or resembles.
type Match struct {
	Likeness
	Lot Lot
	// Nth tells the payment from all others of its transaction, should it be a further one.
	Nth int
}

// twinWithin is how far the times of one payment may differ between files: by zones, and as some
// tell only the day.
const twinWithin = 26 * workload.HourMillis

// Comparison is what Match found.
type Comparison struct {
	Matches []Match // one for each payment
	// Moved are the lots that turn out to be transfers, as the file sent their coins.
	Moved   []Lot
	Largest map[workload.CoinName]int64 // of the lots, in billionths
}

// Match compares the payments of a file with the books, as these are without one import.
func (b *Books) Match(ctx context.Context, payments []ledger.Payment, but string) (c Comparison, err error) {
	var told []Lot
	if err := b.read(ctx, func(tx *sql.Tx) (err error) {
		told, err = standing(ctx, tx, but, "true")
		return err
	}); err != nil {
		return c, err
	}
	m := newMatcher(told)
	c.Matches, c.Largest = make([]Match, len(payments)), map[workload.CoinName]int64{}
	for u := range m.byUnits { // the greatest: order does not matter
		c.Largest[u.coin] = max(c.Largest[u.coin], u.nano)
	}
	for i, p := range payments { // the certain ones first: their lots resemble no other payment
		c.Matches[i] = m.known(p)
		if p.Kind != ledger.Sent {
			continue
		}
		for _, l := range m.byTx[transferOf(p).tx] {
			if l.Coin == p.Coin && m.take(l) {
				c.Moved = append(c.Moved, l)
			}
		}
	}
	for i, p := range payments {
		if c.Matches[i].Likeness == New && p.Kind != ledger.Sent {
			c.Matches[i] = m.alike(p)
		}
	}
	return c, nil
}

type units struct {
	coin workload.CoinName
	nano int64
}

type matcher struct {
	byKey   map[string]Lot // also by the keys that further files would give them
	byTx    map[string][]Lot
	byUnits map[units][]Lot // in the order of time
	sent    map[transfer]Lot
	taken   map[string]bool // keys of the books and of the file that have their payment
}

func newMatcher(told []Lot) *matcher {
	m := &matcher{byKey: map[string]Lot{}, byTx: map[string][]Lot{}, byUnits: map[units][]Lot{}, sent: map[transfer]Lot{}, taken: map[string]bool{}}
	for _, l := range fold(told) {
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
			lot.Nano, lot.Coin, lot.Address = l.Nano, l.Coin, l.Address // as this file has them: a person may have settled that
			m.byTx[tx.tx] = append(m.byTx[tx.tx], lot)
		default:
			m.byKey[KeyOf(l.Payment)] = lot
		}
	}
	return m
}

func (m *matcher) take(l Lot) bool {
	was := m.taken[l.Key]
	m.taken[l.Key] = true
	return !was
}

// apart reports payments to two addresses, as one transaction of a pool has many.
func apart(p ledger.Payment, l Lot) bool {
	return p.Address != "" && l.Address != "" && !strings.EqualFold(p.Address, l.Address)
}

func (m *matcher) known(p ledger.Payment) Match {
	if p.Tx == "" {
		if l, has := m.byKey[KeyOf(p)]; has && m.take(l) {
			return Match{Likeness: Known, Lot: l}
		}
		return Match{}
	}
	if l, moved := m.sent[transferOf(p)]; moved {
		return Match{Likeness: Moved, Lot: l}
	}
	for _, l := range m.byTx[transferOf(p).tx] {
		if p.Kind != ledger.Sent && l.Coin == p.Coin && l.Nano == p.Nano && m.take(l) {
			return Match{Likeness: Known, Lot: l}
		}
	}
	return Match{}
}

func (m *matcher) alike(p ledger.Payment) Match {
	for _, has := m.byKey[KeyOf(p)]; has || m.taken[KeyOf(p)]; _, has = m.byKey[KeyOf(p)] {
		p.Nth++
	}
	m.taken[KeyOf(p)] = true
	for _, l := range m.byTx[transferOf(p).tx] {
		if ((l.Coin == p.Coin && !apart(p, l)) || (l.Coin != p.Coin && l.Nano == p.Nano)) && m.take(l) {
			return Match{Differs, l, p.Nth}
		}
	}
	all := m.byUnits[units{p.Coin, p.Nano}]
	first, _ := slices.BinarySearchFunc(all, p.At-twinWithin, func(l Lot, at workload.Instant) int { return int(max(-1, min(l.At-at, 1))) })
	for _, l := range all[first:] {
		if l.At > p.At+twinWithin {
			break
		}
		if twins(p, l) && m.take(l) {
			return Match{Twin, l, p.Nth}
		}
	}
	return Match{Nth: p.Nth}
}

// twins reports that a payment may be a lot of as many coins. A pool's credit and its payout are
// both booked, and two hashes of a chain are two payments. Exchanges give numbers of their own.
func twins(p ledger.Payment, l Lot) bool {
	const hash = 64
	return p.Kind == l.Kind && (len(p.Tx) < hash || len(l.Tx) < hash) && (p.Worker == "" || l.Worker == "" || p.Worker == l.Worker || p.Kind == ledger.Paid)
}
