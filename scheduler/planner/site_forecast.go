package planner

import (
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/lookahead"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/workload"
)

// siteForecast holds one site's future prices and rules. All problems of a round share it.
type siteForecast struct {
	future      *lookahead.Future
	quota, peak lookahead.Outcomes // Each reaches to the end of its period.
}

const (
	// nearHorizon is how far switches and jobs look ahead.
	nearHorizon = 72 * workload.HourMillis
	// The first hours are split into quarters, as bans and tariff bands may begin within an hour.
	fineHorizon = 2 * workload.HourMillis
	quarter     = workload.HourMillis / 4
)

// forecastSites builds a forecast for every site whose energy has a price now.
func (b *base) forecastSites() map[workload.SiteName]siteForecast {
	out := map[workload.SiteName]siteForecast{}
	for d := range b.Policy.OfKind(config.KindSite) {
		name := workload.SiteName(d.Name)
		if b.terms.rule.Myopic || !b.siteNow(name).known {
			continue
		}
		l := b.newForecaster(name)
		s := siteForecast{future: l.futureUntil(b.Now+nearHorizon, false)}
		var end workload.Instant
		if d.Site.EnergyQuota != nil {
			_, end, _ = b.terms.rule.Quota(d.Site, b.Now)
			s.quota = l.futureUntil(end, true).Outcomes()
		}
		if t := b.Policy.TariffAt(d.Site, b.Now); t != nil && t.DemandCharge != nil {
			if _, until := config.PeriodOf(t.DemandCharge.Per, b.Now, l.site.Location()); until == end {
				s.peak = s.quota
			} else {
				s.peak = l.futureUntil(until, true).Outcomes()
			}
		}
		out[name] = s
	}
	return out
}

// forecaster lists the future spans of a site.
type forecaster struct {
	*base
	name      workload.SiteName
	site      *config.Site
	now       siteNow
	contracts []*config.Tariff
	calendars []*config.Calendar
	timed     bool // timed says that calendars or overrides may change the cap.
	forecasts map[string]*lookahead.Forecast
}

func (b *base) newForecaster(name workload.SiteName) *forecaster {
	l := &forecaster{base: b, name: name, site: b.Policy.Site(name), now: b.siteNow(name), forecasts: map[string]*lookahead.Forecast{}}
	l.contracts = b.Policy.Contracts(l.site)
	for d := range b.Policy.All() {
		if d.Calendar != nil && d.Calendar.Applies(name, l.site) {
			l.calendars = append(l.calendars, d.Calendar)
		}
		l.timed = l.timed || (d.Calendar != nil && d.Calendar.Reduce != nil) || (d.Override != nil && d.Override.Power != nil)
	}
	return l
}

// futureUntil lists the spans up to an instant. Without guess they end with the published prices.
func (l *forecaster) futureUntil(end workload.Instant, guess bool) *lookahead.Future {
	f, zone := &lookahead.Future{}, l.site.Location()
	yieldNow, hindsight := l.terms.rule.Yields.At(l.Now)
	var next workload.Instant
	for at := l.Now; at < end; at = next {
		next = market.HourOf(at) + workload.HourMillis
		if at < l.Now+fineHorizon {
			next = at - at%quarter + quarter
		}
		next = min(next, end)
		s := lookahead.Span{Seconds: max(int64(next/1000-at/1000), 1), Yield: workload.One, Cap: l.now.cap}
		if yield, known := l.terms.rule.Yields.At(at); known && hindsight && yieldNow > 0 {
			s.Yield = min(workload.PPM(workload.MulDiv(yield, int64(workload.One), yieldNow, workload.Down)), lookahead.MaxYield)
		}
		tariff := config.ContractAt(l.contracts, at, zone)
		s.Metered = tariff != nil && tariff.DemandCharge != nil && tariff.DemandCharge.Counts(at, zone)
		price, published := l.price(tariff, at)
		var by *lookahead.Forecast
		if !published && tariff != nil && tariff.Feed != "" {
			if _, curved := l.View.Curves[tariff.Feed]; curved && !guess {
				break
			}
			by = l.forecast(tariff.Feed)
		}
		var sure *int64
		switch {
		case published:
			s.Price, sure = price, &price
		case by != nil:
			s.Price, _ = tariff.PriceAt(at, zone, new(int64))
		default: // Nothing is known, so the present price stays.
			s.Price, s.Guessed, sure = l.now.micro, true, &l.now.micro
		}
		if l.timed {
			s.Cap, _ = l.Policy.SiteCap(l.name, at, sure)
		}
		pay := int64(0) // Offers pay this for power that is not drawn.
		for _, c := range l.calendars {
			if (c.Reduce == nil || c.Offer != nil) && c.ActiveAt(at, zone) {
				s.Banned = s.Banned || c.Forbidding(config.ActivityMine) || (c.Forbidding(config.ActivityPool) && !l.minesSolo())
				if c.Offer != nil && !l.terms.rule.IgnoresOffers {
					pay = max(pay, min(c.Offer.Pay.Micro, maxEnergyMicro))
				}
			}
		}
		s.Price = min(max(s.Price, -maxEnergyMicro), maxEnergyMicro) + pay
		if by != nil {
			f.Guess(s, by, hourOfDay(at))
		} else {
			f.Add(s)
		}
	}
	return f
}

func hourOfDay(at workload.Instant) int { return int((at/workload.HourMillis%24 + 24) % 24) }

// price is the published price of a kWh. A feed's present value holds to the end of the hour.
func (l *forecaster) price(t *config.Tariff, at workload.Instant) (micro int64, published bool) {
	switch {
	case at == l.Now || (t != nil && t.Feed != "" && market.HourOf(at) <= l.Now):
		return l.now.micro, true
	case t == nil:
		return 0, false
	case t.Feed == "":
		return t.PriceAt(at, l.site.Location(), nil)
	}
	value, known := l.View.Curves[t.Feed].At(at)
	if !known {
		return 0, false
	}
	return t.PriceAt(at, l.site.Location(), &value)
}

// forecast learns from the latest weeks of a feed. It returns nil if the feed has less than a day of prices.
func (l *forecaster) forecast(feed string) *lookahead.Forecast {
	f, made := l.forecasts[feed]
	if !made {
		c := l.View.Curves[feed]
		end := min(c.Until(), market.HourOf(l.Now)+market.CurveAhead)
		if c = c.Between(max(end, market.HourOf(l.Now))-market.CurvePast, end); len(c.Micro) >= 24 {
			f = lookahead.NewForecast(hourOfDay(c.From), c.Micro, market.NoPrice)
		}
		l.forecasts[feed] = f
	}
	return f
}

// minesSolo reports whether some coin can still be mined under a ban on pools.
func (l *forecaster) minesSolo() bool {
	for d := range l.Policy.OfKind(config.KindCoin) {
		if market.Solo(l.Policy, workload.CoinName(d.Name)) {
			return true
		}
	}
	return false
}

// modesOf lists how a device of a class could mine, ignoring present bans.
func (s *inventory) modesOf(ci int) lookahead.Device {
	c := &s.classes[ci]
	d := lookahead.Device{Idle: c.idle.Watts}
	for _, o := range c.options {
		price, _, ok := market.Yield(s.Policy, o.Coin, s.View.Quotes, s.Now)
		m := c.miningMoney(o, price, market.Haircut(s.Policy, o.Coin, s.View.Quotes), s.levy(c.site))
		if ok && !o.Trial && o.ID != c.key.fails && m.Watts > d.Idle {
			d.Modes = append(d.Modes, lookahead.Mode{Watts: m.Watts, Gross: min(int64(m.Net()), maxMiningMicro)})
		}
	}
	return d
}
