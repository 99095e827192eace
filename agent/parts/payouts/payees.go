package payouts

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/sluice-project/sluice/agent/parts/part"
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
		a.Control = "" // No server can lower the guard.
		if a.Mine == nil {
			continue
		}
		a.Mine = payout.WithSignedSpares(terms, *a.Mine)
		a.Mine.KeepsPools, a.Mine.Yields, a.Mine.KeepsBackups = false, false, ""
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

// ReportBarred reports a fault for each device that is barred for an unsigned payee, and clears it once the payee
// is signed.
func (g *Guard) ReportBarred(barred map[workload.DeviceID]string) {
	if maps.Equal(barred, g.barred) {
		return
	}
	for _, id := range slices.Sorted(maps.Keys(barred)) {
		if barred[id] != g.barred[id] {
			g.Log.Warn("miner", "device", id, "fault", workload.FaultPayout, "text", barred[id])
		}
	}
	g.barred = barred
	g.Inventory.Report()
}

// strayFor is how long a device must work for the right user before its fault ends.
const strayFor = 10 * time.Minute

// Payee tracks the pool user that a standalone miner reports.
type Payee struct {
	run       reconcile.RunID
	arrived   workload.Instant // See workload.Sample.
	confirmed bool             // The device has worked for the ordered user.
	reported  bool             // A change to another user has been reported.
	lastWrong time.Duration    // It last worked for another user at this CLOCK_BOOTTIME.
}

// observeUser compares the user that a device reports with the ordered one. It returns strays if a fault must be
// reported, and healed once the device has worked for the right user long enough.
func (p Payee) observeUser(run reconcile.RunID, user, ordered string, now time.Duration) (next Payee, strays, healed bool) {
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

// ObserveSample calls observeUser for a sample. A machine that has come back holds whatever its workshop set,
// and another worker of the ordered wallet diverts no money, so neither is a fault.
func (p Payee) ObserveSample(run reconcile.Run, s workload.Sample, ordered string, now time.Duration) (next Payee, strays, healed bool) {
	if p.arrived != s.Arrived {
		p.arrived, p.confirmed = s.Arrived, false
	}
	if workload.SameUser(ordered, s.User) {
		s.User = ordered
	}
	pays := func(order workload.MineOrder) bool { return workload.HasAccount(s.User, order.Wallet) }
	if p.run == run.ID && p.confirmed && pays(*run.Mine) {
		s.User = ordered
	}
	if run.Mine.KeepsWorker && slices.ContainsFunc(run.Mine.ByPool(), pays) {
		s.User = ordered
	}
	return p.observeUser(run.ID, s.User, ordered, now)
}

// CheckPayees reports devices that were switched to another pool user, against signed payouts. Their controller switches
// them back. The leader checks all other machines against their owner's allowed accounts.
func (g *Guard) CheckPayees(fresh []workload.Sample) {
	now, named := g.Boottime(), map[workload.DeviceID]workload.Sample{}
	for _, s := range fresh {
		if s.User != "" {
			named[s.Device] = s
		}
	}
	if len(named) == 0 {
		return
	}
	for id, run := range g.State().Runs { // each has a device of its own: order does not matter
		stored := g.Workers.Meta(id)
		if run.Phase != reconcile.RunRunning || !part.Steers(run) || stored == nil || stored.Port == 0 {
			continue
		}
		if run.Mine.KeepsPools || run.Mine.Yields {
			continue
		}
		s, tells := named[run.Devices[0]]
		if !tells {
			continue
		}
		dev, there := g.Devices.Device(s.Device)
		argv, err := stored.Command(g.MinerLocals(dev))
		at := slices.Index(argv, "--worker") + 1
		if !there || err != nil || at == 0 || at == len(argv) {
			continue
		}
		if slices.ContainsFunc(mining.FlagValues(argv, "--spare-worker"), func(user string) bool { return workload.SameUser(user, s.User) }) {
			s.User = argv[at]
		}
		p, strays, healed := g.payees[s.Device].ObserveSample(run, s, argv[at], now)
		g.payees[s.Device] = p
		if strays {
			g.strays[dev.ID] = "it was set to work for " + s.User + " at " + s.Pool + " instead of " + argv[at]
			g.Log.Warn("miner", "device", dev.ID, "fault", workload.FaultPayout, "text", g.strays[dev.ID])
			g.Inventory.Report()
		}
		if healed {
			delete(g.strays, dev.ID)
			g.Inventory.Report()
		}
	}
}

// Verdict is the result of a plan's check. It counts once the node obeys that plan.
type Verdict struct {
	payees payees
	Barred map[workload.DeviceID]string
}

// CheckPlan bars the orders of a plan that may pay a stranger.
func (g *Guard) CheckPlan(plan *workload.NodePlan) (v Verdict) {
	v.payees, v.Barred = g.config.Stored.Payees.validatePlan(plan)
	g.barSuspects(plan)
	return v
}

// Accept keeps the key and the payees of an obeyed plan.
func (g *Guard) Accept(v Verdict) {
	if before := g.config.Stored.Payees.Key; v.payees.Key != before {
		g.Log.Info("payout key", "key", v.payees.Key, "before", before)
	}
	g.config.Stored.Payees = v.payees
}

// Resume takes the configured key, and checks the plan of the last agent, which may be nil.
func (g *Guard) Resume(key string, plan *workload.NodePlan) {
	g.config.Stored.Payees = g.config.Stored.Payees.withConfiguredKey(key)
	if plan != nil {
		v := g.CheckPlan(plan)
		g.config.Stored.Payees, g.barred = v.payees, v.Barred
	}
}
