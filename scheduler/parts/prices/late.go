package prices

import (
	"context"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/planner"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/model/tariff"
	"github.com/sluice-project/sluice/workload"
)

const (
	// lateEvery is the wall-clock interval for retrying unpriced hours. lateReach is how far back that
	// goes: two months, the time that invoices take.
	lateEvery = 10 * time.Second
	lateReach = 62 * 24 * workload.HourMillis
	// maxLateHours bounds the hours of one command.
	maxLateHours = 500
)

// priceLate proposes energy prices for hours that were booked without one, as soon as the feeds have
// them. That happens when a file is extended or an exchange rate arrives.
func (s *Service) priceLate(ctx context.Context, v *state.View, now workload.Instant) error {
	if !v.Has(state.FeatureLatePrices) {
		return nil
	}
	priced := map[workload.SiteName][]state.PricedHour{}
	var order []workload.SiteName
	for _, gap := range s.gaps.Unpriced(now - lateReach) {
		if len(priced[gap.Site]) >= maxLateHours {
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
	return s.correctPrices(ctx, v)
}

// earnLate proposes yields for hours in which coins were mined without a price.
func (s *Service) earnLate(ctx context.Context, v *state.View, now workload.Instant) error {
	earned := map[workload.CoinName][]state.EarnedHour{}
	var order []workload.CoinName
	for _, gap := range s.gaps.Unearned(now - lateReach) {
		if len(earned[gap.Coin]) >= maxLateHours {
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
	step := tariff.HourPrice(v.Policy, gap.Site, gap.At, func(feed string, at workload.Instant) (market.Observation, bool) {
		o, ok := s.poller.At(ctx, v.Policy, feed, at)
		if ok && h.From == nil {
			h.From = forLog(v, []market.Observation{o})
		}
		return o, ok
	})
	h.MicroPerKWh = step.MicroPerKWh
	return h, step.Known
}
