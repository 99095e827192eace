package whatif

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/scheduler/replay/sample"
	"github.com/sluice-project/sluice/workload"
)

const (
	// WeekHours is the number of hours in a week.
	WeekHours = 7 * 24
	// maxLeadIn is how far ahead a period may begin for the time until then to be simulated too.
	maxLeadIn = 2 * dayMillis
)

// baseState is the cluster's state and clocks when a request arrives. All its simulations begin from it.
type baseState struct {
	service   *Service
	v         *state.View
	now, wall workload.Instant

	// withWeek sets the recorded demand, and a phrase for people that names it.
	week    replay.Week
	assumes string
	sample  *sample.Sample // It is nil if the whole fleet plays.
	// fleetDailyJobs counts the arrivals of a mean day, before any sample.
	fleetDailyJobs int64
	excerpts       replay.Excerpts // It is nil if all days are played.
}

func (w *Service) captureBaseState(v *state.View) baseState {
	now, _ := part.Now(w.source, v)
	return baseState{service: w, v: v, now: now, wall: w.wall()}
}

// simulation holds the fleet, the jobs and the period of one question. It can run under several
// policies.
type simulation struct {
	baseState
	from, until workload.Instant // They bound the period of the question.
	scene       replay.Scene     // Each run adds its policy and prices.
	books       []ledger.Hour    // For a past period, these are the ledger's hours of it and of the weeks before.
}

func (s *simulation) period() workload.Window { return workload.Window{From: s.from, Until: s.until} }

// roundDelay returns the simulated delay between a job's arrival or end and the next scheduling round. It is the
// shortest delay at which even a busy queue needs few rounds.
func roundDelay(v *state.View, from, until workload.Instant) time.Duration {
	rounds := time.Duration(min(quickDeviceHours/(v.Devices.Len()+v.Jobs.Len()+1), 3000))
	for _, step := range []time.Duration{time.Second, 10 * time.Second, time.Minute, 5 * time.Minute} {
		if until.Sub(from) <= rounds*step {
			return step
		}
	}
	return 15 * time.Minute
}

// newSimulation prepares the simulation of a past or future period, which begins now or at a full hour. runs
// is how often the caller will run it, and serves only to refuse requests that are too large.
func (p baseState) newSimulation(from, until workload.Instant, runs int) (*simulation, error) {
	w, v, now := p.service, p.v, p.now
	if err := p.checkSize(from, until, runs); err != nil {
		return nil, err
	}
	s := &simulation{baseState: p, from: from, until: until,
		scene: replay.Scene{Start: v, From: min(now, from), Until: until, Wall: p.wall, Step: roundDelay(v, from, until), Traced: true}}
	if from > now+maxLeadIn { // The quotas of that time are unknown.
		s.scene.From, s.scene.Alone = from, true
		return s, nil
	}
	w.source.Book(func(b *ledger.Book) {
		if b != nil {
			s.scene.Past = slices.DeleteFunc(b.HoursSince(s.scene.From-367*dayMillis), func(h ledger.Hour) bool { return h.At >= s.scene.From })
			if from < now {
				s.books = b.HoursSince(from - market.CurvePast)
			}
		}
	})
	if from >= now {
		s.scene.Last = w.source.Round().Round
		return s, nil
	}
	s.scene.Jobs = replay.JobsIn(v, maps.Collect(v.Jobs.Refs()), from, until)
	var err error
	s.scene.Start, err = replay.FleetOf(v, from)
	return s, err
}

// simulationResult is the outcome of a simulation under one policy.
type simulationResult struct {
	hours             []replay.Hour
	leadInHours       []replay.Hour // These are the hours between now and the start of the period.
	trace             *replay.Trace
	brokenReservation *replay.Unkept
	publishedUntil    workload.Instant // It is the end of the published energy prices.
	coinPricesKnown   bool             // It is false if a coin's current price replaces unknown later ones.
}

// run simulates the period under a policy. readable is that policy without the feeds that the caller may not
// read. The revenue of mining is multiplied by coinFactor.
func (s *simulation) run(ctx context.Context, policy, readable *config.Set, coinFactor workload.PPM) (simulationResult, error) {
	scene, p := s.scene, simulationResult{publishedUntil: s.until + maxLeadIn, coinPricesKnown: true}
	scene.Policy = s.v.EffectiveOf(policy).Set
	scene.Prices = replay.Prices{Energy: map[string]market.Curve{}, Others: map[string][]market.Observation{}}
	for d := range policy.OfKind(config.KindSite) {
		for _, t := range policy.Contracts(d.Site) {
			for _, feed := range t.Feeds() {
				if _, read := scene.Prices.Energy[feed]; !read {
					c, published := s.energyPrices(policy, readable, feed)
					scene.Prices.Energy[feed], p.publishedUntil = c, min(p.publishedUntil, published)
				}
			}
		}
	}
	for d := range policy.OfKind(config.KindCoin) {
		if list := s.bookedHashprices(d); len(list) > 0 {
			coin := *d.Coin
			coin.Hashprice, coin.Price, coin.Difficulty, d.Coin = &config.FeedRef{Feed: "booked/" + d.Name}, nil, nil, &coin
			coin.Merged = nil // The booked price includes them.
			scene.Prices.Others[d.Coin.Hashprice.Feed] = list
			scene.Policy = scene.Policy.With(config.Edit{Put: &d}, config.Edit{Put: &config.Document{Kind: config.KindFeed, Name: d.Coin.Hashprice.Feed, Feed: &config.Feed{}}})
			continue
		}
		for _, ref := range d.Coin.Earns() {
			if ref != nil && scene.Prices.Others[ref.Feed] == nil {
				list, known := s.coinPrices(readable, ref.Feed, coinFactor)
				scene.Prices.Others[ref.Feed], p.coinPricesKnown = list, p.coinPricesKnown && (known || len(list) == 0)
			}
		}
	}
	if s.from >= s.now {
		scene.Prices.Published = p.publishedUntil
	}
	if s.sample != nil {
		scene.Policy = s.sample.Policy(scene.Policy)
	}
	played := progressOf(ctx)
	played.expect(s.playedMillis(scene.From, scene.Until))
	// The semaphore is released after each simulated hour, so that other requests need not wait long.
	release := func() {}
	defer func() { release() }()
	out, err := s.excerpts.Play(scene, func() (err error) {
		release()
		played.done.Add(workload.HourMillis)
		if release, err = s.service.Acquire(ctx); err != nil {
			release = func() {}
		}
		return cmp.Or(err, ctx.Err())
	})
	if err != nil {
		return p, err
	}
	if s.sample != nil {
		s.sample.Enlarge(out, policy)
	}
	first := slices.IndexFunc(out.Hours, func(h replay.Hour) bool { return h.At >= market.HourOf(s.from) })
	p.brokenReservation, p.trace, p.leadInHours, p.hours = out.Unkept, out.Trace, out.Hours[:first], out.Hours[first:]
	return p, nil
}

// nextHour returns the first full hour at or after an instant.
func nextHour(at workload.Instant) workload.Instant {
	return market.HourOf(at + workload.HourMillis - 1)
}

// miningMillis returns the device-milliseconds of mining.
func (p simulationResult) miningMillis() (sum int64) {
	for _, h := range p.hours {
		sum += h.Mining
	}
	return sum
}

// dailyTotals returns the simulation's totals for each calendar day in a time zone.
func (p simulationResult) dailyTotals(zone *time.Location) (out []state.PlayedDay) {
	for _, hours := range replay.Days(p.hours, zone) {
		out = append(out, p.sumDay(hours))
	}
	return out
}

// sumDay adds up the revenue, cost and energy of one day's simulated hours.
func (p simulationResult) sumDay(hours []replay.Hour) state.PlayedDay {
	t := replay.Total(hours)
	day := state.PlayedDay{At: hours[0].At, Revenue: t.Revenue(), Cost: t.Cost(), WattHours: t.WattHours, Unpriced: t.Unpriced,
		Estimated: hours[len(hours)-1].At >= p.publishedUntil, Binds: map[string]int64{}}
	for _, h := range hours {
		for _, name := range h.Binds {
			day.Binds[name]++
		}
	}
	return day
}
