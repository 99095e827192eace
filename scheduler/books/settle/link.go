package settle

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/ledger"
	"github.com/sluice-project/sluice/workload"
)

// Transaction identifies a transaction, however a file spells it.
type Transaction struct {
	Coin workload.CoinName
	ID   string
}

// TransactionOf returns the transaction of a payment. Its ID is empty if the file names none.
func TransactionOf(p ledger.Payment) Transaction {
	return Transaction{p.Coin, strings.TrimPrefix(strings.ToLower(p.Tx), "0x")}
}

// MayShareTransaction reports whether two payments with different ids may still be one transaction. Two
// chain hashes rule that out, but pools and exchanges also use shorter ids of their own.
func MayShareTransaction(a, b ledger.Payment) bool {
	const hashLength = 64
	return len(a.Tx) < hashLength || len(b.Tx) < hashLength
}

// search describes the receipts that may be the arrival of a withdrawal or a transfer (a departure).
type search struct {
	kind          string           // This is the kind of the departure.
	before, after workload.Instant // The receipt's time may be so far from the departure's.
	feePercent    int64            // So much of the amount may be missing.
}

// MaxFeePercent is the largest part of a payment that is taken for a fee which no file states.
const MaxFeePercent = 5

// searches run in this order, so that a good match is never lost to a worse one. A receipt may seem earlier
// than its withdrawal, as some files give only the day.
var searches = []search{
	{ledger.Withdrawn, 0, day / 4, 0},
	{ledger.Sent, 0, day / 4, 0},
	{ledger.Withdrawn, day, 14 * day, 0},
	{ledger.Withdrawn, 0, day / 4, MaxFeePercent},
	{ledger.Sent, 0, day / 4, 1},
	{ledger.Withdrawn, day, 3 * day, MaxFeePercent},
}

// doubtful finds the receipts that are too unlike a departure to be linked, and too similar to be ignored.
var doubtful = search{before: day, after: 3 * day, feePercent: 20}

// maxCandidates bounds the receipts that are compared with one departure, on each side of its time.
const maxCandidates = 200

// linker pairs departures with their arrivals.
type linker struct {
	receipts map[workload.CoinName][]*Entry // Each list is sorted by time.
	imports  map[string][]string            // It lists the imports that report each key.
	partners map[*Entry]*Entry
}

// linkArrivals finds the receipt of each departure: by its transaction, or else by amount and time. It returns
// the pairs in both directions, and marks transfers and doubtful receipts.
func linkArrivals(entries, reports []Entry) map[*Entry]*Entry {
	l := linker{map[workload.CoinName][]*Entry{}, map[string][]string{}, map[*Entry]*Entry{}}
	for _, r := range reports {
		l.imports[r.Key] = append(l.imports[r.Key], r.Import)
	}
	var departures []*Entry
	byTx := map[Transaction][]*Entry{}
	for i := range entries {
		switch e := &entries[i]; e.Kind {
		case ledger.Withdrawn, ledger.Sent:
			departures = append(departures, e)
		case ledger.Paid:
			l.receipts[e.Coin] = append(l.receipts[e.Coin], e)
			tx := TransactionOf(e.Payment)
			byTx[tx] = append(byTx[tx], e)
		}
	}
	for _, d := range departures {
		if d.Tx != "" {
			l.linkOutputs(d, byTx[TransactionOf(d.Payment)])
		}
	}
	for _, s := range searches {
		for _, d := range departures {
			if d.Kind == s.kind {
				l.link(d, l.nearest(d, s))
			}
		}
	}
	for _, d := range departures {
		if r := l.nearest(d, doubtful); r != nil {
			r.Doubt = NearbyDeparture
		}
	}
	return l.partners
}

func (l *linker) link(departure, receipt *Entry) {
	if receipt == nil {
		return
	}
	l.partners[departure], l.partners[receipt] = receipt, departure
	receipt.Transfer = receipt.Transfer || departure.Kind == ledger.Sent
}

// linkOutputs links a departure with the receipts of its transaction. All that a wallet sent is a transfer.
// A pool's transaction may hold several withdrawals, so each takes a free receipt of its own amount if it can.
func (l *linker) linkOutputs(d *Entry, outputs []*Entry) {
	var best *Entry
	for _, r := range outputs[:min(len(outputs), maxCandidates)] {
		switch {
		case d.Kind == ledger.Sent:
			l.link(d, r)
		case l.partners[r] == nil && (best == nil || distance(r.Nano, d.Nano) < distance(best.Nano, d.Nano)):
			best = r
		}
	}
	if best == nil && len(outputs) > 0 && outputs[0].Nano > d.Nano { // The wallet lists the sum of the withdrawals.
		best = outputs[0]
	}
	l.link(d, best)
}

// nearest returns the free receipt that fits a search and is nearest in time to a free departure, or nil.
func (l *linker) nearest(d *Entry, s search) (best *Entry) {
	if l.partners[d] != nil {
		return nil
	}
	all := l.receipts[d.Coin]
	middle, _ := slices.BinarySearchFunc(all, d.At, func(r *Entry, at workload.Instant) int { return cmp.Compare(r.At, at) })
	least := d.Nano - d.Nano/100*s.feePercent
	for _, r := range all[max(middle-maxCandidates, 0):min(middle+maxCandidates, len(all))] {
		switch {
		case r.At < d.At-s.before || r.At > d.At+s.after || r.Nano < least || r.Nano > d.Nano:
		case l.partners[r] != nil || !MayShareTransaction(d.Payment, r.Payment) || l.inOneFile(d, r):
		case s.kind == ledger.Withdrawn && r.Pool != "" && d.Pool != "" && r.Pool != d.Pool:
		case best == nil || distance(r.At, d.At) < distance(best.At, d.At):
			best = r
		}
	}
	return best
}

// inOneFile reports whether some file lists both entries. They then belong to the same wallet.
func (l *linker) inOneFile(a, b *Entry) bool {
	return slices.ContainsFunc(l.imports[a.Key], func(id string) bool { return slices.Contains(l.imports[b.Key], id) })
}

func distance[T ~int64](a, b T) T { return max(a-b, b-a) }
