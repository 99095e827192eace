package settle

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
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

// MaySharePool reports whether two payments name the same pool, or one of them names none.
func MaySharePool(a, b ledger.Payment) bool { return a.Pool == "" || b.Pool == "" || a.Pool == b.Pool }

// MayShareTransaction reports whether two payments with different ids may still be one transaction. Two
// chain hashes rule that out, but pools and exchanges also use shorter ids of their own.
func MayShareTransaction(a, b ledger.Payment) bool {
	const hashLength = 64
	return len(a.Tx) < hashLength || len(b.Tx) < hashLength
}

// MaxFeePercent is the largest part of a payment that is taken for a fee which no file states.
const MaxFeePercent = 5

// A withdrawal or a transfer (a departure) is compared with maxCandidates receipts on each side of its time,
// and keeps the best maxPairs of them.
const (
	maxCandidates = 200
	maxPairs      = 16
)

// pair is a departure with a receipt that may be its arrival.
type pair struct{ departure, receipt *Entry }

// within reports whether the receipt's time is near the departure's, and at most feePercent is missing.
func (p pair) within(before, after workload.Instant, feePercent int64) bool {
	delay, fee := p.receipt.At-p.departure.At, p.departure.Nano-p.receipt.Nano
	return -before <= delay && delay <= after && 0 <= fee && fee <= p.departure.Nano/100*feePercent
}

// matches reports whether amount and time suffice to link the pair. A receipt may seem earlier than its
// withdrawal, as some files give only the day.
func (p pair) matches() bool {
	if p.departure.Kind == ledger.Sent {
		return p.within(0, day/4, 1)
	}
	near := p.within(day, 14*day, 0) || p.within(day, 3*day, MaxFeePercent)
	return near && MaySharePool(p.departure.Payment, p.receipt.Payment)
}

// resembles reports whether an unlinked pair is too similar to be ignored.
func (p pair) resembles() bool { return p.within(day, 3*day, 20) }

// comparePairs puts the smaller fee first, and then the shorter delay.
func comparePairs(a, b pair) int {
	return cmp.Or(cmp.Compare(a.departure.Nano-a.receipt.Nano, b.departure.Nano-b.receipt.Nano),
		cmp.Compare(distance(a.departure.At, a.receipt.At), distance(b.departure.At, b.receipt.At)),
		cmp.Compare(a.departure.Key, b.departure.Key), cmp.Compare(a.receipt.Key, b.receipt.Key))
}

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
	var pairs []pair
	for _, d := range departures {
		pairs = append(pairs, l.freePairs(d, pair.matches)...)
	}
	slices.SortFunc(pairs, comparePairs) // A good match is never lost to a worse one.
	for _, p := range pairs {
		if l.partners[p.departure] == nil && l.partners[p.receipt] == nil {
			l.link(p.departure, p.receipt)
		}
	}
	for _, d := range departures {
		if similar := l.freePairs(d, pair.resembles); len(similar) > 0 {
			similar[0].receipt.Doubt = NearbyDeparture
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

// freePairs returns the unlinked receipts that fit an unlinked departure, the best first.
func (l *linker) freePairs(d *Entry, fits func(pair) bool) []pair {
	if l.partners[d] != nil {
		return nil
	}
	all := l.receipts[d.Coin]
	middle, _ := slices.BinarySearchFunc(all, d.At, func(r *Entry, at workload.Instant) int { return cmp.Compare(r.At, at) })
	var pairs []pair
	for _, r := range all[max(middle-maxCandidates, 0):min(middle+maxCandidates, len(all))] {
		if fits(pair{d, r}) && l.partners[r] == nil && MayShareTransaction(d.Payment, r.Payment) && !l.inOneFile(d, r) {
			pairs = append(pairs, pair{d, r})
		}
	}
	slices.SortFunc(pairs, comparePairs)
	return pairs[:min(len(pairs), maxPairs)]
}

// inOneFile reports whether some file lists both entries. They then belong to the same wallet.
func (l *linker) inOneFile(a, b *Entry) bool {
	return slices.ContainsFunc(l.imports[a.Key], func(id string) bool { return slices.Contains(l.imports[b.Key], id) })
}

func distance[T ~int64](a, b T) T { return max(a-b, b-a) }
