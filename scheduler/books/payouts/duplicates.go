package payouts

import (
	"context"
	"fmt"

	"github.com/sluice-project/sluice/scheduler/books"
	"github.com/sluice-project/sluice/scheduler/ledger"
	"github.com/sluice-project/sluice/workload"
)

// What a person may answer about payments that resemble booked ones.
const (
	AlikeSame     = "same"
	AlikeSeparate = "separate"
)

// minedInADay is roughly what all miners of a coin find in a day, rounded up. One payment of more is
// far more likely a number of satoshis.
var minedInADay = map[workload.CoinName]int64{"BTC": 1000, "BCH": 1000, "BSV": 1000, "XMR": 1000, "ZEC": 10_000, "DASH": 10_000, "LTC": 10_000,
	"ETC": 100_000, "ERG": 100_000, "RVN": 10_000_000, "KAS": 20_000_000, "DOGE": 20_000_000}

// believed asks about an amount that cannot be true. Of other coins it goes by the company's own
// payments: a million times the largest is another unit.
func (in *importer) believed(p ledger.Payment, largest int64) error {
	const coin, times = 1_000_000_000, 1_000_000
	why := ""
	if most, known := minedInADay[p.Coin]; known && p.Nano > most*coin {
		why = "more than all miners together find in a day"
	} else if largest > 0 && p.Nano/times >= largest {
		why = "a million times the largest payment in the books"
	}
	if why == "" || in.AllowLarge {
		return nil
	}
	return workload.Errorf(workload.Invalid, "%s: %s is %s", in.File, paymentWords(p), why).
		Hint("name the unit if these are parts of a coin, as in --amount 'Value (sats)'; give --large if the amount is true")
}

func paymentWords(p ledger.Payment) string {
	return fmt.Sprintf("%s %s of %s UTC", FormatCoins(p.Nano), p.Coin, p.At.Time().UTC().Format("2006-01-02 15:04"))
}

// compare sets the payments of a file beside the books, and asks where it cannot tell whether they
// are there. It returns what the log is to be told, and whether that is news.
func (in *importer) compare(ctx context.Context, kept *books.Books, payments []ledger.Payment, plan *ImportPlan) (told []ledger.Payment, news bool, err error) {
	c, err := kept.Match(ctx, payments, in.Replace)
	if err != nil {
		return nil, false, err
	}
	moved, otherwise := 0, ""
	for i, p := range payments {
		found := c.Matches[i]
		if p.Kind == ledger.Sent {
			told, news = append(told, p), news || found.Likeness == books.New
			continue
		}
		if err := in.believed(p, c.Largest[p.Coin]); err != nil {
			return nil, false, err
		}
		switch lot := found.Lot; {
		case found.Likeness == books.Moved:
			told, moved = append(told, p), moved+1 // it counts once the other import is taken back
			continue
		case found.Likeness == books.New || found.Likeness != books.Known && in.Alike == AlikeSeparate:
			p.Nth, news = found.Nth, true
		case found.Likeness == books.Known || in.Alike == AlikeSame:
			plan.Known++
			if news = news || lot.File != p.File; books.KeyOf(p) != lot.Key {
				p.Same = lot.Key
			}
			if lot.File == p.File && (lot.At != p.At || lot.Pool != p.Pool || lot.Wallet != p.Wallet || lot.Entity != p.Entity) {
				otherwise = lot.Import
			}
		default:
			return nil, false, in.which(p, found)
		}
		told, plan.Payments = append(told, p), append(plan.Payments, p)
	}
	if otherwise != "" {
		plan.Notes = append(plan.Notes, fmt.Sprintf("import %[1]s booked these payments with another time, pool, wallet or entity, and they stay so: --replace %[1]s books them as they are read now", otherwise))
	}
	if moved > 0 {
		plan.Notes = append(plan.Notes, fmt.Sprintf("%d more came from a wallet whose income is booked: a transfer is no income", moved))
	}
	for _, l := range c.Moved {
		plan.Notes = append(plan.Notes, fmt.Sprintf("%s (import %s) came from this wallet, and counts no more: a transfer is no income", paymentWords(l.Payment), l.Import))
	}
	return told, news, nil
}

// which asks about a payment that resembles a lot.
func (in *importer) which(p ledger.Payment, found books.Match) error {
	lot := found.Lot
	text := fmt.Sprintf("%s: %s may be booked already: import %s (%s) has %s", in.File, paymentWords(p), lot.Import, lot.File, paymentWords(lot.Payment))
	if found.Likeness == books.Differs {
		text = fmt.Sprintf("%s: transaction %.80s has %s %s, and import %s (%s) booked %s %s for it", in.File, p.Tx, FormatCoins(p.Nano), p.Coin, lot.Import, lot.File, FormatCoins(lot.Nano), lot.Coin)
	}
	return workload.Errorf(workload.Conflict, "%s", text).
		Hint("--replace %s if that import was wrong; --alike same keeps the booked payment; --alike separate books both", lot.Import)
}
