package prices

import (
	"context"
	"time"

	"github.com/sluice-project/sluice/scheduler/ledger"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/scheduler/planner"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

const (
	// lateEvery is how often hours without a price are looked at again, by the real
	// clock, and lateReach how far back: two months, as invoices come.
	lateEvery = 10 * time.Second
	lateReach = 62 * 24 * workload.HourMillis
	// lateMost bounds the hours of one command.
	lateMost = 500
)

// priceLate tells the log what energy cost in hours that were booked without a price,
// as soon as the feeds tell it: a file that was extended, an exchange rate that came.
func (s *Service) priceLate(ctx context.Context, v *state.View, now workload.Instant) error {
	if v.AtVersion4() {
		return nil
	}
	priced := map[workload.SiteName][]state.PricedHour{}
	var order []workload.SiteName
	for _, gap := range s.gaps.Unpriced(now - lateReach) {
		if len(priced[gap.Site]) >= lateMost {
			continue
		}
		if h, ok := s.hourPrice(ctx, v, gap); ok {
			if len(priced[gap.Site]) == 0 {
				order = append(order, gap.Site)
			}
			priced[gap.Site] = append(priced[gap.Site], h)
		}
	}
	for _, site := range order {
		if _, _, err := s.group.Propose(ctx, state.Command{Actor: "scheduler", Priced: &state.EnergyPriced{Site: site, Hours: priced[site]}}); err != nil {
			return err
		}
	}
	if err := s.earnLate(ctx, v, now); err != nil {
		return err
	}
	return s.mend(ctx, v)
}

// earnLate does the same for coins that were mined without a price.
func (s *Service) earnLate(ctx context.Context, v *state.View, now workload.Instant) error {
	earned := map[workload.CoinName][]state.EarnedHour{}
	var order []workload.CoinName
	for _, gap := range s.gaps.Unearned(now - lateReach) {
		if len(earned[gap.Coin]) >= lateMost {
			continue
		}
		h := state.EarnedHour{At: gap.At}
		var ok bool
		h.Price, h.From, ok = planner.HourYield(v.Policy, gap.Coin, gap.At, func(feed string, at workload.Instant) (market.Observation, bool) {
			return s.poller.At(ctx, v.Policy, feed, at)
		})
		if !ok {
			continue
		}
		h.From = forLog(v, h.From)
		if len(earned[gap.Coin]) == 0 {
			order = append(order, gap.Coin)
		}
		earned[gap.Coin] = append(earned[gap.Coin], h)
	}
	for _, coin := range order {
		if _, _, err := s.group.Propose(ctx, state.Command{Actor: "scheduler", Earned: &state.CoinPriced{Coin: coin, Hours: earned[coin]}}); err != nil {
			return err
		}
	}
	return nil
}

func (s *Service) hourPrice(ctx context.Context, v *state.View, gap ledger.SiteHour) (state.PricedHour, bool) {
	h := state.PricedHour{At: gap.At}
	var ok bool
	h.MicroPerKWh, ok = planner.HourPrice(v.Policy, gap.Site, gap.At, func(feed string, at workload.Instant) (market.Observation, bool) {
		o, ok := s.poller.At(ctx, v.Policy, feed, at)
		if ok && h.From == nil {
			h.From = forLog(v, []market.Observation{o})
		}
		return o, ok
	})
	return h, ok
}
