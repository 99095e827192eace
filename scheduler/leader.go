package scheduler

import (
	"context"
	"encoding/json"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/sluice-project/sluice/scheduler/api"
	"github.com/sluice-project/sluice/scheduler/decide/solve"
	"github.com/sluice-project/sluice/scheduler/desk"
	"github.com/sluice-project/sluice/scheduler/feed"
	"github.com/sluice-project/sluice/scheduler/replica"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// follow runs the leader's duties whenever this server leads, and ends them at
// once when it no longer does.
func (s *Server) follow(ctx context.Context) error {
	for {
		leader, changed := s.replica.LeaderChanged()
		if leader.ID != s.conf.ID || !s.replica.IsLeader() {
			select {
			case <-ctx.Done():
				return ctx.Err()
			case <-changed:
			case <-time.After(100 * time.Millisecond):
			}
			continue
		}
		term, cancel := context.WithCancel(ctx)
		go func() {
			defer cancel()
			for s.replica.IsLeader() && term.Err() == nil {
				_, moved := s.replica.LeaderChanged()
				select {
				case <-term.Done():
				case <-moved:
				case <-time.After(50 * time.Millisecond):
				}
			}
		}()
		err := s.lead(term)
		cancel()
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil && term.Err() == nil {
			s.log.Error("a duty of the leader ended", "err", err)
			time.Sleep(200 * time.Millisecond)
		}
	}
}

// lead is one term. Before it acts on its state it applies all that was
// committed before it.
func (s *Server) lead(ctx context.Context) error {
	if err := s.replica.Barrier(ctx); err != nil {
		return err
	}
	if err := s.raiseSchema(ctx); err != nil {
		return err
	}
	if _, _, err := s.Propose(ctx, state.Command{Actor: "server/" + s.conf.ID, Server: s.announcement()}); err != nil {
		return err
	}
	s.progress.forget()
	s.usage.forget()
	s.arrivals.forget()
	s.hub.lead()
	defer s.hub.depose()
	s.log.Info("leads", "server", s.conf.ID, "index", s.machine.View().Index)
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return s.policy.follow(ctx) })
	g.Go(func() error { return s.observe(ctx) })
	g.Go(func() error { return s.decide(ctx) })
	g.Go(func() error { return s.insert(ctx) })
	g.Go(func() error { return s.dispatch(ctx) })
	g.Go(func() error { return s.watchLiveness(ctx) })
	g.Go(func() error { return s.recordSaves(ctx) })
	g.Go(func() error { return s.followSchema(ctx) })
	g.Go(func() error { return s.recordTargets(ctx) })
	g.Go(func() error { return s.noteIncidents(ctx) })
	g.Go(func() error { return s.recordDraws(ctx) })
	g.Go(func() error { return s.notify(ctx) })
	g.Go(func() error { return s.keepBackups(ctx) })
	return g.Wait()
}

// resendFor outlasts an election, in which a replica itself waits for the next
// leader.
const resendFor = 1500 * time.Millisecond

// Propose commits a command and returns its index and result. A command that
// was committed and refused is returned as an error.
func (s *Server) Propose(ctx context.Context, c state.Command) (uint64, state.Result, error) {
	ctx, span := s.traces.Start(ctx, "propose")
	index, r, err := s.propose(ctx, c)
	span.Count("log_index", int64(index))
	span.End(err)
	return index, r, err
}

func (s *Server) propose(ctx context.Context, c state.Command) (uint64, state.Result, error) {
	if s.wall.look() > 0 {
		return 0, state.Result{}, s.wall.trouble()
	}
	if s.machine.View().AtVersion4() { // an older server could not read it
		c.Via = state.Via{}
	}
	c.Version = c.Needs()
	if c.Wall == 0 {
		c.Wall = Wall()
	}
	if c.At == 0 {
		c.At = s.clock.Now()
	}
	data, err := state.Encode(c)
	if err != nil {
		return 0, state.Result{}, err
	}
	index, out, err := s.replica.Propose(ctx, data)
	// A leader that dies with a command in its hands leaves its fate unknown.
	// With a request id it can be sent again, as the state takes each id once.
	for giveUp := time.Now().Add(resendFor); err != nil && c.Request != "" && workload.KindOf(err) == workload.Unavailable &&
		ctx.Err() == nil && time.Now().Before(giveUp); {
		select {
		case <-ctx.Done():
		case <-time.After(20 * time.Millisecond):
			index, out, err = s.replica.Propose(ctx, data)
		}
	}
	if err != nil {
		return 0, state.Result{}, err
	}
	var r state.Result
	if err := json.Unmarshal(out, &r); err != nil {
		return index, r, workload.Errorf(workload.Internal, "cannot read the result of entry %d: %w", index, err)
	}
	return index, r, r.Err()
}

// marketNow is the market clock, never behind the log's.
func (s *Server) marketNow(v *state.View) workload.Instant { return desk.MarketAt(v, s.clock.Now()) }

// now reads all clocks for a decision on a view.
func (s *Server) now(v *state.View) desk.Now {
	return desk.Now{Steady: s.hub.steady(), Real: Wall(), Market: s.marketNow(v), Speed: s.clock.Speed()}
}

// observe polls the feeds and proposes what changed, with the energy prices
// that follow.
func (s *Server) observe(ctx context.Context) error {
	// A quarter of a market hour, but at least ten times a second is of no use
	// and less than once a second too slow.
	every := min(max(15*time.Minute/time.Duration(s.clock.Speed()), 100*time.Millisecond), time.Second)
	tick := time.NewTicker(every)
	defer tick.Stop()
	s.noteFeeds(nil)   // those of an earlier term are over
	var late time.Time // when hours without a price were looked at
	for {
		changed := s.machine.Changed()
		v := s.machine.View()
		now := s.marketNow(v)
		readings := s.noteFeeds(feed.Convert(v.Policy, v.Quotes, s.poller.Poll(ctx, v.Policy, now), now))
		if cmd, some := desk.Quotes(v, readings, now); some {
			if _, _, err := s.Propose(ctx, cmd); err != nil && ctx.Err() == nil {
				s.log.Warn("quotes were not committed", "err", err)
			}
		}
		if time.Since(late) >= lateEvery {
			late = time.Now()
			if err := s.priceLate(ctx, v, now); err != nil && ctx.Err() == nil {
				s.log.Warn("late prices were not committed", "err", err)
			}
		}
		// A new policy wakes the feeds early; other changes do not concern them.
		for waiting := true; waiting; {
			select {
			case <-ctx.Done():
				return ctx.Err()
			case <-tick.C:
				waiting = false
			case <-changed:
				changed = s.machine.Changed()
				waiting = s.machine.View().Revision == v.Revision
			}
		}
	}
}

// decide runs the global round at every change and, since dwell, calendars and
// tariffs move with the clock alone, now and then without one.
func (s *Server) decide(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-s.begun:
	}
	var warm *solve.Warm
	for {
		s.insertArrivals(ctx) // what fits need not be decided
		changed := s.machine.Changed()
		begun := time.Now()
		var r api.RoundInfo
		within, span := s.traces.Start(ctx, "decide")
		r, warm = s.round(s.machine.View(), warm)
		err := s.carryOut(within, r)
		span.End(err)
		if err != nil {
			return err
		}
		last := time.Now()
		rest := func(changed, hurried bool) time.Duration {
			return desk.RestAfter(last.Sub(begun), changed, hurried) - time.Since(last)
		}
		if !waitFor(ctx, changed, rest(false, false)) || !waitFor(ctx, nil, rest(true, true)) || !waitFor(ctx, s.arrivals.waiting, rest(true, false)) {
			return ctx.Err()
		}
	}
}

// waitFor waits until something happens or some time has passed; it reports false
// where ctx ended first.
func waitFor(ctx context.Context, happens <-chan struct{}, limit time.Duration) bool {
	late := time.NewTimer(limit)
	defer late.Stop()
	select {
	case <-ctx.Done():
		return false
	case <-happens:
	case <-late.C:
	}
	return true
}

// round is one decision. Its Round is nil where nothing may be decided, or nothing
// could.
func (s *Server) round(v *state.View, warm *solve.Warm) (api.RoundInfo, *solve.Warm) {
	start := time.Now()
	r, next, err := desk.Decide(v, warm, s.now(v))
	if err != nil {
		s.log.Error("nothing was decided", "err", err)
	}
	if r == nil {
		return api.RoundInfo{}, next
	}
	info := api.RoundInfo{Round: r, Micros: time.Since(start).Microseconds()}
	s.setRound(info)
	return info, next
}

// proposePlan commits what was decided, in several commands where one cannot hold it.
func (s *Server) proposePlan(ctx context.Context, v *state.View, cmd state.Command) (all state.Result, err error) {
	if cmd.Plan == nil {
		_, all, err = s.Propose(ctx, cmd)
		return all, err
	}
	for _, piece := range desk.Pieces(cmd.Plan, v, replica.MaxCommand/2) {
		cmd.Plan = piece
		_, result, err := s.Propose(ctx, cmd)
		all.Refused = append(all.Refused, result.Refused...)
		if err != nil {
			return all, err
		}
	}
	return all, nil
}

// carryOut proposes what a round changes, and opens what it leaves to jobs that
// arrive.
func (s *Server) carryOut(ctx context.Context, r api.RoundInfo) error {
	var plan state.Plan
	var changes bool
	if r.Round != nil {
		plan, changes = r.Round.Plan()
		plan.Micros = r.Micros
	}
	s.arrivals.mu.Lock()
	defer s.arrivals.mu.Unlock()
	v := s.machine.View()
	cmd, some := s.arrivals.rounds.CarryOut(r.Round, &plan, changes, v, s.now(v))
	if !some {
		return nil
	}
	result, err := s.proposePlan(ctx, v, cmd)
	s.arrivals.rounds.Done(result, err)
	if err != nil {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		s.log.Warn("a plan was not committed", "err", err)
		return nil
	}
	if len(result.Refused) > 0 {
		s.log.Info("parts of a plan no longer applied", "parts", len(result.Refused), "first", result.Refused[0].Text)
	}
	s.arrivals.insert(ctx, s)
	return nil
}
