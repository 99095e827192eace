package whatif

import (
	"cmp"
	"reflect"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/tariff"
	"github.com/sluice-project/sluice/workload"
)

// feedReader returns a function that reads a feed's constant or file at any instant, and the time of
// the feed's last value.
func (s *simulation) feedReader(readable *config.Set, name string) (read func(at workload.Instant) (market.Observation, bool), last workload.Instant) {
	f := readable.Feed(name)
	var docs []config.Document
	for d := range readable.All() {
		if d.Kind != config.KindFeed || (f != nil && (d.Name == name || d.Name == f.FX)) {
			docs = append(docs, d)
		}
	}
	subset := config.NewSet(docs...)
	read = func(at workload.Instant) (market.Observation, bool) {
		for _, r := range s.service.source.ReadAhead(subset, at) {
			if r.Feed == name {
				return r.Observation, r.Err == nil && r.Known()
			}
		}
		return market.Observation{}, false
	}
	for _, at := range []workload.Instant{s.until + 2*maxLeadIn, s.until, s.now} { // An exchange rate may not reach that far.
		if o, ok := read(at); ok {
			return read, o.At
		}
	}
	return read, 0
}

// energyPrices returns a feed's hourly prices around the simulated period, and the end of the known prices. An
// unpublished hour repeats the price of a week before, or else of a day before, or else the current one.
func (s *simulation) energyPrices(policy, readable *config.Set, name string) (c market.Curve, published workload.Instant) {
	read, last := s.feedReader(readable, name)
	key := config.Key{Kind: config.KindFeed, Name: name}
	var logged market.Curve
	if was, _ := s.v.Policy.Get(key); was.Feed != nil {
		if is, _ := policy.Get(key); was.Equal(is) {
			logged = s.v.Curves[name]
		}
	}
	today, fresh := s.v.Quotes.Fresh(policy, name, s.now)
	if o, ok := read(s.now); ok {
		today, fresh = market.Quote{Observation: o}, !(market.Quote{Observation: o}).Stale(policy.Feed(name), s.now)
	}
	c.From, published = market.HourOf(min(s.now, s.from))-market.CurvePast, market.HourOf(s.now)+workload.HourMillis
	for at := c.From; at < s.until+maxLeadIn; at += workload.HourMillis {
		micro, known := logged.At(at)
		if !known {
			micro, known = s.bookedEnergyPrice(name, at)
		}
		before := at < s.scene.From-WeekHours*workload.HourMillis && at < last-WeekHours*workload.HourMillis // Only forecasts would use it.
		if !known && at <= last && !before {
			micro, known = 0, true
			for quarter := range workload.Instant(4) {
				o, ok := read(at + quarter*workload.HourMillis/4)
				micro, known = micro+o.Value, known && ok
			}
			micro = workload.MulDiv(micro, 1, 4, workload.Up)
		}
		n := len(c.Micro)
		switch {
		case known:
			published = max(published, at+workload.HourMillis)
		case !fresh || at < market.HourOf(s.now):
			micro = market.NoPrice
		case at > s.now && c.Micro[n-WeekHours] != market.NoPrice:
			micro = c.Micro[n-WeekHours]
		case at > s.now && c.Micro[n-24] != market.NoPrice:
			micro = c.Micro[n-24]
		default:
			micro = today.Value
		}
		c.Micro = append(c.Micro, micro)
	}
	return c, published
}

// coinPrices returns the values of one of a coin's feeds, multiplied by factor. known is false if the feed
// ends too early, so that its last value is used for the later days.
func (s *simulation) coinPrices(readable *config.Set, name string, factor workload.PPM) (list []market.Observation, known bool) {
	read, last := s.feedReader(readable, name)
	add := func(o market.Observation, at workload.Instant) {
		o.At = at
		list = append(list, o.Times(factor))
	}
	if o, ok := read(s.now); ok && !(market.Quote{Observation: o}).Stale(readable.Feed(name), s.now) {
		add(o, 0)
	} else if q, fresh := s.v.Quotes.Fresh(s.v.Policy, name, s.now); fresh {
		add(q.Observation, 0)
	} else if _, held := market.HeldUntil(s.v.Effective(), s.v.Quotes, name, s.now); held {
		add(q.Observation, 0)
	}
	for at := market.HourOf(s.scene.From); at < s.until && at <= last; at += workload.HourMillis {
		if o, ok := read(at); ok {
			add(o, at)
		}
	}
	return list, last > s.until-dayMillis
}

// bookedHashprices returns the hashprices that the ledger recorded for a coin in the period's past hours. It
// returns nil if the simulated policy prices the coin from other feeds than the policy in force.
func (s *simulation) bookedHashprices(coin config.Document) (list []market.Observation) {
	name := workload.CoinName(coin.Name)
	if was := s.v.Policy.Coin(name); was == nil || !reflect.DeepEqual(was.Earns(), coin.Coin.Earns()) || !reflect.DeepEqual(was.Block, coin.Coin.Block) {
		return nil
	}
	for _, h := range s.books {
		if i := slices.IndexFunc(h.Means, func(m ledger.Mean) bool { return m.Coin == name }); i >= 0 && h.At >= s.from {
			list = append(list, market.Observation{At: h.At, Unit: market.UnitHashprice, Value: h.Means[i].Micro, Scale: h.Means[i].Scale})
		}
	}
	return list
}

// bookedEnergyPrice recovers an energy feed's value from the ledger, for an hour that is older than the feed's
// stored curve. The value is the recorded price less the tariff's surcharges.
func (s *simulation) bookedEnergyPrice(feed string, at workload.Instant) (micro int64, known bool) {
	i, found := slices.BinarySearchFunc(s.books, at, func(h ledger.Hour, at workload.Instant) int { return cmp.Compare(h.At, at) })
	if !found || at >= market.HourOf(s.now)-market.CurvePast {
		return 0, false
	}
	policy := s.v.Effective()
	for _, m := range s.books[i].Means {
		if site := s.v.Policy.Site(m.Site); site != nil {
			if t := policy.TariffAt(site, at); slices.Equal(t.Feeds(), []string{feed}) {
				adders := tariff.RatesOf(t, site.Location()).Price(at, func(string) (int64, bool) { return 0, true })
				return workload.MulDiv(m.Micro-adders.MicroPerKWh, int64(workload.One), int64(workload.One+t.Tax), workload.Down), true
			}
		}
	}
	return 0, false
}

// knownPrices reports whether the simulations had all prices of energy, and those of all coins that they mined.
func knownPrices(until workload.Instant, runs ...simulationResult) (energy, coins bool) {
	energy, coins = true, true
	for _, p := range runs {
		energy, coins = energy && p.publishedUntil >= until, coins && (p.coinPricesKnown || p.miningMillis() == 0)
	}
	return energy, coins
}

// describePrices returns a phrase for people that names the prices that the simulations had to estimate.
func describePrices(until workload.Instant, runs ...simulationResult) string {
	energy, coins := knownPrices(until, runs...)
	switch {
	case energy && coins:
		return "known prices"
	case energy:
		return "today's coin prices"
	case coins:
		return "estimated energy prices"
	}
	return "estimated energy prices and today's coin prices"
}
