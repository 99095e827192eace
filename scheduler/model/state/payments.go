package state

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/workload"
)

// PaymentsReported lists incoming coins that pools and wallets report. The state keeps none of them. They
// are for the books, which identify them by transaction.
type PaymentsReported struct {
	Payments []ledger.Payment `json:"payments"`
	// Undo reverts an earlier import in the same step.
	Undo *ImportUndone `json:"undo,omitempty" since:"11"`
}

// needsSettlement reports whether the command needs version 12. c may be nil.
func (c *PaymentsReported) needsSettlement() bool {
	return c != nil && slices.ContainsFunc(c.Payments, ledger.Payment.NeedsSettlement)
}

// ImportUndone reverts the payments of an import.
type ImportUndone struct {
	ID      string `json:"id"`
	File    string `json:"file"` // The audit trail shows it.
	Because string `json:"because,omitempty"`
}

// MaxPayments is the maximum number of payments in one command.
const MaxPayments = 2000

func (s *State) applyPayments(c PaymentsReported, by string) Result {
	if len(c.Payments) > MaxPayments {
		return refuse(workload.Errorf(workload.Invalid, "%d payments exceed the limit of %d per command", len(c.Payments), MaxPayments))
	}
	for _, p := range c.Payments {
		movement := p.Import != "" && (p.Kind == ledger.Sent || p.NeedsSettlement())
		if p.Coin == "" || p.Nano <= 0 || (!p.IsReceipt() && !movement) {
			return refuse(workload.Errorf(workload.Invalid, "invalid payment: kind %q, %d billionths of coin %q", p.Kind, p.Nano, p.Coin))
		}
	}
	sheet := s.memo.sheet
	if sheet == nil {
		return Result{}
	}
	sheet.Payments = append(sheet.Payments, c.Payments...)
	for i, p := range c.Payments {
		if p.Import != "" && (i == 0 || p.Import != c.Payments[i-1].Import) {
			sheet.Imports = append(sheet.Imports, ledger.Import{ID: p.Import, Index: s.Index, By: by, At: s.Wall})
		}
	}
	if u := c.Undo; u != nil {
		sheet.Imports = append(sheet.Imports, ledger.Import{ID: u.ID, Undone: true, UndoneBy: by, UndoneAt: s.Wall, Because: u.Because})
	}
	return Result{}
}

// recordPrice passes a coin's current price to the books, if a fresh quote exists.
func (s *State) recordPrice(coin workload.CoinName) {
	c := s.Policy.Coin(coin)
	if s.memo.sheet == nil || c == nil || c.Price == nil {
		return
	}
	q, fresh := s.Quotes.Fresh(s.Policy, c.Price.Feed, s.At)
	if !fresh || q.Unit != market.UnitPrice {
		return
	}
	if s.memo.sheet.Prices == nil {
		s.memo.sheet.Prices = map[ledger.CoinHour]ledger.CoinPrice{}
	}
	s.memo.sheet.Prices[ledger.CoinHour{Coin: coin, At: s.At - s.At%workload.HourMillis}] = ledger.CoinPrice{Micro: q.Value, Exact: q.Exact, Feed: c.Price.Feed}
}
