package control

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/agent/device/supervise"
	"github.com/sluice-project/sluice/agent/mining/minerapi"
	"github.com/sluice-project/sluice/workload"
)

// Session controls one miner for as long as the scheduler assigns it to mining. It sets pools and power, wakes
// the miner, keeps it on those pools, and puts it to sleep at the end. If a different miner appears at the
// address, it ends without an error. It runs outside the agent, in the pilot or a shim process, which ends it
// when its lease expires even if the agent is dead.
type Session struct {
	Miner *Miner
	// Pools is empty if the miner keeps its own.
	Pools []PoolSetting
	// Mirrors is how many of Pools after the first are further addresses of the same pool.
	Mirrors int
	// Account is optional. A miner that is found working for it keeps its worker name.
	Account string
	// BackupAccounts is optional. The miner's own backup pools stay if they pay one of these.
	BackupAccounts []string
	// Removes is that of workload.Restraint.
	Removes string
	// Yields, Canary and AwaitsSpares are those of workload.Restraint.
	Yields, Canary, AwaitsSpares bool
	Power                        int64 // Power is the target in watts. Zero leaves it unchanged.
	// API is the loopback address at which the session serves statistics to the agent. Token
	// authenticates those requests.
	API, Token string
	Every      time.Duration // Every is the interval between checks, by default 15 s. It grows while all is well.
	Watch      Watch
	// Grace limits the time for sending the final sleep command. The agent's own readings show whether the miner
	// then sleeps.
	Grace time.Duration // The default is 8 s, which fits in a mining workload's grace period.
	// Relieved is optional. It reports whether another process takes the miner over, in which case the
	// session ends without an order to sleep.
	Relieved func() bool
	Log      *slog.Logger

	accepted []PoolSetting // The miner may work for these pools.
	written  []PoolSetting // The last order had these pools.
	// retryAt is when a failed order is repeated, after a wait of retryAfter. It is zero while none has failed.
	retryAt    time.Time
	retryAfter time.Duration
}

// After steadyChecks good checks the interval grows by the factor steadySlowdown. The agent reads the
// miner anyway, and a hall may have a thousand.
const steadyChecks, steadySlowdown = 4, 4

// blankChecks is how many checks in a row, 3 minutes by default, a miner must lack pools until they count as erased.
const blankChecks = 12

// Run controls the miner until the context ends, and then orders it to sleep. A miner that does not take a
// setting works on without it. After an error the miner stays as it is, unless signed payouts require its pools and it accepts
// the login: then it is ordered to sleep too.
func (s *Session) Run(ctx context.Context) error { return s.Within(context.WithoutCancel(ctx), ctx) }

// Within is like Run, for a process that controls several miners. The end of ctx puts the miner to sleep, and
// the end of lifetime stops all requests, including that last one.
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
	if !s.retryAt.IsZero() {
		s.Miner.forget(failedFact)
	}
	switch {
	case errors.Is(err, ErrAnother):
		s.Log.Info(ErrAnother.Error())
		return nil
	case s.Relieved != nil && s.Relieved():
		s.Log.Info("relieved")
		return nil
	case lifetime.Err() != nil:
		s.Log.Info("ended without a last order")
		return nil
	case s.Miner.isReleased():
		s.Log.Info("the machine was released")
		return nil
	case IsLoginError(err):
		return err // The order to sleep would be refused too, and some firmware locks out repeated failures.
	case err != nil && ctx.Err() == nil && (len(s.Pools) == 0 || s.Yields):
		return err // The plan still wants the miner to work.
	}
	// The final order needs its own context, because ctx may have ended.
	end, cancel := context.WithTimeout(lifetime, s.Grace)
	defer cancel()
	sleepErr := s.Miner.Send(end, Sleep())
	for isAnswerLost(sleepErr) && sleepFor(end, time.Second) == nil {
		sleepErr = s.Miner.Send(end, Sleep()) // A busy miner sometimes drops a request.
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

// apply sets the session's pools and power and wakes the miner. If the miner does not answer before anything
// was written, apply retries until Watch.Within has passed, because it may be restarting or changing its
// address.
func (s *Session) apply(ctx context.Context, stats *statsCache, without omitted) error {
	order := Order{Asleep: new(false), Power: s.Power, OwnPower: true, awaitsStart: true}
	if without.power {
		order.Power, order.OwnPower = 0, false
	}
	for s.Miner.has(outsideFact) {
		if sleepFor(ctx, s.Every) != nil {
			return nil
		}
	}
	sleepMayCome := s.Miner.OwnsSleep(false) // A miner that still hashes may yet obey the last session's sleep.
	for end := time.Now().Add(s.Watch.withDefaults().Within); ; {
		var out Outcome
		var err error
		if without.pools {
			s.accepted = nil
		} else {
			order.Pools, err = s.poolsToWrite(ctx)
		}
		if s.written = order.Pools; err == nil {
			out, err = s.Miner.Apply(ctx, order, s.Watch)
		}
		if out.Warning != "" {
			s.Log.Warn(out.Warning)
		}
		switch {
		case ctx.Err() != nil:
			return nil // The session ended before the miner was up.
		case errors.Is(err, errOutsideSleep):
			end = time.Now().Add(s.Watch.withDefaults().Within)
		case err == nil:
			if len(s.Pools) == 0 && !s.AwaitsSpares {
				s.Miner.endTrial()
			}
			if !sleepMayCome {
				s.Miner.MarkAwake()
			}
			s.Log.Info("steered", "changed", out.Changed)
			stats.store(out.Report)
			return nil
		case s.retryAt.IsZero() && isAnswerLost(err) && out.Changed && !out.hasOldPools && order.discrepancy(out.Report, out.Report) == "":
			// This holds for a first order only. A setting that has failed once must be read back before it counts as made.
			s.Log.Warn("the device has not taken all settings, but works as ordered", "error", err)
			return nil
		case !isAnswerLost(err) || out.Changed || time.Now().After(end):
			return err
		}
		if sleepFor(ctx, s.Every) != nil {
			return nil
		}
	}
}

func (s *Session) supervise(ctx context.Context, stats *statsCache) error {
	if err := s.salvage(ctx, stats, s.apply(ctx, stats, omitted{})); err != nil {
		return err
	}
	steady, blank := 0, 0
	for {
		pause := s.Every
		if steady >= steadyChecks {
			pause *= steadySlowdown
		}
		if s.awaitCheck(ctx, pause) != nil {
			return nil
		}
		if !s.retryAt.IsZero() && !time.Now().Before(s.retryAt) && !s.Miner.isReleased() {
			if err := s.salvage(ctx, stats, s.apply(ctx, stats, omitted{})); err != nil {
				return err
			}
		}
		now, err := s.Miner.readStatus(ctx)
		if err != nil {
			steady = 0
			blank = 0
			stats.clear()
			continue // An unreachable miner may not have failed. The session ends anyway when its lease expires.
		}
		stats.store(now)
		if blank++; !now.LacksPools() || len(s.accepted) == 0 {
			blank = 0
		}
		missing := (Order{Pools: s.accepted}).discrepancy(now, now)
		if missing == "" {
			if steady++; steady == steadyChecks && now.State == parse.StateMining {
				s.Miner.MarkAwake()
			}
			continue
		}
		steady = 0
		if s.Miner.isReleased() {
			return nil
		}
		if err := s.Miner.confirm(ctx, false); errors.Is(err, ErrAnother) {
			return err
		}
		// One reading without pools shows no stray. Waking is left to the agent, which limits how fast the site's power rises.
		strays := missing == wrongPoolText && len(now.Pools) > 0
		if !strays && blank < blankChecks {
			continue
		}
		blank = 0
		if err := s.undoStray(ctx, stats, now.Sample(0)); err != nil {
			return err
		}
	}
}

// reclaimPoll is how often a session that waits to repeat a failed order looks for a Reclaim.
const reclaimPoll = time.Second

// awaitCheck waits for the next check. Reclaim ends that wait early, and makes a failed order due. It runs in the
// agent's process, so the session learns of it from the failure's removal from Memory.
func (s *Session) awaitCheck(ctx context.Context, pause time.Duration) error {
	if s.retryAt.IsZero() {
		return sleepFor(ctx, pause)
	}
	for ; pause > 0; pause -= reclaimPoll {
		if err := sleepFor(ctx, min(pause, reclaimPoll)); err != nil {
			return err
		}
		if !s.Miner.Recall(failedFact, new(workload.Finding)) {
			s.retryAt = time.Now()
			s.retryAfter = 0
			break
		}
	}
	return nil
}

// undoStray handles a miner that hashes for a pool or user that was not ordered, or whose pools were erased.
func (s *Session) undoStray(ctx context.Context, stats *statsCache, seen workload.Sample) error {
	steering := s.Miner.Steering()
	next := steering.Strayed(workload.Instant(time.Now().UnixMilli()), workload.PoolSlot{Pool: seen.Pool, User: seen.User}, s.Yields)
	s.Miner.Remember(steeringFact, steering)
	switch next {
	case supervise.Leave:
		return nil
	case supervise.GiveUp:
		return workload.Errorf(workload.Conflict, "%s keeps being set to another pool: somebody else controls this miner", s.Miner.Host)
	}
	s.Log.Warn("the device has another pool, or none; restoring its pools")
	err := s.apply(ctx, stats, omitted{})
	if isAnswerLost(err) && s.Yields && s.Miner.Hashing(ctx) { // The order has not held through its repeated writes.
		steering.Yielded = true
		s.Miner.Remember(steeringFact, steering)
		return nil
	}
	return s.salvage(ctx, stats, err)
}

// statsCache holds the latest report for the statistics API.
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

// clear drops an outdated report, which the agent would mistake for a hung miner.
func (f *statsCache) clear() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.report, f.known = parse.Report{}, false
}

// summary converts the report to the format of the statistics API.
func (f *statsCache) summary(time.Time) minerapi.Summary {
	f.mu.Lock()
	report, known := f.report, f.known
	f.mu.Unlock()
	s := minerapi.Summary{Restricted: true, Kind: "miner", UA: "sluice-steer/1", Algo: report.Algorithm}
	// An uptime of 0 means that there is no pool, but a waking miner reports no pools for
	// minutes.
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
