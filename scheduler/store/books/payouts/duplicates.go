package payouts

import (
	"cmp"
	"context"
	"fmt"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/report/settle"
	"github.com/sluice-project/sluice/scheduler/store/books"
	"github.com/sluice-project/sluice/workload"
)

// AlikeSame and AlikeSeparate say what to do with an imported payment that resembles a booked one. AlikeSame keeps
// only the booked payment, and AlikeSeparate books both.
const (
	AlikeSame     = "same"
	AlikeSeparate = "separate"
)

// maxMinedPerDay is roughly how many coins all miners together find in a day, rounded up. A larger payment is
// far more likely a number of satoshis.
var maxMinedPerDay = map[workload.CoinName]int64{"BTC": 1000, "BCH": 1000, "BSV": 1000, "XMR": 1000, "ZEC": 10_000, "DASH": 10_000, "LTC": 10_000,
	"ETC": 100_000, "ERG": 100_000, "RVN": 10_000_000, "KAS": 20_000_000, "DOGE": 20_000_000}

// checkPlausibleAmount refuses an amount that is probably in another unit. Such an amount exceeds what all
// miners find in a day, or is a million times the largest payment in the books.
func (in *importer) checkPlausibleAmount(p ledger.Payment, largestBooked int64) error {
	const nanoPerCoin, maxRatio = 1_000_000_000, 1_000_000
	reason := ""
	if limit, known := maxMinedPerDay[p.Coin]; known && p.Nano > limit*nanoPerCoin {
		reason = "more than all miners together find in a day"
	} else if largestBooked > 0 && p.Nano/maxRatio >= largestBooked {
		reason = "a million times the largest payment in the books"
	}
	if reason == "" || in.AllowLarge {
		return nil
	}
	return workload.Errorf(workload.Invalid, "%s: %s is %s", in.File, describePayment(p), reason).
		Hint("name the unit if these are subunits of a coin, as in --amount 'Value (sats)'; give --large if the amount is correct")
}

func describePayment(p ledger.Payment) string {
	return fmt.Sprintf("%s %s of %s UTC", FormatCoins(p.Nano), p.Coin, p.At.Time().UTC().Format("2006-01-02 15:04"))
}

// compareWithBooks matches a file's payments with the booked ones, and adds the income and notes to plan. It returns the
// payments to write to the log, and whether they change the books. It fails if a payment may be a duplicate and the
// request does not say what to do with it.
func (in *importer) compareWithBooks(ctx context.Context, b *books.Books, payments []ledger.Payment, plan *ImportPlan) (toLog []ledger.Payment, changed bool, err error) {
	c, err := b.Match(ctx, payments, in.Replace)
	if err != nil {
		return nil, false, err
	}
	readDifferently := ""
	for i, p := range payments {
		found := c.Matches[i]
		if !p.IsReceipt() {
			if books.KeyOf(p) != found.Lot.Key {
				p.Same = found.Lot.Key
			}
			toLog, changed = append(toLog, p), changed || found.Likeness == books.New
			continue
		}
		if err := in.checkPlausibleAmount(p, c.Largest[p.Coin]); err != nil {
			return nil, false, err
		}
		switch lot := found.Lot; {
		case found.Likeness == books.Moved: // This transfer becomes income if the sending wallet's import is undone.
		case found.Likeness == books.New || (found.Likeness != books.Known && in.Alike == AlikeSeparate):
			p.Nth, changed = found.Nth, true
		case found.Likeness == books.Known || in.Alike == AlikeSame:
			changed = changed || lot.File != p.File || lot.Kind != p.Kind || (lot.Pool == "" && p.Pool != "")
			if books.KeyOf(p) != lot.Key {
				p.Same = lot.Key
			}
			otherPool := !settle.MaySharePool(p, lot.Payment)
			otherWallet := lot.Wallet != "" && p.Wallet != "" && lot.Wallet != p.Wallet
			if otherPool || (lot.File == p.File && (lot.At != p.At || otherWallet || lot.Entity != p.Entity)) {
				readDifferently = lot.Import
			}
		default:
			return nil, false, in.duplicateError(p, found)
		}
		toLog = append(toLog, p)
	}
	if readDifferently != "" {
		plan.Notes = append(plan.Notes, fmt.Sprintf("import %[1]s booked these payments with another time, pool, wallet or entity, and they stay so: --replace %[1]s books them as they are read now", readDifferently))
	}
	plan.addSettlement(c, toLog)
	return toLog, changed, nil
}

// addSettlement adds the file's credits and payouts to the plan, as they will be settled.
func (plan *ImportPlan) addSettlement(c books.Comparison, payments []ledger.Payment) {
	before, after := c.Preview(payments)
	booked, settled := settle.ByKey(before), settle.ByKey(after)
	for _, p := range payments {
		e := settled[books.KeyOf(p)]
		if !e.IsLot() {
			continue
		}
		if _, known := booked[e.Key]; known {
			plan.Known++
		}
		p.Pool = cmp.Or(p.Pool, e.Pool)
		e.Payment = p
		plan.Payments = append(plan.Payments, e)
	}
	plan.Notes = append(plan.Notes, describeEffect(booked, after)...)
}

// duplicateError returns an error that asks the user whether p is the same as the booked payment that it resembles.
func (in *importer) duplicateError(p ledger.Payment, found books.Match) error {
	lot := found.Lot
	text := fmt.Sprintf("%s: %s may be booked already: import %s (%s) has %s", in.File, describePayment(p), lot.Import, lot.File, describePayment(lot.Payment))
	if found.Likeness == books.Differs {
		text = fmt.Sprintf("%s: transaction %.80s has %s %s, and import %s (%s) booked %s %s for it", in.File, p.Tx, FormatCoins(p.Nano), p.Coin, lot.Import, lot.File, FormatCoins(lot.Nano), lot.Coin)
	}
	return workload.Errorf(workload.Conflict, "%s", text).
		Hint("--replace %s if that import was wrong; --alike same keeps the booked payment; --alike separate books both", lot.Import)
}
