package state

import (
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/workload"
)

// EnergyPriced corrects the accounts: what a site's energy cost in hours that were
// booked without a price.
type EnergyPriced struct {
	Site  workload.SiteName `json:"site"`
	Hours []PricedHour      `json:"hours"`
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
	for _, h := range c.Hours {
		s.Book.PriceLate(c.Site, h.At, h.MicroPerKWh)
	}
	return Result{}
}

// CoinPriced corrects the accounts: what a coin's work earned in hours that were booked
// without a price.
type CoinPriced struct {
	Coin  workload.CoinName `json:"coin"`
	Hours []EarnedHour      `json:"hours"`
}

// EarnedHour is the mean price of one hour. From are the quotes that it began with.
type EarnedHour struct {
	At    workload.Instant     `json:"at"`
	Price workload.Hashprice   `json:"price"`
	From  []market.Observation `json:"from,omitempty"`
}

func (s *State) applyEarned(c CoinPriced) Result {
	s.late()
	for _, h := range c.Hours {
		s.Book.EarnLate(c.Coin, h.At, h.Price)
	}
	return Result{}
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
