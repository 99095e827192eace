package state

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/ledger"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/workload"
)

// EnergyPriced corrects the accounts: what a site's energy cost in hours that were
// booked without a price.
type EnergyPriced struct {
	Site  workload.SiteName `json:"site"`
	Hours []PricedHour      `json:"hours"`
	// Anew: the hours have a price, and these take its place.
	Anew bool `json:"anew,omitempty" since:"11"`
}

// PricedHour is the mean price of one hour. From is the quote that it began with,
// where a feed gave it.
type PricedHour struct {
	At          workload.Instant     `json:"at"`
	MicroPerKWh int64                `json:"micro_per_kwh"`
	From        []market.Observation `json:"from,omitempty"`
}

func (s *State) applyPriced(c EnergyPriced) Result {
	s.late()
	var mended []ledger.Correction
	for _, h := range c.Hours {
		if c.Anew {
			mended = append(mended, s.Book.Mend(h.At, ledger.Mean{Site: c.Site, Micro: h.MicroPerKWh})...)
		} else {
			s.Book.PriceLate(c.Site, h.At, h.MicroPerKWh)
		}
	}
	s.enterMended(mended)
	return Result{}
}

// CoinPriced corrects the accounts: what a coin's work earned in hours that were booked
// without a price.
type CoinPriced struct {
	Coin  workload.CoinName `json:"coin"`
	Hours []EarnedHour      `json:"hours"`
	// Anew: the hours have a price, and these take its place.
	Anew bool `json:"anew,omitempty" since:"11"`
	// Worth is what one coin was worth in hours in which payments came in.
	Worth []ledger.CoinPrices `json:"worth,omitempty" since:"11"`
}

// EarnedHour is the mean price of one hour. From are the quotes that it began with.
type EarnedHour struct {
	At    workload.Instant     `json:"at"`
	Price workload.Hashprice   `json:"price"`
	From  []market.Observation `json:"from,omitempty"`
}

func (s *State) applyEarned(c CoinPriced) Result {
	if s.memo.sheet != nil {
		ledger.Told{Prices: c.Worth}.Enter(s.memo.sheet)
	}
	if c.Worth == nil || c.Hours != nil {
		s.late()
	}
	var mended []ledger.Correction
	for _, h := range c.Hours {
		if c.Anew {
			mended = append(mended, s.Book.Mend(h.At, ledger.Mean{Coin: c.Coin, Micro: h.Price.MicroPerHour, Scale: h.Price.Scale})...)
		} else {
			s.Book.EarnLate(c.Coin, h.At, h.Price)
		}
	}
	s.enterMended(mended)
	return Result{}
}

// enterMended tells the books of corrections: in an open month beside the hour that they
// correct, else in the present one.
func (s *State) enterMended(all []ledger.Correction) {
	moved := slices.Clip(s.Pricing.Moved) // views share them
	for _, c := range all {
		if c.Into = s.newsKey(c.Hour, c.Was.Site); c.Into.Fix == 0 {
			c.Into.Fix = ledger.InMonth
		} else {
			l := c.Was
			moved = append(moved, Moved{Hour: c.Hour, Into: c.Into.Hour, Site: l.Site, Use: l.Use, Coin: l.Coin, Tenant: l.Tenant, Sim: l.Sim, Revenue: c.Got.Revenue, Energy: c.Got.Energy})
		}
		if s.memo.sheet != nil {
			s.memo.sheet.Corrections = append(s.memo.sheet.Corrections, c)
		}
	}
	s.Pricing.Moved = moved
}

// tellsUnknown reports whether older servers would take a price for what it is not.
func (c *QuotesObserved) tellsUnknown() bool {
	if c.Gone != nil {
		return true
	}
	for _, o := range c.Observations {
		if o.FX != (market.Conversion{}) {
			return true
		}
	}
	for _, steps := range c.Energy { // any of them: order does not matter
		for _, s := range steps {
			if s.Assumed != 0 {
				return true
			}
		}
	}
	return false
}
