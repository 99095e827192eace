package leader

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

const (
	// shareTimeout is how long a canary may hash without a share after its start. A small GPU needs minutes for one.
	shareTimeout = 15 * time.Minute
	// trialRetry is the wait after a canary's failure, which an outage may have caused. Each failure doubles it.
	trialRetry = time.Hour
)

// trial is one check of one unproven login.
type trial struct {
	state.PoolTrial
	view    *state.View
	now     workload.Instant // real clock
	reports PoolReports
	login   workload.Login
	// These devices want the pool as their first, and as a spare.
	ordered, spareOf []*state.Device
	started          workload.Instant // See Proofs.started.
}

// next returns the trial as it shall stand in the log.
func (t *trial) next(all []*trial) state.PoolTrial {
	users := t.ordered
	if len(users) == 0 {
		users = t.spareOf
	}
	result, canary := t.result(), t.view.Devices.Ref(t.Canary)
	onlyOldAgents := len(users) > 0 && !slices.ContainsFunc(users, t.view.CanProve)
	if result.Shares == workload.SharesAccepted || onlyOldAgents || !t.view.NeedsProof(t.login.Pool) {
		return t.passed(state.ProofShared)
	}
	if canary == nil || t.view.Nodes.At(canary.Node).Silent {
		return t.begin(users)
	}
	switch t.Phase {
	case state.ProofFailed:
		return t.afterFailure(canary, result, users)
	case state.ProofCanary:
		if why := t.failure(canary, result.Shares); why != "" {
			if result.Answer == workload.LoginDenied {
				why += fmt.Sprintf("; %s cannot log in either: %s", canary.Node, result.Error)
			}
			t.Failures++
			return t.enter(state.ProofFailed, canary, why)
		}
	}
	switch {
	case !slices.ContainsFunc(users, func(d *state.Device) bool { return d.ID == t.Canary && t.mayTry(d) }):
		return t.begin(users)
	case t.Phase == state.ProofLogin || len(t.ordered) == 0:
		return t.afterLogin(canary, result, all)
	case result.Shares == workload.SharesUncounted && t.now.Sub(t.started) >= startTimeout(t.view, canary):
		return t.passed(state.ProofShared)
	}
	return t.PoolTrial
}

func (t *trial) passed(phase state.ProofPhase) state.PoolTrial {
	return state.PoolTrial{Login: t.login.Digest(), Phase: phase}
}

func (t *trial) enter(phase state.ProofPhase, canary *state.Device, why string) state.PoolTrial {
	t.started = 0
	return state.PoolTrial{Login: t.login.Digest(), Phase: phase, Canary: canary.ID, Since: t.now, Released: canary.Released,
		Failures: t.Failures, Error: workload.OneLine(why, workload.MaxLastOutput)}
}

// result returns what the canary's node knows of the login.
func (t *trial) result() workload.ProbeResult {
	if t.Canary == "" {
		return workload.ProbeResult{}
	}
	for _, r := range t.reports.Probes(t.Canary.Node()) {
		if r.Login == t.Login {
			return r
		}
	}
	return workload.ProbeResult{}
}

// mayTry reports whether an order reaches a device's pools.
func (t *trial) mayTry(d *state.Device) bool {
	refuses := d.Failed != nil && d.Failed.Refused != "" && d.Use.Kind != workload.Mining
	return t.view.CanProve(d) && d.Usable() && !refuses && !d.KeepsOtherPools() && !t.view.Nodes.At(d.Node).Silent
}

// begin starts the trial anew, or ends it while no device can try.
func (t *trial) begin(users []*state.Device) state.PoolTrial {
	canary := t.chooseCanary(users)
	if canary == nil {
		return state.PoolTrial{}
	}
	return t.enter(state.ProofLogin, canary, "")
}

// chooseCanary returns a device, or nil. A sound one that hashes is the least likely to fail by its own fault, and a
// quick one loses least.
func (t *trial) chooseCanary(users []*state.Device) *state.Device {
	var best *state.Device
	var bestRank []int64
	for _, d := range users {
		if !t.mayTry(d) {
			continue
		}
		s, _ := t.reports.HeardSample(d.ID)
		rank := []int64{0, 0, int64(startTimeout(t.view, d))}
		if d.Health != workload.Healthy || d.Failed != nil || d.Defies.Cause != "" {
			rank[0] = 1
		}
		if s.Hashrate <= 0 {
			rank[1] = 1
		}
		if best == nil || slices.Compare(rank, bestRank) < 0 {
			best, bestRank = d, rank
		}
	}
	return best
}

// isHeld reports whether a device has former work to keep. Failover judges the pool of the others.
func (t *trial) isHeld(d *state.Device) bool {
	return t.view.HoldOf(d, t.login.Pool) != state.Hold{}
}

// denies reports whether a pool's refusal of the node speaks for the canary too. All ASICs log in as the node does, but
// the miners of GPUs have many dialects.
func denies(result workload.ProbeResult, canary *state.Device) bool {
	return result.Answer == workload.LoginDenied && canary.Kind == workload.ASIC
}

// afterLogin acts on the pool's answer to the node. Silence means nothing on a node that reaches no pool at all.
func (t *trial) afterLogin(canary *state.Device, result workload.ProbeResult, all []*trial) state.PoolTrial {
	reachesPools := slices.ContainsFunc(t.reports.Probes(canary.Node), func(r workload.ProbeResult) bool {
		return r.Pool != "" && r.Error == ""
	})
	failed := denies(result, canary) || (result.Answer == workload.LoginUnreachable && reachesPools)
	awaitsProbes := result.Answer == workload.LoginUnreachable && !failed && t.now.Sub(t.Since) < unreachableAfter
	switch {
	case result.Answer == "", awaitsProbes:
		return t.PoolTrial
	case failed && (len(t.spareOf) > 0 || slices.ContainsFunc(t.ordered, t.isHeld)):
		return t.enter(state.ProofFailed, canary, fmt.Sprintf("%s cannot log in: %s", canary.Node, result.Error))
	case result.Answer == workload.LoginAccepted && len(t.ordered) > 0 && t.replacesDeadAddress():
		return t.passed(state.ProofShared)
	case len(t.ordered) > 0 && slices.ContainsFunc(all, t.waitsFor):
		return t.PoolTrial
	}
	return t.goOn(canary)
}

// replacesDeadAddress reports whether the proven account only moves away from an address that fails. Its devices then
// have no work to lose.
func (t *trial) replacesDeadAddress() bool {
	former := t.view.Proofs[t.login.Pool].Passed
	fails := func(r workload.ProbeResult) bool { return r.Pool == t.login.Pool && r.Error != "" }
	return former.Wallet == t.login.Wallet && slices.ContainsFunc(t.reports.Probes(t.Canary.Node()), fails)
}

// waitsFor reports whether another trial puts the same new wallet to the test. One typo then costs one device.
func (t *trial) waitsFor(other *trial) bool {
	if other == t || other.login.Wallet != t.login.Wallet {
		return false
	}
	former := t.view.Proofs[t.login.Pool].Passed.Wallet
	busy := other.Phase == state.ProofCanary || (other.Phase == state.ProofFailed && other.Failures > 0)
	return busy && former != "" && former != t.login.Wallet
}

// goOn takes the step after the node's login.
func (t *trial) goOn(canary *state.Device) state.PoolTrial {
	if len(t.ordered) == 0 {
		return t.passed(state.ProofLoggedIn)
	}
	return t.enter(state.ProofCanary, canary, "")
}

// failure says why the canary must go back, or returns "".
func (t *trial) failure(canary *state.Device, shares workload.ShareStage) string {
	if shares == workload.SharesUnordered && canary.Usable() { // It awaits its turn on the ramp.
		t.started = 0
	} else {
		t.started = cmp.Or(t.started, t.now)
	}
	ran := t.now.Sub(cmp.Or(t.started, t.now))
	timeout := startTimeout(t.view, canary) << min(t.Failures, 1) // The first failure may have been a slow start.
	f := canary.Failed
	switch {
	case !slices.ContainsFunc(t.ordered, t.isHeld), canary.KeepsOtherPools():
		return ""
	case f != nil && f.At > t.Since && f.Refused == "" && f.Cause != workload.CauseNode:
		return fmt.Sprintf("the miner of %s failed: %s", canary.ID, crashDetail(f))
	case canary.Foreign != "": // Somebody else's work says nothing about the pool, and another device tries.
		return ""
	case !canary.Usable():
		return fmt.Sprintf("%s failed while it tried the pool", canary.ID)
	case shares == workload.SharesRejected:
		return fmt.Sprintf("it rejected every share of %s", canary.ID)
	case shares == workload.SharesStarting && ran >= timeout && !t.mayBoot(canary):
		return fmt.Sprintf("%s got no work from it in %s", canary.ID, timeout)
	case ran >= timeout+shareTimeout:
		return fmt.Sprintf("it accepted no share of %s in %s", canary.ID, timeout+shareTimeout)
	}
	return ""
}

// mayBoot reports whether an ASIC may only be slow to start. Some firmware reports no pool until it hashes, so that
// word does not outweigh the node's login while the model's warm-up is a guess.
func (t *trial) mayBoot(canary *state.Device) bool {
	s, _ := t.reports.HeardSample(canary.ID)
	key := t.view.Rate(t.view.Policy, canary).WarmupKey(canary.Work.Coin, canary.Work.Miner)
	_, measured := t.view.Warmups.Find(key)
	lacksPool := s.NoPool && (measured || t.result().Answer != workload.LoginAccepted)
	return remote(canary) && s.Hashrate <= 0 && !lacksPool
}

// afterFailure tries again when a person releases the canary, or when the cause may have gone.
func (t *trial) afterFailure(canary *state.Device, result workload.ProbeResult, users []*state.Device) state.PoolTrial {
	waited := t.Failures == 0 || t.now.Sub(t.Since) >= trialRetry<<min(t.Failures-1, maxDoublings)
	mayWork := result.Answer != "" && !denies(result, canary) && (t.Failures > 0 || result.Answer != workload.LoginUnreachable)
	switch {
	case canary.Released != t.Released && len(users) > 0: // The person vouches for the login, so the canary may be at fault.
		others := slices.DeleteFunc(slices.Clone(users), func(d *state.Device) bool { return d.ID == canary.ID })
		return t.goOn(cmp.Or(t.chooseCanary(others), canary))
	case waited && mayWork:
		return t.enter(state.ProofLogin, canary, "")
	}
	return t.PoolTrial
}
