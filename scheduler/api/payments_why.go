package api

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/ledger"
	"github.com/sluice-project/sluice/workload"
)

// What the difference between mined and paid coins is made of.
const (
	partRefused = "refused shares"
	partSlow    = "miners slower than counted"
	partFast    = "miners faster than counted"
	partFee     = "fee"
	partLuck    = "luck"
	partUnknown = "not known"
)

const (
	// asMined is the share of what was mined within which nothing needs a word, and
	// standsOut that from which on a worker is named.
	asMined   = workload.PPM(1000)
	standsOut = workload.PPM(20_000)
	mostNamed = 20
)

// explainStanding says what the difference between mined and paid is made of: what was
// measured, and what the pool tells. All else is not known. Fees that policy has are out of
// what is expected already.
func explainStanding(policy *config.Set, s *sluicev1.CoinStanding, pools, workers []ledger.Handed) {
	var scheme config.Scheme
	for d := range policy.OfKind(config.KindPool) {
		if string(d.Pool.Coin) == s.Coin {
			s.Pool, scheme = d.Name, d.Pool.Scheme
			s.FeeNano = workload.MulDiv(s.ExpectedNano, int64(d.Pool.Fee), int64(max(workload.One-d.Pool.Fee, 1)), workload.Down)
		}
	}
	var all ledger.Figures
	for _, h := range pools {
		if string(h.Coin) == s.Coin {
			all.Add(h.Figures)
		}
	}
	s.WatchedNano, s.Workers = min(all.Expected, s.ExpectedNano), outstanding(s.Coin, workers)
	got := cmp.Or(s.CreditedNano, s.PaidNano)
	switch {
	case s.ExpectedNano == 0:
		s.Text = "how many were mined is not known: the Coin names no difficulty and block, or only simulated devices mined it"
		return
	case got == 0:
		s.Text = "no payment is in the books"
		return
	}
	rest := got - s.ExpectedNano
	part := func(what string, nano int64) {
		if nano != 0 {
			s.Parts = append(s.Parts, &sluicev1.StandingPart{What: what, Nano: nano})
			rest -= nano
		}
	}
	part(partRefused, -all.Refused)
	if all.Slow > 0 {
		part(partSlow, -all.Slow)
	} else {
		part(partFast, -all.Slow)
	}
	if s.PoolFeeNano > 0 {
		part(partFee, s.FeeNano-s.PoolFeeNano)
	}
	if scheme == config.SchemeSOLO { // who finds a block gets it: nothing else is left
		part(partLuck, rest)
	} else {
		part(partUnknown, rest)
	}
	s.Text = coinDifference(s, got, scheme)
}

// coinDifference tells the parts in a line.
func coinDifference(s *sluicev1.CoinStanding, got int64, scheme config.Scheme) string {
	diff := got - s.ExpectedNano
	share := workload.PPM(workload.MulDiv(max(diff, -diff), int64(workload.One), s.ExpectedNano, workload.Down))
	text := "as mined"
	if share >= asMined {
		text = workload.Share("", share).Show("") + " more than mined"
		if diff < 0 {
			text = workload.Share("", share).Show("") + " less than mined"
		}
	}
	var parts []string
	for _, p := range s.Parts {
		if size := max(p.Nano, -p.Nano); share < asMined || workload.MulDiv(size, int64(workload.One), s.ExpectedNano, workload.Down) < int64(asMined) {
			continue
		}
		line := signed(p.Nano) + " " + p.What
		if p.What == partUnknown {
			line += " (" + mayBe(p.Nano, scheme, s.WatchedNano < s.ExpectedNano/2) + ")"
		}
		parts = append(parts, line)
	}
	if len(parts) > 0 {
		text += ": " + strings.Join(parts, ", ")
	}
	if open := s.CreditedNano - s.PaidNano; s.CreditedNano > 0 && open > 0 {
		text += "; the pool holds " + coinText(open) + " of what it credited"
	}
	return text
}

// mayBe names what commonly stands behind a difference that nobody measured.
func mayBe(nano int64, scheme config.Scheme, unwatched bool) string {
	var out []string
	if scheme == config.SchemePPLNS {
		out = append(out, "the luck of the pool")
	}
	if nano > 0 {
		out = append(out, "payments of days before", "fees of transactions that the pool shares")
	} else {
		out = append(out, "its unpaid balance")
	}
	if unwatched {
		out = append(out, "shares that nobody counted")
	}
	return "it may be " + strings.Join(out, ", ")
}

func signed(nano int64) string {
	if nano < 0 {
		return "-" + coinText(-nano)
	}
	return "+" + coinText(nano)
}

// outstanding lists the workers of a coin that bring clearly less than is counted, those
// that cost most first.
func outstanding(coin string, workers []ledger.Handed) []*sluicev1.WorkerStanding {
	var out []*sluicev1.WorkerStanding
	for _, h := range workers {
		if string(h.Coin) == coin && h.Refused+h.Slow > 0 && h.Refused+h.Slow >= standsOut.Of(h.Expected, workload.Up) {
			out = append(out, &sluicev1.WorkerStanding{Pool: string(h.Pool), Worker: h.Worker, ExpectedNano: h.Expected, RefusedNano: h.Refused, SlowNano: h.Slow, Accepted: h.Accepted, Rejected: h.Rejected})
		}
	}
	slices.SortStableFunc(out, func(a, b *sluicev1.WorkerStanding) int {
		return cmp.Compare(b.RefusedNano+b.SlowNano, a.RefusedNano+a.SlowNano)
	})
	return out[:min(len(out), mostNamed)]
}

// coinText shows billionths of a coin as coins.
func coinText(nano int64) string {
	return strings.TrimSuffix(strings.TrimRight(fmt.Sprintf("%d.%09d", nano/1_000_000_000, nano%1_000_000_000), "0"), ".")
}
