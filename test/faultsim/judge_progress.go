package faultsim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

const (
	// progressTimeout covers the longest dwell, a ramp, and the back-off after failed starts.
	progressTimeout = 5 * time.Minute
	// rampTimeout lets each ASIC of a site have a minute of its own.
	rampTimeout = 20 * time.Minute
	// retryTime is how long Sluice may avoid a pool or a miner that has failed.
	retryTime = 30 * time.Minute
	// tuningTime is how long Sluice lets an ASIC's rate settle, with room for noise.
	tuningTime = 45 * time.Minute
	// heldShare is the part of the turnover for which Sluice changes no plan, with room for noise.
	heldShare = 0.006
	// clearly is the factor between income and cost beyond which no start or noise changes the verdict.
	clearly = 1.3
)

// checkDevices judges the use of each sound machine.
func (w *world) checkDevices() {
	_, frozen := w.ordered[freeze]
	for _, m := range w.machines() {
		id, order, why := string(m.device.ID), m.order(), m.record().Reason
		if d := m.record(); w.wall().Sub(d.AssignedAt) < 4*judgeEvery && !m.n.broken { // There, each job of one owner gets its try.
			w.doubt(ruleSteady, id, 3*time.Minute, "gets one order after another: %s, %s", why.Code, why.Sentence("USD"))
		}
		switch {
		case !m.sound():
		case m.trains():
			w.checkTimeLimit(m.proc)
		case m.waitsForRamp(), m.n.site.ramp > 0 && m.record().Assigned.Kind == workload.Training:
			w.seen.lastChange = w.now
			w.checkRampWait(m)
		case order != nil && order.Wallet != w.coins[order.Coin].wallet:
			w.checkWallet(m, order)
		case frozen:
		case order == nil && m.pays() && !w.mayRest(m, why.Code):
			w.doubt(ruleWorks, id, progressTimeout, "rests although it pays: %s, %s", why.Code, why.Sentence("USD"))
		case order != nil && m.loses(order.Coin) && !w.mayLose(m, why.Code):
			w.doubt(ruleRests, id, progressTimeout, "mines %s at a loss: %s, %s", order.Coin, why.Code, why.Sentence("USD"))
		case order != nil && w.skipsFirstPool(order):
			w.doubt(rulePoolOrder, id, trialTimeout, "mines for %s", order.Pool)
		}
	}
}

// checkTimeLimit judges one process of a job. The time of earlier attempts only brings the end nearer.
func (w *world) checkTimeLimit(p *proc) {
	job := p.run.Train
	clockError := w.clockSteps + valueIf(w.drifting, 2*maxServerSkew, 0) // Two leaders may read the start and the end.
	timeout := notice + clockError + w.slow["idle rounds"]
	if limit := job.Spec.Limits.Time; limit > 0 && w.now-p.began > limit && !p.stopping {
		w.doubt(ruleTimeLimit, fmt.Sprint("job ", job.Job), timeout, "has run for %s, want at most %s", w.now-p.began, limit)
	}
}

// margin returns an hour's income on a coin, and its cost above rest.
func (m *machine) margin(name workload.CoinName) (income, cost float64) {
	return m.marginAt(name, m.n.w.now)
}

// marginAt returns the margin at the energy price of another time.
func (m *machine) marginAt(name workload.CoinName, when time.Duration) (income, cost float64) {
	w, at := m.n.w, m.n.site
	now := m.steady(w.coins[name].algorithm)
	return w.gross(name, now.rate), (now.watts - m.idle + float64(m.device.NodeDraw.Busy-m.device.NodeDraw.Idle)) * at.pue / 1000 * at.price(when)
}

// pays reports whether some working pool clearly pays for the machine's energy.
func (m *machine) pays() bool { return m.paysAt(m.n.w.now) }

func (m *machine) paysAt(when time.Duration) bool {
	for _, p := range m.n.w.pools { // The order does not matter for a yes or no.
		if income, cost := m.marginAt(p.coin, when); income > 0 && income > clearly*cost && !p.dead && !p.mute {
			return true
		}
	}
	return false
}

// bestGain returns the most that an hour of mining would net above rest.
func (m *machine) bestGain() (gain float64) {
	for _, p := range m.n.w.pools { // The order does not matter for a maximum.
		income, cost := m.margin(p.coin)
		gain = max(gain, income-cost)
	}
	return gain
}

func (m *machine) loses(name workload.CoinName) bool {
	income, cost := m.margin(name)
	return clearly*income < cost
}

// mayRest reports whether a reason for resting is true. Passing reasons, such as the dwell, are left to the timeout.
func (w *world) mayRest(m *machine, why workload.Code) bool {
	switch why {
	case workload.CodeHeld:
		return m.bestGain() < heldShare*w.turnover()
	case workload.CodeBan:
		return w.under(banLimit, m.n)
	case workload.CodeOffer:
		return w.under(offerLimit, m.n)
	case workload.CodeCap:
		return m.lacksPowerToStart()
	case workload.CodePeak:
		return m.n.site.peakPrice > 0
	case workload.CodeTarget:
		return w.yieldsToTarget(m)
	case workload.CodeOverride:
		return m.parkedByOrder()
	case workload.CodeDrain:
		return m.n.drained()
	case workload.CodePoolDown:
		return w.recent(poolFault, retryTime)
	case workload.CodeMinerMissing, workload.CodeCrashLoop, workload.CodeStartFailed:
		return w.recent(processFault, retryTime)
	case workload.CodeStable: // A start is in vain if energy becomes dear before the warm-up ends.
		return len(w.lostFeeds) > 0 || !m.paysAt(w.now+m.warmUp) || m.isBannedBeforePayback()
	case workload.CodeNoPrice, workload.CodeUnprofit: // The last price holds.
		return len(w.lostFeeds) > 0
	}
	return false
}

// isBannedBeforePayback reports whether a ban begins before an ASIC has earned back the income of its warm-up. Until one
// is measured, Sluice assumes that of the slowest model.
func (m *machine) isBannedBeforePayback() bool {
	if m.kind != workload.ASIC {
		return false
	}
	w := m.n.w
	income, cost := m.margin("BTC")
	payback := time.Duration(float64(a2.warmUp) * income / (income - cost))
	return slices.ContainsFunc(w.limits, func(l *limit) bool {
		return l.kind == banLimit && l.covers(m.n) && w.now < l.from && l.from < w.now+payback
	})
}

// mayLose reports whether a reason for mining at a loss is true.
func (w *world) mayLose(m *machine, why workload.Code) bool {
	switch why {
	case workload.CodeHeld:
		income, cost := m.margin(m.order().Coin)
		return cost-income < heldShare*w.turnover() || len(w.lostFeeds) > 0
	case workload.CodeMeasuring:
		return m.onTrial()
	case workload.CodeFloor:
		return w.under(floorLimit, m.n)
	case workload.CodeTarget:
		return w.target != nil && w.target.favoursOthers()
	}
	return len(w.lostFeeds) > 0 // The last price holds.
}

// turnover adds an hour's income and cost of all machines.
func (w *world) turnover() (sum float64) {
	for _, m := range w.machines() {
		hour := m.hourly().abs()
		sum += hour.mined + hour.earned + hour.cost
	}
	return sum
}

func (w *world) under(kind limitKind, n *node) bool {
	return slices.ContainsFunc(w.limits, func(l *limit) bool { return l.kind == kind && l.site == n.site && l.has(w.now) })
}

// lacksPower reports whether some cap above a node has no room for more watts. A machine that works, waits
// for the ramp or is out of sight counts with its highest draw.
func (w *world) lacksPower(n *node, more float64) bool {
	return slices.ContainsFunc(w.limits, func(l *limit) bool {
		if !l.caps() || !l.covers(n) || !l.widened(time.Minute).has(w.now) {
			return false
		}
		if l.metered() {
			return true // The controller keeps a reserve for the other load; the scenarios judge its size.
		}
		watts := more
		for _, m := range w.machines() {
			if l.covers(m.n) {
				starts := m.waitsForRamp() || m.awaitsGangTurn()
				watts += valueIf(m.busy() || starts || !m.sound(), m.worstCase(), m.idle) + float64(m.device.NodeDraw.Busy)
			}
		}
		return watts*l.site.pue*(1+sensorError) > w.allowed(l)
	})
}

// lacksPowerToStart reports whether some cap has no room for a resting machine. Until it has run, it counts with its
// profile, which may name more watts than it draws.
func (m *machine) lacksPowerToStart() bool {
	byProfile := len(m.record().Readings) == 0
	return m.n.w.lacksPower(m.n, m.worstCase()*valueIf(byProfile, 1+profileError, 1))
}

// worstCase returns the draw that Sluice must allow for. Until a machine has run, that may be the most of its kind.
func (m *machine) worstCase() float64 {
	if m.n.w.state.Policy.Profile(m.name) == nil && len(m.record().Readings) == 0 {
		return float64(m.kind.MaxWatts())
	}
	return m.most()
}

// onTrial reports whether an ASIC without a profile may still be tuning. Sluice stops none for such a rate.
func (m *machine) onTrial() bool {
	return m.name == a2.name && m.order() != nil && len(m.record().Readings) == 0 && m.n.w.now-m.started < m.warmUp+tuningTime
}

func (m *machine) waitsForRamp() bool { return m.sound() && m.n.control.State.Waiting(m.device.ID) }

// awaitsGangTurn reports whether a job has the machine, and waits in the leader's ramp queue.
func (m *machine) awaitsGangTurn() bool {
	a, granted := m.n.w.state.Jobs.At(m.record().Assigned.Job).Current()
	return granted && a.WaitsForRamp()
}

// backsOff reports whether a machine may still wait for its next try after failed starts.
func (m *machine) backsOff() bool {
	return m.record().NotBefore > m.n.w.state.Wall && m.n.w.recent(processFault, retryTime)
}

func (m *machine) parkedByOrder() bool { return m.n.w.ordered[parkOrder(m.device.ID)] != "" }

// takesJobs is false for a model without a profile in an upgraded cluster.
func (m *machine) takesJobs() bool { return m.name != g3.name || !m.n.w.features[withUpgrade] }

func (n *node) drained() bool { return n.w.state.Nodes.At(n.id).Drain != nil }

// closedForFailures reports whether an incident says that the node gets no jobs. Its own judge checks that incident.
func (n *node) closedForFailures() bool {
	return n.w.state.Verdict(n.w.state.Nodes.At(n.id), n.w.wall()).Closed
}

// checkJobs judges waiting jobs, gangs and the tenants' shares.
func (w *world) checkJobs() {
	_, frozen := w.ordered[freeze]
	for _, id := range w.state.JobIDs() {
		j, name := w.state.Jobs.Ref(id), jobName(id)
		a, _ := j.Current()
		switch {
		case j.Phase == workload.Active && a.Phase != workload.Running && !w.recent(nodeFault, judgeEvery):
			w.doubt(ruleGangs, name, valueIf(w.features[withRamps], rampTimeout, progressTimeout), "is %s on %v: %s", a.Phase, a.Devices, j.Reason.Sentence("USD"))
		case j.Phase == workload.Active && j.Spec.Replica == nil && !isEndless(j.Spec):
			w.seen.lastChange = w.now
		case j.Phase == workload.Queued && (j.Spec.Value.Bid >= payingBid || w.isOwnWork(j)) && !frozen:
			room := slices.DeleteFunc(w.roomFor(j.Spec), func(n *node) bool { return w.isForAnotherLoan(n, j) })
			if len(room) > 0 && !w.mayWait(j, room) {
				w.doubt(ruleStarts, name, progressTimeout, "waits although %s has room: %s, %s", room[0].id, j.Reason.Code, j.Reason.Sentence("USD"))
			}
		}
	}
	for _, tenant := range sorted(w.quotas) {
		if got := w.gpusOf(tenant); got > w.quotas[tenant] {
			w.doubt(ruleTenants, "tenant "+string(tenant), notice, "has %d GPUs, want at most %d", got, w.quotas[tenant])
		}
	}
}

// isForAnotherLoan reports whether the log binds another waiting loan of a job's service to a node, and the job to
// other nodes. That other loan must then explain why the node is free.
func (w *world) isForAnotherLoan(n *node, j *state.Job) bool {
	if own := w.state.BoundNodes(j); own == nil || slices.Contains(own, n.id) {
		return false
	}
	return slices.ContainsFunc(w.state.Services[j.Spec.Service()].Replicas, func(id workload.JobID) bool {
		other := w.state.Jobs.At(id)
		return other.Phase == workload.Queued && slices.Contains(w.state.BoundNodes(&other), n.id)
	})
}

// gpusOf counts the GPUs on which a tenant's jobs run, and could be stopped.
func (w *world) gpusOf(tenant workload.TenantName) (gpus int) {
	for _, m := range w.machines() {
		if m.trains() && m.sound() && m.proc.run.Train.Spec.Tenant == tenant {
			gpus++
		}
	}
	return gpus
}

// roomFor lists the nodes that could take a whole job without stopping another.
func (w *world) roomFor(spec workload.Spec) (nodes []*node) {
	if spec.Gang.PerNode != 0 && spec.Gang.PerNode < spec.Gang.GPUs {
		return nil
	}
	for _, n := range w.nodes {
		free := 0
		for _, m := range n.machines {
			taken := m.trains() || m.awaitsGangTurn() || m.parkedByOrder() || m.backsOff()
			if m.kind == workload.GPU && n.owner == nil && m.sound() && m.takesJobs() && !taken {
				free++
			}
		}
		fits := free >= spec.Gang.GPUs && n.hasRoomFor(&spec, spec.Gang.GPUs)
		if fits && !n.drained() && !n.closedForFailures() && n.canRun(spec) && (spec.Lending() == nil || n.guest != nil && n.guest.suits(n)) {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

// mayWait reports whether a job's reason for waiting is true, although some nodes have room for it.
func (w *world) mayWait(j *state.Job, room []*node) bool {
	gpus := j.Spec.Gang.GPUs
	capped := func(n *node) bool { return w.lacksPower(n, float64(gpus)*n.machines[0].train) }
	switch j.Reason.Code {
	case workload.CodeCap, workload.CodePrice: // Under a cap, jobs bid for power.
		powered := slices.DeleteFunc(slices.Clone(room), capped)
		mayBeBound := len(j.Attempts) > 0 // Its checkpoint may lie under the cap.
		return len(powered) == 0 || mayBeBound && slices.ContainsFunc(w.nodes, capped)
	case workload.CodeNodeResources: // A reason speaks of one place alone, and the job's checkpoint may lie there.
		return w.someNodeLacks(&j.Spec) && (len(j.Attempts) > 0 || !slices.ContainsFunc(room, func(n *node) bool { return !capped(n) }))
	case workload.CodeQuota:
		if j.Reason.Text(workload.FigRule) == "Target/goal" && w.target.limits(j.Spec.Tenant) {
			return true
		}
		limit, limited := w.quotas[j.Spec.Tenant]
		return limited && (w.gpusOf(j.Spec.Tenant)+gpus > limit || w.recent(nodeFault, judgeEvery))
	case workload.CodeNotice:
		tooSlow := func(n *node) bool { return !w.keepsPromise(j, n) }
		open := slices.DeleteFunc(slices.Clone(room), tooSlow)
		mayBeBound := len(j.Attempts) > 0                        // It avoids the nodes on which it has just failed.
		powered := slices.DeleteFunc(slices.Clone(open), capped) // A cap may close the other places.
		return (len(powered) == 0 && slices.ContainsFunc(w.nodes, tooSlow)) || (mayBeBound && len(open) < len(room))
	case workload.CodeBudget:
		w.cover["job held by a budget"] = 1
		return w.exceedsBudget(j)
	case workload.CodeTarget:
		return w.target != nil && w.target.favoursOthers()
	case workload.CodeFloor:
		return slices.ContainsFunc(room, func(n *node) bool { return w.under(floorLimit, n) })
	case workload.CodePeak:
		return room[0].site.peakPrice > 0
	case workload.CodeNoFit:
		if faulty := j.Reason.Text(workload.FigFaulty); faulty != "" && w.recent(processFault, retryTime) {
			room = slices.DeleteFunc(slices.Clone(room), func(n *node) bool { return strings.Contains(faulty, string(n.id)) })
		}
		onlyOldAgents := !slices.ContainsFunc(room, func(n *node) bool { return !n.oldAgent })
		return len(room) == 0 || len(j.Attempts) > 0 && onlyOldAgents // Its files may lie on a node with a newer agent.
	case workload.CodeDataLocal:
		if named := j.Reason.Text(workload.FigFilesOn); named != "" {
			away := func(n *node) bool { return strings.Contains(named, string(n.id)) && !n.inTouch() }
			return slices.ContainsFunc(w.nodes, away) || w.recent(nodeFault, judgeEvery)
		}
		return len(j.Attempts) > 0
	case workload.CodeReserved, workload.CodeQueue:
		return slices.ContainsFunc(w.state.JobIDs(), func(id workload.JobID) bool { return id != j.ID && w.state.Jobs.Ref(id).Phase == workload.Queued })
	case workload.CodeNodeFault:
		return w.recent(processFault, retryTime)
	case workload.CodeStartFailed, workload.CodeExit:
		return w.recent(processFault, 2*progressTimeout)
	case workload.CodeNoPrice:
		return len(w.lostFeeds) > 0
	}
	return false
}
