package leader

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

const (
	// unreachableAfter is how long probes must fail. It covers two of them.
	unreachableAfter = 15 * time.Second
	// noWorkAfter is how long devices must be without a pool that the node reaches.
	noWorkAfter = 45 * time.Second
	// minStartTimeout is the least time that a device gets to start hashing.
	minStartTimeout = 90 * time.Second
	// endpointTimeout is how long the watchdog leaves a GPU's miner with one endpoint.
	endpointTimeout = 65 * time.Second
	// shareFresh is how long an accepted share proves that the pool works.
	shareFresh = 30 * time.Second
	// sharesStopped is after how long without a share a miner may be hashing on old work.
	sharesStopped = time.Minute
	// rejectedInARow is how many rejected shares, and none accepted, count as no work.
	rejectedInARow = 20
	// blameAfter is how long a crash waits for the probe that may show a dead pool to be its cause.
	blameAfter = 20 * time.Second
	// shortRun and longRun class the runs of a miner. Three short ones in a row make a crash loop,
	// and so do two longer ones. A miner that lasts a long run earns enough to be kept.
	shortRun, longRun = 20 * time.Second, 5 * time.Minute
)

// run is what was seen of a device under one choice of option, pool and miner.
type run struct {
	option workload.OptionID
	pool   workload.PoolName
	miner  string

	accepted, rejected int64
	// rejects counts the rejected shares since the last accepted one.
	rejects int64
	hashed  bool
	// address is where the machine says that it works, and onSpare that this is a spare pool's.
	address string
	onSpare bool
	// starting says that the count of shares was reset, and that the device has not hashed since.
	starting bool
	// Each of these is 0 while its state does not hold.
	working  workload.Instant // It has hashed for a pool since then.
	noPool   workload.Instant // It has had no work since then.
	noHash   workload.Instant // Its hashrate has been 0 since then.
	shared   workload.Instant // A share was last accepted then.
	moved    workload.Instant // It has named its present address since then.
	ran      workload.Instant // Its miner was last seen running then.
	crashing workload.Instant // Its miner has been in a crash loop since then.
}

// takeSamples follows the devices that are ordered to mine. It keeps the run of a device that its
// failure took off mining.
func (c *nodeCheck) takeSamples(sample func(workload.DeviceID) (workload.Sample, bool)) {
	for _, d := range c.devices {
		r := c.runs[d.ID]
		// Such a machine says nothing about the ordered pool.
		inOtherHands := d.KeepsPools(c.view.Policy) || d.KeepsOtherPools()
		held := c.view.HoldOf(d, d.Work.Pool) != state.Hold{}
		onTrial := held && c.view.Proofs[d.Work.Pool].Trial.Phase != state.ProofFailed
		if d.Assigned.Kind != workload.Mining || !d.Usable() || d.Use.Kind == workload.Offline || inOtherHands || onTrial {
			if r != nil && d.Failed != nil {
				*r = run{crashing: r.crashing}
			} else {
				delete(c.runs, d.ID)
			}
			continue
		}
		if r == nil || r.option != d.Assigned.Option || r.pool != d.Work.Pool || r.miner != d.Work.Miner {
			next := &run{option: d.Assigned.Option, pool: d.Work.Pool, miner: d.Work.Miner, accepted: -1, rejected: -1}
			if r != nil && d.Failed != nil {
				next.crashing = r.crashing
			}
			r = next
			c.runs[d.ID] = r
		}
		s, known := sample(d.ID)
		if known && s.Age == 0 && d.Use.Kind == workload.Mining {
			r.take(s, c.now)
			if held {
				s.Pool = "" // It stays with its former pool on purpose.
			}
			if s.Pool != r.address && c.view.Has(state.FeatureSparePools) {
				r.address, r.onSpare = s.Pool, d.SpareAt(c.view.Policy, s.Pool) != ""
				r.moved = c.now
			}
		} else {
			r.working = 0
		}
		if d.Use.Kind == workload.Mining {
			r.ran = c.now
		} else if c.lasted(r.ran, noWorkAfter) { // A miner that waits for its restart says nothing of the pool.
			r.noPool, r.noHash = 0, 0
		}
	}
}

func (r *run) take(s workload.Sample, now workload.Instant) {
	rate := s.Hashrate
	if s.Sim {
		rate = s.ProcessHashrate // The modelled rate knows nothing of pools.
	}
	gained := r.accepted >= 0 && s.Accepted > r.accepted
	if gained {
		r.rejects = 0
	} else if r.rejected >= 0 {
		r.rejects += max(s.Rejected-r.rejected, 0)
	}
	r.starting = (r.starting || s.Accepted < r.accepted) && rate <= 0
	r.accepted, r.rejected = s.Accepted, s.Rejected
	switch {
	case s.NoPool || r.rejects >= rejectedInARow:
		r.working, r.shared, r.noPool = 0, 0, cmp.Or(r.noPool, now)
	case rate > 0 || (rate < 0 && gained):
		r.working, r.noPool, r.noHash, r.hashed = cmp.Or(r.working, now), 0, 0, true
		if gained {
			r.shared = now
		}
	case rate == 0:
		r.working, r.noPool, r.noHash = 0, 0, cmp.Or(r.noHash, now)
	}
}

// remote reports whether a device talks to its pool by itself.
func remote(d *state.Device) bool { return d.Kind == workload.ASIC && !d.Sim }

// failure returns the latest end or failed start of a device's miner. A refusal, or a fault of the
// device or the node, says nothing of a pool or a program.
func (c *nodeCheck) failure(d *state.Device) *state.Failure {
	f := d.Failed
	if f == nil || f.Pool == "" || f.Refused != "" || f.Cause == workload.CauseNode || !d.Usable() || c.lasted(f.At, longRun) {
		return nil
	}
	sameChoice := d.Work.Miner == f.Miner && d.Work.Coin == f.Coin
	if sameChoice && c.lasted(f.Again, shortRun+2*f.Ran.Sub(0)) {
		return nil // It has outlived its failure.
	}
	return f
}

// poolEvidence counts the devices of a node by what they say of one pool.
type poolEvidence struct {
	pool workload.PoolName
	// kinds are those of the devices that are ordered to the pool.
	kinds []workload.DeviceKind
	// stalled devices do no useful work, whatever the cause. Starved ones have long had no work
	// from the pool. Stopped ones have long ceased to hash, and do not say why. Proven ones had a
	// share accepted just now.
	working, stalled, starved, stopped, proven, rejected, onSpare int
}

// evidence gathers what the devices say of each pool, in the order of the devices.
func (c *nodeCheck) evidence() []*poolEvidence {
	var all []*poolEvidence
	of := func(pool workload.PoolName, d *state.Device) *poolEvidence {
		i := slices.IndexFunc(all, func(e *poolEvidence) bool { return e.pool == pool })
		if i < 0 {
			i, all = len(all), append(all, &poolEvidence{pool: pool})
		}
		if !slices.Contains(all[i].kinds, d.Kind) {
			all[i].kinds = append(all[i].kinds, d.Kind)
		}
		return all[i]
	}
	for _, d := range c.devices {
		if f := c.failure(d); f != nil && f.Kind == state.EventExited {
			of(f.Pool, d).stalled++
			continue
		}
		r := c.runs[d.ID]
		if r == nil || r.pool == "" {
			continue
		}
		if a, holds := avoidOf(d, market.Choice{Pool: r.pool}); holds && a.Retry == 0 {
			continue
		}
		e, reached := of(r.pool, d), c.probes[market.Choice{Pool: r.pool}].reached
		switch {
		case r.noPool != 0:
			e.stalled++
			if c.lasted(r.noPool, c.noWorkLimit(d, r)) {
				e.starved++
			}
			if r.rejects >= rejectedInARow {
				e.rejected++
			}
		case r.noHash != 0:
			// An ASIC that boots says nothing of a pool that its agent has never reached.
			if (reached && r.hashed) || ((reached || !remote(d)) && c.lasted(r.noHash, noWorkAfter)) {
				e.stalled++
			}
			if r.hashed && c.lasted(r.noHash, max(c.noWorkLimit(d, r), startTimeout(c.view, d))) {
				e.stopped++
			}
		case r.onSpare:
			e.stalled++
			if c.lasted(r.moved, noWorkAfter) {
				e.starved++
				e.onSpare++
			}
		case reached && r.working != 0 && c.lasted(r.shared, sharesStopped):
			e.stalled++ // It may be hashing on old work.
			e.working++
		case r.working != 0:
			e.working++
			if r.shared != 0 && !c.lasted(r.shared, shareFresh) {
				e.proven++
			}
		}
	}
	return all
}

// noWorkLimit leaves a device the time to try each endpoint of its pool.
func (c *nodeCheck) noWorkLimit(d *state.Device, r *run) time.Duration {
	switch {
	case remote(d) && r.hashed && !r.starting:
		return noWorkAfter
	case remote(d):
		return startTimeout(c.view, d)
	}
	return noWorkAfter + time.Duration(c.endpoints(r.pool)-1)*endpointTimeout
}

// startTimeout is how long a device may take to start before its pool gets the blame. Starts vary, and a
// false verdict costs every device another one, so the timeout is twice the warm-up.
func startTimeout(v *state.View, d *state.Device) time.Duration {
	if d.Sim { // A practice miner starts at once, whatever its profile says.
		return minStartTimeout
	}
	return max(minStartTimeout, 2*v.Rate(v.Policy, d).Warmup(d.Work.Coin, d.Work.Miner))
}

func (c *nodeCheck) endpoints(name workload.PoolName) int {
	if pool := c.view.Policy.Pool(name); pool != nil {
		return len(pool.Endpoints)
	}
	return 1
}

// checkPools avoids the pools that fail on the node. A failing probe alone moves no device, and
// neither does one machine that has lost a pool for which others work.
func (c *nodeCheck) checkPools() {
	for _, e := range c.evidence() {
		a := market.Avoid{Pool: e.pool}
		p, pool := c.probes[a.Choice()], c.view.Policy.Pool(e.pool)
		switch {
		case pool == nil || e.proven > 0:
			continue
		case p.down() && c.lasted(p.since, unreachableAfter) && e.stalled > 0 && e.stalled >= e.working:
			a.Cause, a.Detail = market.PoolUnreachable, p.err
		case e.starved > 0 && e.working == 0:
			a.Cause, a.Detail = market.PoolGivesNoWork, "miners report that they have no pool"
			if e.rejected > 0 {
				a.Detail = rejectsEveryShare
			} else if e.onSpare > 0 {
				a.Detail = "the machines have left it"
			}
		case e.stopped > 1 && e.working == 0:
			a.Cause, a.Detail = market.PoolGivesNoWork, "all its devices have stopped hashing"
		default:
			continue
		}
		a.Coin = pool.Coin
		c.avoid(a, func(d *state.Device) bool {
			if d.WorksElsewhere(c.view.Policy, e.pool) {
				return c.mayShareOutage(d, a)
			}
			return slices.Contains(e.kinds, d.Kind) && c.chooses(d, e.pool)
		})
	}
}

// mayShareOutage reports whether a machine at other pools records an outage too. A pool that cannot be reached may mean
// that the line is down. The record must change no order, so only a machine that stays has it.
func (c *nodeCheck) mayShareOutage(d *state.Device, a market.Avoid) bool {
	return a.Cause == market.PoolUnreachable && c.withPhase(d, a).Phase == market.Staying
}

// chooses reports whether a device would mine a pool's coin at that pool.
func (c *nodeCheck) chooses(d *state.Device, name workload.PoolName) bool {
	set := c.view.Policy
	chosen, _ := market.PoolOf(set, d.Pools(set), set.Pool(name).Coin)
	return chosen == name
}

// checkMiners avoids a missing program on the whole node, and a crashing one where it crashes.
func (c *nodeCheck) checkMiners() {
	for i := range c.devices {
		d := c.devices[i]
		f := c.failure(d)
		r := c.runs[d.ID]
		if f == nil || c.view.Policy.Miner(f.Miner) == nil {
			if r != nil {
				r.crashing = 0
			}
			continue
		}
		a := market.Avoid{Miner: f.Miner, Coin: f.Coin, Trial: f.Trial}
		if f.Cause == workload.CauseMissing {
			a.Cause, a.Detail = market.MinerMissing, f.Note
			c.avoid(a, func(other *state.Device) bool {
				return market.DeviceClassOf(other.Device) == market.DeviceClassOf(d.Device)
			})
			continue
		}
		coin := c.view.Policy.Coin(f.Coin)
		if coin == nil || !c.inCrashLoop(d, f) {
			continue
		}
		if r == nil {
			r = &run{}
			c.runs[d.ID] = r
		}
		r.crashing = cmp.Or(r.crashing, c.now)
		a.Algorithm = coin.Algorithm
		if c.lasted(r.crashing, blameAfter) && c.minerAtFault(d, f, a) {
			a.Cause, a.Detail = market.MinerCrashes, crashDetail(f)
			c.avoid(a, func(other *state.Device) bool { return other.ID == d.ID })
		}
	}
}

// inCrashLoop reports whether a miner has failed often enough. A short run may be the fault of one
// endpoint, so each gets its turn first.
func (c *nodeCheck) inCrashLoop(d *state.Device, f *state.Failure) bool {
	ran := f.Ran.Sub(0)
	if f.Kind == state.EventExited && ran < shortRun {
		return d.Failures >= max(3, c.endpoints(f.Pool))
	}
	return ran < longRun && d.Failures >= 2
}

// minerAtFault reports whether a crash loop is the program's fault, and avoiding it can help.
func (c *nodeCheck) minerAtFault(d *state.Device, f *state.Failure, a market.Avoid) bool {
	if pool, holds := avoidOf(d, market.Choice{Pool: f.Pool}); holds && pool.Retry == 0 {
		return false
	}
	if p := c.probes[market.Choice{Pool: f.Pool}]; f.Kind == state.EventExited && p.down() && !c.lasted(p.since, unreachableAfter) {
		return false
	}
	if mining.ControlsDevice(c.view.Policy.MinerOrder(f.Miner)) {
		return false // The machine mines by itself, so the failure is its own.
	}
	if c.worksOn(a.Choice(), d.Model, shortRun+2*f.Ran.Sub(0)) {
		return false // An equal device runs it, so this device is at fault.
	}
	return a.Trial || hasOtherMiner(c.view.Policy, d, a.Choice())
}

// worksOn reports whether a device of a model has long worked with a choice, without a failure.
// An empty model stands for any.
func (c *nodeCheck) worksOn(choice market.Choice, model workload.ModelName, span time.Duration) bool {
	return slices.ContainsFunc(c.devices, func(d *state.Device) bool {
		r := c.runs[d.ID]
		if r == nil || !c.lasted(r.working, span) || (model != "" && d.Model != model) {
			return false
		}
		if choice.Pool != "" {
			return r.pool == choice.Pool && !r.onSpare
		}
		coin := c.view.Policy.Coin(d.Work.Coin)
		return r.miner == choice.Miner && coin != nil && coin.Algorithm == choice.Algorithm
	})
}

// hasOtherMiner reports whether the policy offers a device any other miner or algorithm. If not,
// the node's own restarts are the quickest way back.
func hasOtherMiner(set *config.Set, d *state.Device, failed market.Choice) bool {
	for miner := range set.OfKind(config.KindMiner) {
		if !slices.Contains(miner.Miner.Devices, market.DeviceClassOf(d.Device)) {
			continue
		}
		for coin := range set.OfKind(config.KindCoin) {
			choice := market.Choice{Miner: miner.Name, Algorithm: coin.Coin.Algorithm}
			if choice != failed && slices.Contains(miner.Miner.Algorithms, choice.Algorithm) {
				return true
			}
		}
	}
	return false
}

func crashDetail(f *state.Failure) string {
	if f.Kind == state.EventStartFailed {
		return "it could not be started: " + f.Note
	}
	return fmt.Sprintf("it ended with exit code %d: %s", f.Code, cmp.Or(f.Said, f.Note, "it printed nothing"))
}

// rejectsEveryShare is the detail of a pool that takes work and pays for none.
const rejectsEveryShare = "it rejects every share"
