package whatif

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/ledger"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/scheduler/part"
	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

const (
	// WeekHours is the number of hours in a week.
	WeekHours = 7 * 24
	// maxDeviceDays limits one question to a month of 10,000 devices under two policies.
	maxDeviceDays = 640_000
	// leadIn is the furthest start of a period that is reached by simulating from the present.
	leadIn = 2 * dayMillis
)

// simulation holds the fleet, the jobs and the period of one question. It can run under several
// policies.
type simulation struct {
	service     *Service
	v           *state.View
	now         workload.Instant
	from, until workload.Instant // They bound the hours of the question.
	scene       replay.Scene     // Each run adds its policy and prices.
	books       []ledger.Hour    // For past hours, it holds their accounts and those of the weeks before.
}

// newSimulation prepares the past or future hours between two full hours. It refuses a question
// whose number of runs would take too long.
func (w *Service) newSimulation(v *state.View, from, until workload.Instant, runs int) (*simulation, error) {
	if days := int64(until-from+dayMillis-1) / dayMillis; days*int64(runs*v.Devices.Len()) > maxDeviceDays {
		return nil, workload.Errorf(workload.Invalid, "%d days of %d devices under %d policies are more than a server decides while you wait", days, v.Devices.Len(), runs).
			Hint("ask for fewer days or variants, or use sluice sim run --history")
	}
	now, wall := part.Now(w.source, v)
	s := &simulation{service: w, v: v, now: now, from: from, until: until,
		scene: replay.Scene{Start: v, From: min(now, from), Until: until, Wall: wall, Step: 15 * time.Minute, Again: true, Evenly: true}}
	if from > now+leadIn { // The quotas of that time are unknown.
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
		return s, nil
	}
	for _, id := range v.JobIDs() {
		if j, ok := replay.JobOf(v, v.Jobs.Ref(id), from); ok && j.At < until {
			s.scene.Jobs = append(s.scene.Jobs, j)
		}
	}
	slices.SortStableFunc(s.scene.Jobs, func(a, b replay.Job) int { return cmp.Compare(a.At, b.At) })
	var err error
	s.scene.Again = false
	s.scene.Start, err = replay.Fleet(replay.NodesOf(v), from)
	return s, err
}

// result is the outcome of a simulation under one policy.
type result struct {
	hours     []replay.Hour
	unkept    *replay.Unkept
	published workload.Instant // It is the end of the published energy prices.
	coins     bool             // It is false if today's price stands in for a coin.
}

// run decides the hours under a policy. readable is that policy without the feeds that the caller
// may not read. Coins earn factor times as much.
func (s *simulation) run(ctx context.Context, policy, readable *config.Set, factor workload.PPM) (result, error) {
	scene, p := s.scene, result{published: s.until + leadIn, coins: true}
	scene.Policy = s.v.Acting(policy)
	scene.Prices = replay.Prices{Energy: map[string]market.Curve{}, Others: map[string][]market.Observation{}}
	for d := range policy.OfKind(config.KindSite) {
		for _, t := range policy.Contracts(d.Site) {
			if _, read := scene.Prices.Energy[t.Feed]; t.Feed != "" && !read {
				c, published := s.energyPrices(policy, readable, t.Feed)
				scene.Prices.Energy[t.Feed], p.published = c, min(p.published, published)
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
				list, known := s.coinPrices(readable, ref.Feed, factor)
				scene.Prices.Others[ref.Feed], p.coins = list, p.coins && known
			}
		}
	}
	if s.from >= s.now {
		scene.Prices.Published = p.published
	}
	// Other questions get the slot between the hours.
	release := func() {}
	defer func() { release() }()
	out, err := replay.Play(scene, replay.Sluice, func() (err error) {
		release()
		if release, err = s.service.Acquire(ctx); err != nil {
			release = func() {}
		}
		return cmp.Or(err, ctx.Err())
	})
	if err != nil {
		return p, err
	}
	p.unkept = out.Unkept
	p.hours = slices.DeleteFunc(out.Hours, func(h replay.Hour) bool { return h.At < s.from })
	return p, nil
}

// nextHour returns the first full hour at or after an instant.
func nextHour(at workload.Instant) workload.Instant {
	return market.HourOf(at + workload.HourMillis - 1)
}

// days sums a result by the day.
func (p result) days(zone *time.Location) (out []state.PlayedDay) {
	for _, hours := range replay.Days(p.hours, zone) {
		t := replay.Total(hours)
		day := state.PlayedDay{At: hours[0].At, Revenue: t.Revenue(), Cost: t.Cost(), WattHours: t.WattHours, Unpriced: t.Unpriced,
			Estimated: hours[len(hours)-1].At >= p.published, Binds: map[string]int64{}}
		for _, h := range hours {
			for _, name := range h.Binds {
				day.Binds[name]++
			}
		}
		out = append(out, day)
	}
	return out
}
