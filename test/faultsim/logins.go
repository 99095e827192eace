package faultsim

import (
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

// Pools deny the first of these accounts. They let the second log in, and give it no work.
const unknownAccount, closedAccount = "unknown-account", "closed-account"

// dialectAccount is a wallet that pools deny to the node, and accept from a real miner.
const dialectAccount = "dialect-account"

// mistypedEndpoint takes no connection.
const mistypedEndpoint = "stratum+tcp://tpyo.example:3333"

// givesWork reports whether a miner with this order gets work from its pool.
func (w *world) givesWork(order *workload.MineOrder) bool {
	pool := w.pools[order.Pool]
	return !pool.dead && !pool.mute && !mistyped(order)
}

func mistyped(order *workload.MineOrder) bool {
	return order.Wallet == unknownAccount || order.Wallet == closedAccount || order.Endpoints[0] == mistypedEndpoint
}

// tryLogins stands for the agent's logins, and runs its real watch of the shares.
func (n *node) tryLogins(samples []workload.Sample) (results []workload.ProbeResult) {
	before := n.logins
	n.logins = nil
	if n.plan == nil || len(n.plan.Logins) == 0 {
		return nil
	}
	n.logins = map[string]mining.ShareWatch{}
	for _, login := range n.plan.Logins {
		watch := before[login.Digest()]
		watch.Login = login
		watch.Observe(samples, n.control.State.MiningOrders())
		n.logins[login.Digest()] = watch
		result := workload.ProbeResult{Login: login.Digest(), Answer: workload.LoginAccepted, Shares: watch.Stage}
		if n.blind || n.w.pools[login.Pool].dead || login.Endpoints[0] == mistypedEndpoint {
			result.Answer, result.Error = workload.LoginUnreachable, "connection refused"
		} else if login.Wallet == unknownAccount || login.Wallet == dialectAccount {
			result.Answer, result.Error = workload.LoginDenied, "unauthorized worker"
		}
		results = append(results, result)
	}
	return results
}

// trialTimeout covers a canary's turn on the ramp and its start.
const trialTimeout = 10 * time.Minute

// checkWallet judges a miner that still pays a former wallet. It has a minute once another miner hashes for the new one.
// An old agent takes part in no trial, so its miners prove nothing.
func (w *world) checkWallet(m *machine, order *workload.MineOrder) {
	id, want := string(m.device.ID), w.coins[order.Coin].wallet
	proves := func(other *machine) bool {
		hashes := other.sound() && other.does().rate > 0
		return hashes && !other.n.oldAgent && other.order().Pool == order.Pool && other.order().Wallet == want
	}
	if slices.ContainsFunc(w.machines(), proves) {
		w.doubt(ruleWallets, id, time.Minute, "mines for %s, want %s", order.Wallet, want)
	} else if w.state.Proofs[order.Pool].Trial.Phase != state.ProofFailed { // A failed trial has its incident.
		key := doubtKey{ruleWallets, id + " awaits a trial, and"}
		w.pauseWhileJobsUseRamp(key, m.n.site)
		w.doubt(key.rule, key.subject, trialTimeout, "mines for %s, want %s", order.Wallet, want)
	}
}
