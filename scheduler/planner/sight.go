package planner

import (
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/lookahead"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/workload"
)

// sight is the time ahead of one site. All questions of a round share it.
type sight struct {
	future      *lookahead.Future
	quota, peak lookahead.Outcomes // each to the end of its period
}

const (
	// nearSight is how far switches and jobs look ahead.
	nearSight = 72 * workload.HourMillis
	// The first hours are looked at by the quarter, as bans and bands may begin within an hour.
	fineSight = 2 * workload.HourMillis
	quarter   = workload.HourMillis / 4
)

// sights looks ahead at every site whose energy has a price now.
func (b *base) sights() map[workload.SiteName]sight {
	out := map[workload.SiteName]sight{}
	for d := range b.Policy.OfKind(config.KindSite) {
		name := workload.SiteName(d.Name)
		if b.terms.rule.Myopic || !b.siteNow(name).known {
			continue
		}
		l := b.looker(name)
		s := sight{future: l.until(b.Now+nearSight, false)}
		var end workload.Instant
		if d.Site.EnergyQuota != nil {
			_, end, _ = b.terms.rule.Quota(d.Site, b.Now)
			s.quota = l.until(end, true).Outcomes()
		}
		if t := b.Policy.TariffAt(d.Site, b.Now); t != nil && t.DemandCharge != nil {
			if _, until := config.PeriodOf(t.DemandCharge.Per, b.Now, l.site.Location()); until == end {
				s.peak = s.quota
			} else {
				s.peak = l.until(until, true).Outcomes()
			}
		}
		out[name] = s
	}
	return out
}

// looker lists the spans ahead of a site.
type looker struct {
	*base
	name      workload.SiteName
	site      *config.Site
	now       siteNow
	contracts []*config.Tariff
	calendars []*config.Calendar
	timed     bool // calendars or orders may change its cap
	forecasts map[string]*lookahead.Forecast
}

func (b *base) looker(name workload.SiteName) *looker {
	l := &looker{base: b, name: name, site: b.Policy.Site(name), now: b.siteNow(name), forecasts: map[string]*lookahead.Forecast{}}
	l.contracts = b.Policy.Contracts(l.site)
	for d := range b.Policy.All() {
		if d.Calendar != nil && d.Calendar.Applies(name, l.site) {
			l.calendars = append(l.calendars, d.Calendar)
		}
		l.timed = l.timed || (d.Calendar != nil && d.Calendar.Reduce != nil) || (d.Override != nil && d.Override.Power != nil)
	}
	return l
}

// until lists the spans up to an instant. Without guess they end with the published prices.
func (l *looker) until(end workload.Instant, guess bool) *lookahead.Future {
	f, zone := &lookahead.Future{}, l.site.Location()
	yieldNow, hindsight := l.terms.rule.Yields.At(l.Now)
	var next workload.Instant
	for at := l.Now; at < end; at = next {
		next = market.HourOf(at) + workload.HourMillis
		if at < l.Now+fineSight {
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
		default: // nothing is known: the price stays
			s.Price, s.Guessed, sure = l.now.micro, true, &l.now.micro
		}
		if l.timed {
			s.Cap, _ = l.Policy.SiteCap(l.name, at, sure)
		}
		pay := int64(0) // for power left undrawn
		for _, c := range l.calendars {
			if (c.Reduce == nil || c.Offer != nil) && c.ActiveAt(at, zone) {
				s.Banned = s.Banned || c.Forbidding(config.ActivityMine) || (c.Forbidding(config.ActivityPool) && !l.minesSolo())
				if c.Offer != nil {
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
func (l *looker) price(t *config.Tariff, at workload.Instant) (micro int64, published bool) {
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

// forecast learns from the newest weeks of a feed; nil where it has less than a day.
func (l *looker) forecast(feed string) *lookahead.Forecast {
	f, made := l.forecasts[feed]
	if c := l.View.Curves[feed]; !made {
		end := min(c.Until(), market.HourOf(l.Now)+market.CurveAhead)
		if c = c.Between(max(end, market.HourOf(l.Now))-market.CurvePast, end); len(c.Micro) >= 24 {
			f = lookahead.NewForecast(hourOfDay(c.From), c.Micro, market.NoPrice)
		}
		l.forecasts[feed] = f
	}
	return f
}

// minesSolo reports whether a ban on pools leaves some coin.
func (l *looker) minesSolo() bool {
	for d := range l.Policy.OfKind(config.KindCoin) {
		if market.Solo(l.Policy, workload.CoinName(d.Name)) {
			return true
		}
	}
	return false
}

// modesOf lists how a device of a class could mine, also where a ban holds now.
func (s *stock) modesOf(ci int) lookahead.Device {
	c := &s.classes[ci]
	d := lookahead.Device{Idle: c.idle.Watts}
	for _, o := range c.options {
		price, _, ok := market.Yield(s.Policy, o.Coin, s.View.Quotes, s.Now)
		m := market.MiningMoney(o, price, market.Haircut(s.Policy, o.Coin, s.View.Quotes), c.pue, s.levy(c.site))
		if ok && !o.Trial && o.ID != c.key.fails && m.Watts > d.Idle {
			d.Modes = append(d.Modes, lookahead.Mode{Watts: m.Watts, Gross: min(int64(m.Net()), maxMiningMicro)})
		}
	}
	return d
}
