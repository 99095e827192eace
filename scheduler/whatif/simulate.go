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
	WeekHours = 7 * 24
	// maxPlayed bounds the device-days of one question: a month of 10,000 devices under two policies.
	maxPlayed = 640_000
	// leadIn is how far ahead a period may begin and still be reached by playing from now on.
	leadIn = 2 * dayMillis
)

// stage is the cluster as a question about some hours finds it.
type stage struct {
	service     *Service
	v           *state.View
	now         workload.Instant
	from, until workload.Instant // of the hours that are asked about
	scene       replay.Scene     // without policy and prices
	books       []ledger.Hour    // where the hours are over: the accounts of those and of the weeks before
}

// stage prepares so many plays of the hours between two full ones, to come or past.
func (w *Service) stage(v *state.View, from, until workload.Instant, plays int) (*stage, error) {
	if days := int64(until-from+dayMillis-1) / dayMillis; days*int64(plays*v.Devices.Len()) > maxPlayed {
		return nil, workload.Errorf(workload.Invalid, "%d days of %d devices under %d policies are more than a server decides while you wait", days, v.Devices.Len(), plays).
			Hint("ask for fewer days or variants, or use sluice sim run --history")
	}
	now, wall := part.Now(w.source, v)
	s := &stage{service: w, v: v, now: now, from: from, until: until,
		scene: replay.Scene{Start: v, From: min(now, from), Until: until, Wall: wall, Step: 15 * time.Minute, Again: true, Evenly: true}}
	if from > now+leadIn { // nobody knows what quotas will have left by then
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

// played is the hours that were asked about, under one policy.
type played struct {
	hours     []replay.Hour
	unkept    *replay.Unkept
	published workload.Instant // until which energy has published prices
	coins     bool             // all coins have the prices of their hours; else today's
}

// play decides the hours under a policy. readable is that policy without the feeds that the
// caller may not have read. Coins earn factor times as much.
func (s *stage) play(ctx context.Context, policy, readable *config.Set, factor workload.PPM) (played, error) {
	scene, p := s.scene, played{published: s.until + leadIn, coins: true}
	scene.Policy = s.v.Acting(policy)
	scene.Prices = replay.Prices{Energy: map[string]market.Curve{}, Others: map[string][]market.Observation{}}
	for d := range policy.OfKind(config.KindSite) {
		for _, t := range policy.Contracts(d.Site) {
			if _, read := scene.Prices.Energy[t.Feed]; t.Feed != "" && !read {
				c, published := s.energy(policy, readable, t.Feed)
				scene.Prices.Energy[t.Feed], p.published = c, min(p.published, published)
			}
		}
	}
	for d := range policy.OfKind(config.KindCoin) {
		if list := s.booked(d); len(list) > 0 {
			coin := *d.Coin
			coin.Hashprice, coin.Price, coin.Difficulty, d.Coin = &config.FeedRef{Feed: "booked/" + d.Name}, nil, nil, &coin
			coin.Merged = nil // The booked price includes them.
			scene.Prices.Others[d.Coin.Hashprice.Feed] = list
			scene.Policy = scene.Policy.With(config.Edit{Put: &d}, config.Edit{Put: &config.Document{Kind: config.KindFeed, Name: d.Coin.Hashprice.Feed, Feed: &config.Feed{}}})
			continue
		}
		for _, ref := range d.Coin.Earns() {
			if ref != nil && scene.Prices.Others[ref.Feed] == nil {
				list, told := s.coin(readable, ref.Feed, factor)
				scene.Prices.Others[ref.Feed], p.coins = list, p.coins && told
			}
		}
	}
	if s.from >= s.now {
		scene.Prices.Published = p.published
	}
	// Other questions get their turn between the hours.
	done := func() {}
	defer func() { done() }()
	out, err := replay.Play(scene, replay.Sluice, func() (err error) {
		done()
		if done, err = s.service.Acquire(ctx); err != nil {
			done = func() {}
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

// nextHour is the first full hour from an instant on.
func nextHour(at workload.Instant) workload.Instant {
	return market.HourOf(at + workload.HourMillis - 1)
}

// days adds a play up by the day.
func (p played) days(zone *time.Location) (out []state.PlayedDay) {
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
