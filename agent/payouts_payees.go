package agent

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
	"github.com/sluice-project/sluice/workload/payout"
)

// NoPayoutKey as Config.PayoutKey has a node mine for whomever its plans name.
const NoPayoutKey = "none"

// payees records whom a node's miners may pay. The key comes from the node's setup or from the first plan
// that had one. Only a successor that the key itself has signed can replace it.
type payees struct {
	Given string `json:"given,omitempty"` // Given is the Config.PayoutKey from which Key was taken.
	Key   string `json:"key,omitempty"`
	// Signed holds each coin's last signed address, so that a message can name both when another arrives.
	Signed map[workload.CoinName]string `json:"signed,omitempty"`
	// Miners is set once Key has signed miners too. Its older signatures then no longer count, because a
	// server could replay them.
	Miners bool `json:"miners,omitempty"`
}

// withConfiguredKey adopts the configured key if it has changed.
func (p payees) withConfiguredKey(key string) payees {
	switch key {
	case "", p.Given:
		return p
	case NoPayoutKey:
		return payees{Given: key}
	}
	return payees{Given: key, Key: key, Signed: p.Signed}
}

// validatePlan bars the orders of a plan that pay an address that the key has not signed. It returns the updated
// state, and the reason for each barred device.
func (p payees) validatePlan(plan *workload.NodePlan) (payees, map[workload.DeviceID]string) {
	if p.Given == NoPayoutKey {
		return p, nil
	}
	if said := plan.Payouts; said != nil && (p.Key == "" || payout.VerifyKeyChain(p.Key, said)) {
		p.Key, p.Miners = said.Key, p.Miners && p.Key == said.Key
	}
	if p.Key == "" {
		return p, nil // The cluster has no payout key.
	}
	barred, signed, terms := map[workload.DeviceID]string{}, maps.Clone(p.Signed), payout.SignedTerms(p.Key, plan.Payouts)
	withMiners := func(t workload.PayoutTerms) bool { return len(t.Miners) > 0 }
	if p.Miners = p.Miners || slices.ContainsFunc(terms, withMiners); p.Miners {
		terms = slices.DeleteFunc(terms, func(t workload.PayoutTerms) bool { return !withMiners(t) })
	}
	if signed == nil {
		signed = map[workload.CoinName]string{}
	}
	for i := range plan.Assignments {
		a := &plan.Assignments[i]
		if a.Mine == nil {
			continue
		}
		a.Mine = payout.WithSignedSpares(terms, *a.Mine)
		if a.Barred = payout.ValidateOrder(terms, *a.Mine); a.Barred == "" {
			signed[a.Mine.Coin] = a.Mine.Wallet
			continue
		}
		if was := p.Signed[a.Mine.Coin]; was != "" && was != a.Mine.Wallet {
			a.Barred += "; it has signed " + was
		}
		if plan.Payouts == nil || plan.Payouts.Key != p.Key {
			a.Barred += "; this node goes by the key " + p.Key + ", and the policy does not name it"
		}
		barred[a.Device] = a.Barred
	}
	p.Signed = signed
	return p, barred
}

// reportBarred reports a fault for each device that is barred for an unsigned payee, and clears it once the payee
// is signed.
func (a *Agent) reportBarred(barred map[workload.DeviceID]string) {
	if maps.Equal(barred, a.payouts.barred) {
		return
	}
	for _, id := range slices.Sorted(maps.Keys(barred)) {
		if barred[id] != a.payouts.barred[id] {
			a.config.Log.Warn("miner", "device", id, "fault", payoutFault, "text", barred[id])
		}
	}
	a.payouts.barred = barred
	a.tellDevices()
}

// strayFor is how long a device must work for the right user before its fault ends.
const strayFor = 10 * time.Minute

// payee tracks the pool user that a standalone miner reports.
type payee struct {
	run       reconcile.RunID
	arrived   workload.Instant // See workload.Sample.
	confirmed bool             // The device has worked for the ordered user.
	reported  bool             // A change to another user has been reported.
	lastWrong time.Duration    // It last worked for another user at this CLOCK_BOOTTIME.
}

// observeUser compares the user that a device reports with the ordered one. It returns strays if a fault must be
// reported, and healed once the device has worked for the right user long enough.
func (p payee) observeUser(run reconcile.RunID, user, ordered string, now time.Duration) (next payee, strays, healed bool) {
	if p.run != run {
		p.run, p.confirmed = run, false // A new order takes minutes to take effect.
	}
	switch {
	case strings.EqualFold(user, ordered):
		p.confirmed = true
		healed = p.reported && now-p.lastWrong >= strayFor
		p.reported = p.reported && !healed
	case p.confirmed:
		strays = !p.reported
		p.reported, p.lastWrong = true, now
	}
	return p, strays, healed
}

// observeSample calls observeUser for a sample. A machine that has come back holds whatever its workshop set,
// and another worker of the ordered wallet diverts no money, so neither is a fault.
func (p payee) observeSample(run reconcile.Run, s workload.Sample, ordered string, now time.Duration) (next payee, strays, healed bool) {
	if p.arrived != s.Arrived {
		p.arrived, p.confirmed = s.Arrived, false
	}
	if account, _, _ := strings.Cut(s.User, "."); p.run == run.ID && p.confirmed && account == run.Mine.Wallet {
		s.User = ordered
	}
	return p.observeUser(run.ID, s.User, ordered, now)
}

// checkPayees reports devices that were switched to another pool user. Their controller switches them
// back.
func (a *Agent) checkPayees(fresh []workload.Sample) {
	now, named := a.config.Boottime(), map[workload.DeviceID]workload.Sample{}
	for _, s := range fresh {
		if s.User != "" {
			named[s.Device] = s
		}
	}
	if len(named) == 0 {
		return
	}
	for id, run := range a.controller.State.Runs { // each has a device of its own: order does not matter
		w := a.workers[id]
		if run.Phase != reconcile.RunRunning || !steers(run) || w == nil || w.meta.Port == 0 {
			continue
		}
		s, tells := named[run.Devices[0]]
		if !tells {
			continue
		}
		dev, there := a.devices.Device(s.Device)
		argv, err := w.meta.command(a.config.minerLocals(dev))
		at := slices.Index(argv, "--worker") + 1
		if !there || err != nil || at == 0 || at == len(argv) {
			continue
		}
		if a.payouts.payees == nil {
			a.payouts.payees = map[workload.DeviceID]payee{}
			a.payouts.strays = map[workload.DeviceID]string{}
		}
		if slices.ContainsFunc(mining.FlagValues(argv, "--spare-worker"), func(user string) bool { return strings.EqualFold(user, s.User) }) {
			s.User = argv[at]
		}
		p, strays, healed := a.payouts.payees[s.Device].observeSample(run, s, argv[at], now)
		a.payouts.payees[s.Device] = p
		if strays {
			a.payouts.strays[dev.ID] = "it was set to work for " + s.User + " at " + s.Pool + " instead of " + argv[at] + ", and is set back"
			a.config.Log.Warn("miner", "device", dev.ID, "fault", payoutFault, "text", a.payouts.strays[dev.ID])
			a.tellDevices()
		}
		if healed {
			delete(a.payouts.strays, dev.ID)
			a.tellDevices()
		}
	}
}
