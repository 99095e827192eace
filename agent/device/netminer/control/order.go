package control

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/workload"
)

// Order describes the wanted state of a miner. A zero field leaves that setting unchanged.
type Order struct {
	Asleep *bool
	Pools  []PoolSetting // The preferred pool comes first.
	Power  int64         // Power is the target in watts.
	// OwnPower restores the miner's own power target if Power is 0.
	OwnPower bool

	restoresPools bool // If it is set, Pools are the miner's original pools and need no backup.
	awaitsStart   bool // If it is set, the timeout does not run while the miner starts or has no pool.
}

// Sleep returns the order that stops a miner's hashing.
func Sleep() Order { return Order{Asleep: new(true)} }

// Wake returns the order that makes a sleeping miner hash again.
func Wake() Order { return Order{Asleep: new(false)} }

// Watch sets how often and how long a miner is polled until a change of its settings takes effect.
type Watch struct {
	Every  time.Duration // Every is the interval between checks, by default 2 s.
	Within time.Duration // Within is the timeout, by default 5 min, because waking takes minutes.
	Apart  time.Duration // Apart is the delay between two miners in Curtail and Release.
}

func (w Watch) withDefaults() Watch {
	if w.Every <= 0 {
		w.Every = 2 * time.Second
	}
	if w.Within <= 0 {
		w.Within = 5 * time.Minute
	}
	return w
}

// Outcome is the result of applying an Order to one miner.
type Outcome struct {
	Changed    bool         // A setting was written.
	RolledBack bool         // A raised power target was rolled back.
	Warning    string       // Warning is a message for the operator.
	Report     parse.Report // Report is the latest reading.

	hasOldPools bool // The miner may still list a pool that the order replaces.
}

// A setting that is still missing after rewriteAfterChecks checks is written again, up to maxWrites
// times in all.
const rewriteAfterChecks, maxWrites = 15, 3

// Apply carries out an order. It reads the settings, writes those that differ, and waits until
// settings, power, hashrate and pool show the change. A lost answer is no failure, because the
// settings show whether the order arrived. On failure it rolls back only a raised power target. The
// old pools may pay somebody else, and undoing a sleep, a wake or a lower target does more harm than
// leaving it.
//
// It returns Denied if the family is read-only or the login is wrong, Unavailable if the miner does
// not answer or obey, and Conflict with ErrAnother if a different miner has the address.
func (m *Miner) Apply(ctx context.Context, order Order, watch Watch) (Outcome, error) {
	watch = watch.withDefaults()
	ctrl, err := m.controller()
	if err != nil {
		return Outcome{}, err
	}
	// All miners of a site may wake at once, so the cheaper status query is used where it is enough.
	read := m.Read
	if order.Power == 0 && !order.requestsSleep() {
		read = m.readStatus
	}
	done := m.AcquireSlot(ctx)
	defer func() { done() }()
	if err := m.resolveUUID(ctx); err != nil {
		return Outcome{}, err
	}
	orderCtx, err := m.beginOrder(ctx, order.requestsSleep())
	if err != nil {
		return Outcome{}, err
	}
	before, err := read(ctx)
	if err != nil {
		return Outcome{}, err
	}
	out := Outcome{Report: before}
	from, err := ctrl.settings(orderCtx)
	if err != nil {
		return out, err
	}
	if order.awaitsStart && m.sleepsForOthers(from, before) {
		return out, errOutsideSleep
	}
	from = m.withKnownPasswords(from, order)
	to, err := m.targetSettings(orderCtx, ctrl, order, from)
	if err != nil {
		return out, err
	}
	to, out.Warning = m.backUpSettings(order, from, to)
	if sameSettings(from, to) && order.discrepancy(before, before) == "" {
		m.recordSuccess(order)
		return out, nil
	}
	current, tries, written := from, 0, time.Now()
	deadline := time.NewTimer(watch.Within)
	defer deadline.Stop()
	var writeErr error
	ignored := false // The settings that were last read back differ from the written ones.
	for write := !sameSettings(from, to); ; {
		if order.awaitsStart && m.has(outsideFact) {
			return out, nil // Another write would wake it.
		}
		if write {
			out.Changed, tries = true, tries+1
			writeErr = m.writeSettings(orderCtx, ctrl, current, to)
			if writeErr != nil && !isAnswerLost(writeErr) {
				return out, writeErr
			}
			if !samePools(from.Pools, to.Pools) {
				to.Pools = m.withinSlots(to.Pools) // The write may have shown that the firmware has fewer slots.
			}
			out.hasOldPools = writeErr != nil && listsOtherPools(current.Pools, to.Pools)
			write, written = false, time.Now()
		}
		missing, starting := "", true
		if now, err := read(ctx); err == nil {
			out.Report, missing = now, order.discrepancy(before, now)
			starting = missing == noHashText && now.State != parse.StateAsleep
		} else {
			missing = "it does not answer: " + err.Error()
		}
		if due := tries < maxWrites && time.Since(written) >= rewriteAfterChecks*watch.Every; missing == "" || due {
			readBack, err := ctrl.settings(orderCtx)
			wanted := changedSettings(from, to)
			if err == nil {
				out.hasOldPools = listsOtherPools(readBack.Pools, wanted.Pools)
			}
			ignored = err == nil && (!settingsApplied(readBack, wanted) || (writeErr != nil && keepsOldPools(readBack, wanted)))
			switch {
			case errors.Is(err, ErrAnother):
				return out, workload.Errorf(workload.Conflict, "%s: %w", m.Host, ErrAnother)
			case err != nil:
				missing = cmp.Or(missing, "its settings cannot be read: "+err.Error())
			case ignored:
				missing, current, write = cmp.Or(missing, "its settings differ from those that were written"), readBack, due
			case missing == "":
				if wakes(from, to) {
					m.MarkAwake()
				}
				m.recordSuccess(order)
				return out, nil
			}
		}
		if writeErr != nil && ctx.Err() == nil {
			missing += " (the order ended with: " + writeErr.Error() + ")"
		}
		done()
		// Some miners take seconds and others minutes, so the interval grows.
		pause := max(watch.Every, min(time.Since(written)/8, time.Minute))
		expired := deadline.C
		if order.awaitsStart && starting && !ignored {
			deadline.Reset(pause + watch.Within)
			expired = nil
		}
		select {
		case <-ctx.Done():
			return out, workload.Errorf(workload.Unavailable, "%s: %s: %w", m.Host, missing, context.Cause(ctx))
		case <-expired:
			return out, m.rollBackPower(orderCtx, ctrl, from, to, &out, workload.Errorf(workload.Unavailable, "%s: after %v %s", m.Host, watch.Within, missing))
		case <-time.After(pause):
		}
		done = m.AcquireSlot(ctx)
	}
}

func (o Order) requestsSleep() bool { return o.Asleep != nil && *o.Asleep }

// resolveUUID sets an empty m.UUID to that of the miner that answers at the address.
func (m *Miner) resolveUUID(ctx context.Context) error {
	if m.UUID != "" {
		return nil
	}
	report, err := m.Read(ctx)
	if err == nil {
		m.UUID = report.UUID(m.Host)
	}
	return err
}

// backUpSettings saves the pools and power target that an order will overwrite. It returns the settings to
// write, which have the miner's original power target if the order asks for that.
func (m *Miner) backUpSettings(order Order, from, to Settings) (_ Settings, warning string) {
	var pools savedPools
	if len(order.Pools) > 0 && !order.restoresPools && (!m.Recall(poolsFact, &pools) || pools.Released || pools.Kept) {
		m.Remember(poolsFact, savedPools{Pools: from.Pools})
	}
	var power savedPower
	ours := m.Recall(powerFact, &power) && (from.Power == nil || *from.Power == power.Set) // If the target is not the one that Sluice set, a person has changed it since.
	switch {
	case order.Power > 0 && needsChange(from.Power, to.Power):
		if !ours {
			power.Own = *from.Power
		}
		m.Remember(powerFact, savedPower{Own: power.Own, Set: *to.Power})
	case order.Power == 0 && order.OwnPower && ours && power.Own == 0 && m.Identity.Family == parse.LuxOS:
		warning = "it had no power target, and keeps the last one: choose its profile on its own page"
	case order.Power == 0 && order.OwnPower && ours:
		to.Power = &power.Own
	}
	if wakes(from, to) && m.Identity.Family == parse.Antminer {
		if _, known := m.wakeMode(); !known {
			warning = "it wakes in its normal mode: the mode before its sleep is not known here"
		}
	}
	return to, warning
}

// recordSuccess saves the order's passwords, and erases a saved power target that the order has
// restored.
func (m *Miner) recordSuccess(order Order) {
	m.rememberPasswords(order)
	if order.Power == 0 && order.OwnPower && m.Recall(powerFact, &savedPower{}) {
		m.Remember(powerFact, nil)
	}
}

// Release restores the pools, power target and mode that the miner had before Sluice took it over. It
// returns NotFound if none were saved.
func (m *Miner) Release(ctx context.Context, asleep bool, watch Watch) (Outcome, error) {
	if err := m.resolveUUID(ctx); err != nil {
		return Outcome{}, err
	}
	var own savedPools
	if !m.Recall(poolsFact, &own) {
		return Outcome{}, workload.Errorf(workload.NotFound, "%s: this agent has not taken control of the miner", m.Host)
	}
	own.Released = true
	m.Remember(poolsFact, own) // The release is recorded first, or a running Session would set Sluice's pools again.
	m.Remember(SleptFact, nil)
	for _, fact := range []string{workerFact, adoptedFact, steeringFact, formerFact, backupsFact, failedFact, rangeFact} {
		m.forget(fact)
	}
	out, err := m.Apply(ctx, own.restoring(asleep), watch)
	if own.lacking() {
		out.Warning = "it had no pools of its own, and sleeps"
	}
	return out, err
}

// maxSlotTime is how long one miner may hold a slot of the semaphore Turns. The work on a slower miner
// continues without a slot, since waiting for its answer costs nothing.
const maxSlotTime = 2 * time.Second

// AcquireSlot waits for a slot of the semaphore Turns, if there is one. The returned function releases
// the slot.
func (m *Miner) AcquireSlot(ctx context.Context) (done func()) {
	if m.Turns == nil {
		return func() {}
	}
	select {
	case m.Turns <- struct{}{}:
		leave := sync.OnceFunc(func() { <-m.Turns })
		late := time.AfterFunc(maxSlotTime, leave)
		return func() { late.Stop(); leave() }
	case <-ctx.Done():
		return func() {}
	}
}

// Send writes an order's settings without waiting for their effect, which the caller sees in its next
// readings. Its errors are those of Apply.
func (m *Miner) Send(ctx context.Context, order Order) error {
	if order.requestsSleep() {
		m.forget(awakeFact)
	}
	ctrl, err := m.controller()
	if err != nil {
		return err
	}
	if ctx, err = m.beginOrder(ctx, order.requestsSleep()); err != nil {
		return err
	}
	var from Settings
	if _, writesWholeConfig := ctrl.(antminerController); writesWholeConfig || m.answerLost || len(order.Pools) > 0 || order.Power > 0 {
		if from, err = ctrl.settings(ctx); err != nil {
			return err
		}
	}
	to, err := m.targetSettings(ctx, ctrl, order, from)
	if err != nil {
		return err
	}
	to, _ = m.backUpSettings(order, from, to)
	if sameSettings(from, to) {
		return nil
	}
	return m.writeSettings(ctx, ctrl, from, to)
}

// writeSettings writes settings. If the answer is lost, it reads them back to see whether they
// arrived. It does so after a refusal too, since a miner may refuse to enter the state that it is in.
func (m *Miner) writeSettings(ctx context.Context, ctrl controller, from, to Settings) error {
	err := ctrl.write(ctx, from, to)
	if errors.Is(err, ErrAnother) {
		return workload.Errorf(workload.Conflict, "%s: %w", m.Host, ErrAnother)
	}
	m.answerLost = isAnswerLost(err)
	if !m.answerLost && !isRefusedRequest(err) {
		return err
	}
	wanted := changedSettings(from, to)
	now, readErr := ctrl.settings(ctx)
	if readErr == nil && settingsApplied(now, wanted) && !keepsOldPools(now, wanted) && !needsChange(now.Asleep, to.Asleep) {
		m.answerLost = false
		return nil
	}
	return err
}

// isAnswerLost reports whether an order may have been carried out though it ended in an error.
func isAnswerLost(err error) bool {
	return err != nil && workload.KindOf(err) == workload.Unavailable && !errors.Is(err, ErrAnother)
}

func wakes(from, to Settings) bool { return from.isAsleep() && !*to.Asleep }

// sameSettings reports whether nothing has to be written.
func sameSettings(from, to Settings) bool {
	return samePools(from.Pools, to.Pools) && !needsChange(from.Power, to.Power) && !needsChange(from.Asleep, to.Asleep)
}

// changedSettings returns the settings that must be verified after a write. A sleeping miner may not
// report the others.
func changedSettings(from, to Settings) Settings {
	if samePools(from.Pools, to.Pools) {
		to.Pools = nil
	}
	if !needsChange(from.Power, to.Power) {
		to.Power = nil
	}
	return to
}

// rollBackPower restores the former power target after a failed order has raised it. It adds the
// result to the error.
func (m *Miner) rollBackPower(ctx context.Context, ctrl controller, from, to Settings, out *Outcome, cause error) error {
	if !out.Changed || from.Power == nil || to.Power == nil || *from.Power == 0 || *to.Power <= *from.Power {
		return cause
	}
	now, err := ctrl.settings(ctx)
	if err == nil && !needsChange(now.Power, from.Power) {
		return cause // The miner never accepted the higher target.
	}
	if err == nil {
		lower := now
		lower.Power = from.Power
		err = m.writeSettings(ctx, ctrl, now, lower)
	}
	if err != nil {
		return workload.Errorf(workload.KindOf(cause), "%w; the miner's power target could not be restored", cause)
	}
	var power savedPower
	if m.Recall(powerFact, &power) {
		m.Remember(powerFact, savedPower{Own: power.Own, Set: *from.Power})
	}
	out.RolledBack = true
	return workload.Errorf(workload.KindOf(cause), "%w; the miner's power target was restored", cause)
}

// targetSettings returns the settings that result from an order. It returns Invalid if the family does
// not support them.
func (m *Miner) targetSettings(ctx context.Context, ctrl controller, o Order, from Settings) (Settings, error) {
	to, family := from, m.Identity.Family
	if o.Asleep != nil {
		to.Asleep = o.Asleep
	}
	if len(o.Pools) > 0 {
		to.Pools = slices.Clone(m.withinSlots(o.Pools))
		if hasExactlyPools(from.Pools, to.Pools) {
			to.Pools = from.Pools // Writing equal pools would restart some miners.
		}
	}
	if o.Power > 0 {
		hiddenBySleep := from.isAsleep() && m.Recall(powerFact, &savedPower{}) // It has taken a target before.
		if (from.Power == nil && !hiddenBySleep) || !protocols[family].powerTarget {
			return to, workload.Errorf(workload.Invalid, "%s has %w", family, errNoPowerTarget)
		}
		to.Power = new(o.Power)
		if s, ok := ctrl.(presetChooser); ok {
			watts, err := s.presetWithin(ctx, o.Power)
			if err != nil {
				return to, err
			}
			to.Power = new(watts)
		}
	}
	return to, nil
}

// withinSlots drops the pools for which the miner has no slot.
func (m *Miner) withinSlots(pools []PoolSetting) []PoolSetting {
	slots := protocols[m.Identity.Family].poolSlots
	if m.Identity.Family == parse.Avalon && m.Recall(onePoolFact, new(bool)) {
		slots = 1
	}
	return pools[:min(len(pools), slots)]
}

// settingsApplied reports whether the miner has the wanted settings. It ignores spare pool slots, and
// a sleep state that the miner does not report.
func settingsApplied(have, want Settings) bool {
	if (have.Asleep != nil && needsChange(have.Asleep, want.Asleep)) || needsChange(have.Power, want.Power) {
		return false
	}
	n := min(len(have.Pools), len(want.Pools))
	return n == len(want.Pools) && samePools(have.Pools[:n], want.Pools)
}

// keepsOldPools reports whether a write of pools has broken off between adding the new ones and removing the old ones.
func keepsOldPools(have, want Settings) bool {
	return len(want.Pools) > 0 && !hasExactlyPools(have.Pools, want.Pools)
}

// listsOtherPools reports whether pools were ordered, and the miner could fall back to one that is not among them.
func listsOtherPools(have, want []PoolSetting) bool {
	isOther := func(p PoolSetting) bool {
		return !slices.ContainsFunc(want, func(w PoolSetting) bool { return SameEndpoint(w.URL, p.URL) && workload.SameUser(w.User, p.User) })
	}
	return len(want) > 0 && slices.ContainsFunc(have, isOther)
}

// wrongPoolText is the text that discrepancy returns if a miner hashes for a pool that the Order does not list.
const wrongPoolText = "it works for another pool"

// noHashText is its text for a miner that should hash and does not.
const noHashText = "it does not hash"

// discrepancy says why the report now does not show the order's effect yet, such as "it still hashes". It
// returns "" if the order has taken effect.
func (o Order) discrepancy(before, now parse.Report) string {
	asleep := o.Asleep != nil && *o.Asleep
	switch {
	case asleep && now.Hashrate == nil && now.Power == nil:
		return "neither hashrate nor watts can be seen"
	case asleep && now.Hashrate != nil && now.Hashrate.Milli > 0:
		return "it still hashes"
	case asleep && now.Power != nil && before.Power != nil && before.Hashrate != nil && before.Hashrate.Milli > 0 && now.Power.Watts > before.Power.Watts/2:
		return "it still draws more than half of its former power"
	case asleep:
		return ""
	case (o.Asleep != nil || len(o.Pools) > 0) && (now.Hashrate == nil || now.Hashrate.Milli == 0):
		return noHashText
	case o.Power > 0 && now.Power == nil:
		return "its watts cannot be seen"
	case o.Power > 0 && now.Power.Watts > o.Power+o.Power*3/100+10:
		return "it draws more than its target"
	}
	if len(o.Pools) > 0 {
		p, ok := now.ActivePool()
		if !ok && len(now.Pools) > 0 {
			p = now.Pools[0] // A miner that hashes without naming its pool uses the first.
		}
		if !slices.ContainsFunc(o.Pools, func(w PoolSetting) bool { return SameEndpoint(w.URL, p.URL) && workload.SameUser(w.User, p.User) }) {
			return wrongPoolText
		}
	}
	return ""
}

// Result is the outcome of an order for one of several miners.
type Result struct {
	Miner *Miner
	Outcome
	Err error
}

// Curtail applies one order to many miners, at most parallel at once. It returns when all are done or the
// context ends, with the result for miners[i] at index i. A miner that hangs blocks only its own slot.
func Curtail(ctx context.Context, miners []*Miner, order Order, watch Watch, parallel int) []Result {
	return forEachMiner(ctx, miners, watch.Apart, parallel, func(m *Miner) (Outcome, error) { return m.Apply(ctx, order, watch) })
}

// Release restores the original settings of many miners, at most parallel at once. See Miner.Release.
func Release(ctx context.Context, miners []*Miner, asleep bool, watch Watch, parallel int) []Result {
	return forEachMiner(ctx, miners, watch.Apart, parallel, func(m *Miner) (Outcome, error) { return m.Release(ctx, asleep, watch) })
}

func forEachMiner(ctx context.Context, miners []*Miner, startInterval time.Duration, parallel int, do func(*Miner) (Outcome, error)) []Result {
	results := make([]Result, len(miners))
	limit := make(chan struct{}, max(parallel, 1))
	var wg sync.WaitGroup
	for i, m := range miners {
		results[i].Miner = m
		if i > 0 && startInterval > 0 {
			_ = sleepFor(ctx, startInterval) // The select below reports a cancellation.
		}
		select {
		case limit <- struct{}{}:
		case <-ctx.Done():
			results[i].Err = workload.Errorf(workload.Unavailable, "%s: %w", m.Host, context.Cause(ctx))
			continue
		}
		wg.Go(func() {
			defer func() { <-limit }()
			results[i].Outcome, results[i].Err = do(m)
		})
	}
	wg.Wait()
	return results
}
