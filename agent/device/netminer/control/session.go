package control

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/agent/minerapi"
	"github.com/sluice-project/sluice/workload"
)

// Session is the workload of a grant on a miner that mines by itself: it sets
// pool and power and wakes the device, watches that it goes on working for
// that pool, and puts it to sleep when it is told to end. It
// steers one machine: when another answers at the address, it ends without a word. It runs in the agent's pilot,
// or under a shim of its own, which enforce the lease though the agent be dead.
type Session struct {
	Miner *Miner
	Pools []PoolSetting
	Power int64 // target in watts; 0 leaves it
	// API is a loopback address for figures, in the form that the agent asks
	// miners for; Token is what it must show.
	API, Token string
	Every      time.Duration // between looks; default 15 s, and calmer where all is well
	Watch      Watch
	// Grace is how long the device may take to hear that it shall sleep at the end.
	// Whether it does, the agent sees, which reads it anyway.
	Grace time.Duration // default 8 s, within the grace of miners
	// Relieved reports whether another process takes the device over, which then gets no order
	// at the end; nil: none ever does.
	Relieved func() bool
	Log      *slog.Logger
}

// maxPoolResets is how often the device may be found at another pool before this
// process gives up: somebody else is at the levers. After strayMemory without one, the count
// begins anew: a machine comes back from each repair with the workshop's pool.
const maxPoolResets, poolResetWindow = 3, time.Hour

// A device that has done as ordered for calmLooks looks is looked at calmer times as seldom:
// the agent reads it anyway, and a hall has a thousand.
const steadyChecks, steadySlowdown = 4, 4

// Run steers until the context ends, and returns after the device has been told
// to sleep. An error means that the device does not do what was ordered; it has
// been told to sleep then too, unless it refuses the login.
func (s *Session) Run(ctx context.Context) error { return s.Within(context.WithoutCancel(ctx), ctx) }

// Within is Run for a process that steers other devices as well: nothing more is asked
// of this one once life has ended.
func (s *Session) Within(lifetime, ctx context.Context) error {
	if s.Every <= 0 {
		s.Every = 15 * time.Second
	}
	if s.Grace <= 0 {
		s.Grace = 8 * time.Second
	}
	if s.Log == nil {
		s.Log = slog.New(slog.DiscardHandler)
	}
	s.Miner.Log = s.Log
	var stats statsCache
	if s.API != "" {
		api, err := minerapi.Listen(s.API, s.Token)
		if err != nil {
			return workload.Errorf(workload.Unavailable, "figures: %w", err)
		}
		serving, stop := context.WithCancel(lifetime)
		var wg sync.WaitGroup
		defer wg.Wait()
		defer stop()
		wg.Go(func() { api.Serve(serving, s.Log, stats.summary) })
	}
	err := MarkLoginError(s.supervise(ctx, &stats))
	switch {
	case errors.Is(err, ErrAnother):
		s.Log.Info(ErrAnother.Error())
		return nil
	case s.Relieved != nil && s.Relieved():
		s.Log.Info("relieved")
		return nil
	case s.Miner.released():
		s.Log.Info("the machine was released")
		return nil
	case IsLoginError(err):
		return err // the order to sleep would be refused as well, and some devices lock out who goes on
	}
	// The end of the grant, whatever brought it: a context of its own.
	end, cancel := context.WithTimeout(lifetime, s.Grace)
	defer cancel()
	sleepErr := s.Miner.Send(end, Sleep())
	for answerLost(sleepErr) && sleepFor(end, time.Second) == nil {
		sleepErr = s.Miner.Send(end, Sleep()) // busy devices refuse now and then
	}
	switch {
	case sleepErr == nil:
		s.Log.Info("told to sleep")
	case errors.Is(sleepErr, ErrAnother):
		s.Log.Info(ErrAnother.Error())
		return err
	case s.Miner.answerLost:
		s.Log.Info("told to sleep; its answer has not come")
		return err
	default:
		s.Log.Error("not put to sleep", "error", sleepErr)
	}
	return errors.Join(err, sleepErr)
}

// apply gives the order. A machine that does not answer before anything was written gets as long
// as the order may take: it restarts, or is on its way to another address.
func (s *Session) apply(ctx context.Context, stats *statsCache) error {
	order := Order{Asleep: new(false), Pools: s.Pools, Power: s.Power, OwnPower: true}
	for end := time.Now().Add(s.Watch.withDefaults().Within); ; {
		out, err := s.Miner.Apply(ctx, order, s.Watch)
		if out.Warning != "" {
			s.Log.Warn(out.Warning)
		}
		switch {
		case ctx.Err() != nil:
			return nil // told to end before it was up
		case err == nil:
			s.Log.Info("steered", "changed", out.Changed)
			stats.store(out.Report)
			return nil
		case !answerLost(err) || out.Changed || time.Now().After(end):
			return err
		}
		if sleepFor(ctx, s.Every) != nil {
			return nil
		}
	}
}

func (s *Session) supervise(ctx context.Context, stats *statsCache) error {
	if err := s.apply(ctx, stats); err != nil {
		return err
	}
	resets, steady, lastReset := 0, 0, time.Time{}
	for {
		pause := s.Every
		if steady >= steadyChecks {
			pause *= steadySlowdown
		}
		if sleepFor(ctx, pause) != nil {
			return nil
		}
		now, err := s.Miner.readStatus(ctx)
		if err != nil {
			steady = 0
			stats.clear()
			continue // unreachable is unknown, not failed; the lease bounds it
		}
		stats.store(now)
		missing := (Order{Pools: s.Pools}).discrepancy(now, now)
		if missing == "" {
			steady++
			continue
		}
		steady = 0
		if s.Miner.released() {
			return nil
		}
		if err := s.Miner.confirm(ctx, false); errors.Is(err, ErrAnother) {
			return err
		}
		if missing != wrongPool {
			continue // the agent has one that sleeps woken at its turn
		}
		if time.Since(lastReset) > poolResetWindow {
			resets = 0
		}
		if resets, lastReset = resets+1, time.Now(); resets > maxPoolResets {
			return workload.Errorf(workload.Conflict, "%s was set to another pool %d times: somebody else steers it", s.Miner.Host, resets)
		}
		s.Log.Warn("the device works for another pool; it is set back", "times", resets)
		if err := s.apply(ctx, stats); err != nil {
			return err
		}
	}
}

// statsCache serves what the device says as the API of a miner.
type statsCache struct {
	mu     sync.Mutex
	report parse.Report
	known  bool
}

func (f *statsCache) store(r parse.Report) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.report, f.known = r, true
}

// clear drops figures that have grown old: the watchdog would take them for a miner that hangs.
func (f *statsCache) clear() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.report, f.known = parse.Report{}, false
}

// summary gives the device's own figures the shape of a miner's.
func (f *statsCache) summary(time.Time) minerapi.Summary {
	f.mu.Lock()
	report, known := f.report, f.known
	f.mu.Unlock()
	s := minerapi.Summary{Restricted: true, Kind: "miner", UA: "sluice-steer/1", Algo: report.Algorithm}
	// Without a connection it would be started anew. A device that wakes says nothing of
	// its pools for minutes.
	s.Connection.Uptime = 1
	if !known {
		return s
	}
	if report.AllPoolsDead() {
		s.Connection.Uptime = 0
	}
	if p, ok := report.ActivePool(); ok {
		s.Connection.Pool = p.URL
	}
	if report.Hashrate != nil {
		s.Hashrate.Total[0] = minerapi.Thousandths(report.Hashrate.Milli)
	}
	if report.Accepted != nil {
		s.Results.SharesGood = new(uint64(*report.Accepted))
		if report.Rejected != nil {
			s.Results.SharesTotal = new(uint64(*report.Accepted + *report.Rejected))
		}
	}
	if report.Work != nil {
		s.Results.HashesTotal = minerapi.Thousands(*report.Work)
	}
	return s
}
