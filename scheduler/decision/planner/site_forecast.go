package planner

import (
	"cmp"
	"iter"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/lookahead"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/tariff"
	"github.com/sluice-project/sluice/workload"
)

// siteForecast holds one site's future prices and rules. All problems of a round share it.
type siteForecast struct {
	future      *lookahead.Future
	quota, peak lookahead.Outcomes // Each reaches to the end of its period.
	// periods serves the targets that bound a mean. The key is the end of a period.
	periods map[workload.Instant]lookahead.Outcomes
	feeds   map[string]feedForecast
}

// feedForecast is a forecast with the prices that it has learnt from. Rounds share it until those change.
type feedForecast struct {
	prices   market.Curve
	forecast *lookahead.Forecast
}

const (
	// nearHorizon is how far switches and jobs look ahead.
	nearHorizon = 72 * workload.HourMillis
	// The first hours are split into quarters, as bans and tariff bands may begin within an hour.
	fineHorizon = 2 * workload.HourMillis
	quarter     = workload.HourMillis / 4
)

// forecastSites builds a forecast for every site whose energy has a price now.
func (b *base) forecastSites(last *base) map[workload.SiteName]siteForecast {
	out := map[workload.SiteName]siteForecast{}
	for d := range b.Policy.OfKind(config.KindSite) {
		name := workload.SiteName(d.Name)
		if b.terms.rule.Myopic || !b.siteNow(name).known {
			continue
		}
		l := b.newForecaster(name)
		if last != nil {
			l.earlier = last.terms.forecasts[name].feeds
		}
		s := siteForecast{feeds: l.forecasts, future: l.futureUntil(b.Now+nearHorizon, false), periods: l.targetPeriods()}
		var end workload.Instant
		if d.Site.EnergyQuota != nil {
			_, end, _ = b.terms.rule.Quota(d.Site, b.Now)
			s.quota = l.futureUntil(end, true).Outcomes()
		}
		s.peak = s.quota
		if slices.ContainsFunc(l.demands, func(d tariff.Demand) bool { return d.Until != end }) {
			last := slices.MaxFunc(l.demands, func(x, y tariff.Demand) int { return cmp.Compare(x.Until, y.Until) })
			l.expire = true
			s.peak = l.futureUntil(last.Until, true).Outcomes()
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
	rates     map[*config.Tariff]tariff.Rates
	demands   []tariff.Demand
	expire    bool // expire says that a demand meters no span after its period.
	calendars []*config.Calendar
	timed     bool // timed says that calendars or overrides may change the cap.
	forecasts map[string]feedForecast
	earlier   map[string]feedForecast
}

func (b *base) newForecaster(name workload.SiteName) *forecaster {
	l := &forecaster{base: b, name: name, site: b.Policy.Site(name), now: b.siteNow(name), forecasts: map[string]feedForecast{}}
	l.earlier = b.terms.forecasts[name].feeds
	l.contracts = b.Policy.Contracts(l.site)
	l.demands = b.terms.contracts[name].weighed()
	l.rates = map[*config.Tariff]tariff.Rates{}
	for _, t := range l.contracts {
		l.rates[t] = tariff.RatesOf(t, l.site.Location())
	}
	for d := range b.Policy.All() {
		if d.Calendar != nil && d.Calendar.Applies(name, l.site) {
			l.calendars = append(l.calendars, d.Calendar)
		}
		l.timed = l.timed || (d.Calendar != nil && d.Calendar.Reduce != nil) || (d.Override != nil && d.Override.Power != nil)
	}
	return l
}

// targetPeriods returns the outcomes up to the end of each target's period.
func (l *forecaster) targetPeriods() map[workload.Instant]lookahead.Outcomes {
	out := map[workload.Instant]lookahead.Outcomes{}
	for d := range l.Policy.OfKind(config.KindTarget) {
		if t := d.Target; t.Per != "" && (t.Scope == nil || cmp.Or(t.Scope.Site, l.name) == l.name) {
			_, until := l.periodOf(t)
			out[until] = l.futureUntil(until, true).Outcomes()
		}
	}
	return out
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
		for i := range l.demands {
			if d := &l.demands[i]; d.Counts(at) && (at < d.Until || !l.expire) {
				s.Metered |= 1 << i
			}
		}
		step, unpublished := l.price(at)
		if _, curved := l.View.Curves[unpublished]; curved && !guess {
			break
		}
		s.Price = step.MicroPerKWh
		sure := &step.MicroPerKWh
		var by *lookahead.Forecast
		if !step.Known { // The present price stays.
			s.Price, s.Guessed, *sure = l.now.micro, true, l.now.micro
		} else if unpublished != "" {
			by, sure = l.forecast(unpublished), nil
			s.Price -= by.Mean(hourOfDay(at))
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

// price returns the expected price of a kWh, and the first feed that has not published its part. A feed's present
// value holds to the end of the hour.
func (l *forecaster) price(at workload.Instant) (step Step, unpublished string) {
	if at == l.Now {
		return Step{MicroPerKWh: l.now.micro, Known: true}, ""
	}
	rates, priced := l.rates[config.ContractAt(l.contracts, at, l.site.Location())]
	if !priced {
		return step, ""
	}
	step = rates.Price(at, func(feed string) (int64, bool) {
		if market.HourOf(at) <= l.Now {
			q, quoted := l.View.Quotes[feed]
			return q.Value, quoted && l.now.known
		}
		if micro, published := l.View.Curves[feed].At(at); published {
			return micro, true
		}
		unpublished = cmp.Or(unpublished, feed)
		if by := l.forecast(feed); by != nil {
			return by.Mean(hourOfDay(at)), true
		}
		return 0, false
	})
	if l.View.Book != nil {
		step.MicroPerKWh += l.View.Book.Energy[l.name].Now.Tier
	}
	return step, unpublished
}

// forecast learns from the latest weeks of a feed. It returns nil if the feed has less than a day of prices.
func (l *forecaster) forecast(feed string) *lookahead.Forecast {
	if f, made := l.forecasts[feed]; made {
		return f.forecast
	}
	c := l.View.Curves[feed]
	end := min(c.Until(), market.HourOf(l.Now)+market.CurveAhead)
	c = c.Between(max(end, market.HourOf(l.Now))-market.CurvePast, end)
	f := feedForecast{prices: c}
	switch old := l.earlier[feed]; {
	case old.prices.From == c.From && slices.Equal(old.prices.Micro, c.Micro):
		f.forecast = old.forecast
	case len(c.Micro) >= 24:
		f.forecast = lookahead.NewForecast(hourOfDay(c.From), c.Micro, market.NoPrice)
	}
	l.forecasts[feed] = f
	return f.forecast
}

// minesSolo reports whether some coin can still be mined under a ban on pools.
func (l *forecaster) minesSolo() bool {
	for d := range l.Policy.OfKind(config.KindCoin) {
		if market.Solo(l.Policy.Set, workload.CoinName(d.Name)) {
			return true
		}
	}
	return false
}

// modesOf lists how a device of a class could mine, ignoring present bans.
func (s *inventory) modesOf(ci int) lookahead.Device {
	d := lookahead.Device{Idle: s.classes[ci].idle.Watts}
	for _, m := range s.modes(ci) {
		d.Modes = append(d.Modes, m)
	}
	return d
}

// modes yields those ways to mine with their coins.
func (s *inventory) modes(ci int) iter.Seq2[workload.CoinName, lookahead.Mode] {
	return func(yield func(workload.CoinName, lookahead.Mode) bool) {
		c := &s.classes[ci]
		for _, o := range c.options {
			price, _, ok := market.HeldYield(s.Policy, o.Coin, s.View.Quotes, s.Now)
			m := c.miningMoney(o, price, market.Haircut(s.Policy.Set, o.Coin, s.View.Quotes), s.levy(c.site))
			usable := ok && !o.Trial && o.ID != c.key.fails && m.Watts > c.idle.Watts
			if usable && !yield(o.Coin, lookahead.Mode{Watts: m.Watts, Gross: min(int64(m.Net()), maxMiningMicro)}) {
				return
			}
		}
	}
}
