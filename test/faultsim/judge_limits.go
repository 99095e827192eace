package faultsim

import (
	"cmp"
	"slices"
	"time"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

type limitKind string

const (
	banLimit    limitKind = "ban"
	capLimit    limitKind = "cap"
	floorLimit  limitKind = "floor"
	offerLimit  limitKind = "offer"
	noticeLimit limitKind = "notice"
)

// limit is a ban, a cap or a contract as the judges know it.
type limit struct {
	name string
	kind limitKind
	site *site
	hall workload.HallName
	rack workload.RackName
	span
	watts int64
	// baseline is the draw below which an offer pays, in watts.
	baseline int64
	// signal names the Signal whose orders carry the limit.
	signal string
	// founding says that the first policy had it. For the others, logged is when the log got it.
	founding bool
	logged   time.Duration
}

func (l *limit) caps() bool { return l.kind == capLimit }

func (l *limit) covers(n *node) bool {
	return n.in(l.site, l.hall) && (l.rack == "" || n.rack == l.rack)
}

// metered reports whether the limit covers the other load too.
func (l *limit) metered() bool { return l.site.meter != nil && l.hall == "" }

// markLogged notes the limits that a command has brought into the log.
func (w *world) markLogged(c state.Command) {
	for _, l := range w.limits {
		_, isCalendar := w.state.Policy.Get(config.Key{Kind: config.KindCalendar, Name: l.name})
		_, isOrder := w.state.Order(l.name)
		if l.logged == 0 && (isCalendar || isOrder || c.Actor == config.SignalActor+l.signal) {
			l.logged = w.now
		}
	}
}

// announced lists the limits that a leader has sent to each node whose heartbeat it answers now. It looks at all
// sessions each second, and a stream keeps its order.
func (w *world) announced() []*limit {
	return slices.DeleteFunc(slices.Clone(w.limits), func(l *limit) bool { return l.logged == 0 || w.now-l.logged <= time.Second })
}

func (n *node) learn(limits []*limit) {
	for _, l := range limits {
		n.knows[l] = cmp.Or(n.knows[l], n.w.now)
	}
}

const (
	// clockSlack is how far an agent's clock may lag: by a message and a tick.
	clockSlack = 1500 * time.Millisecond
	// notice is how long miners may take to stop after their node has learned of a limit.
	notice = 15 * time.Second
	// capSlack is how late a node alone may keep a cap: it must count as alone, and its miners use up their grace.
	capSlack = reconcile.AloneAfter + 10*time.Second + clockSlack
)

// boundBy reports whether a node has had the time to obey a limit.
func (n *node) boundBy(l *limit) bool {
	return l.founding || n.knows[l] != 0 && n.w.now >= n.knows[l]+notice
}

// checkNodeLimits judges what each node must keep without a leader.
func (w *world) checkNodeLimits() bool {
	for _, n := range w.nodes {
		n.checkBans()
		n.checkShareOfCaps()
	}
	return true
}

func (n *node) checkBans() {
	for _, l := range n.w.limits {
		if l.kind != banLimit || n.site != l.site || !n.boundBy(l) || !(span{l.from + clockSlack, l.until}).has(n.w.now) {
			continue
		}
		n.w.cover[valueIf(l.founding, "checked in a ban", "checked in a new ban")]++
		for _, m := range n.machines {
			if m.order() != nil {
				n.w.fail(ruleLimits, "%s mines in %s", m.device.ID, l.name)
			}
		}
	}
}

// checkShareOfCaps holds a node that is alone to the shares in its plan. Jobs are left to their leases.
func (n *node) checkShareOfCaps() {
	w := n.w
	if n.disk.plan == nil || w.now-n.heard < capSlack {
		return
	}
	var train, mine workload.BoardWatts
	for _, m := range n.machines {
		if m.trains() {
			train += m.proc.run.Train.Watts
		} else if m.busy() {
			mine += n.metas[m.proc.run.ID].Mine.Draw()
		}
	}
	for _, c := range n.disk.plan.Caps {
		if at := w.wall(); at < c.From.Add(capSlack) || at >= c.Until {
			continue
		}
		w.cover["checked under a cap"]++
		if mine > 0 && train+mine > c.Watts {
			w.fail(ruleLimits, "%s alone draws %d W for jobs and %d W for mining, want at most its %d W of %s", n.id, train, mine, c.Watts, c.Name)
		}
	}
}

// drawOf adds up what the machines of a place draw at the meter.
func (w *world) drawOf(s *site, hall workload.HallName) float64 {
	return w.drawUnder(&limit{site: s, hall: hall})
}

func (w *world) drawUnder(l *limit) (watts float64) {
	for _, n := range w.nodes {
		if l.covers(n) {
			for _, m := range n.machines {
				watts += l.site.pue * (m.does().watts + m.nodeShare())
			}
		}
	}
	return watts
}

// allowed returns what a cap leaves to the machines now.
func (w *world) allowed(l *limit) float64 {
	if l.metered() {
		return float64(l.watts) - l.site.meter.others(w.now)
	}
	return float64(l.watts)
}

const (
	// capTimeout covers a meter's stale time, a round and the grace of what stops.
	capTimeout = 45 * time.Second
	// sensorError is how far a device's reading of its draw may be off.
	sensorError = 0.02
)

// checkSiteDraws holds the sum of all machines against each cap.
func (w *world) checkSiteDraws() {
	for _, l := range w.limits {
		if !l.caps() || !l.has(w.now) || slices.ContainsFunc(w.nodes, func(n *node) bool { return l.covers(n) && n.excusedFrom(l) }) {
			continue
		}
		w.cover["site's draw checked"]++
		works := slices.ContainsFunc(w.machines(), func(m *machine) bool { return l.covers(m.n) && m.busy() })
		if watts := w.drawUnder(l); works && watts-w.unmeasuredWatts(l)-w.unregisteredWatts(l) > w.allowed(l)*(1+sensorError) {
			w.doubt(ruleLimits, "the place under "+l.name, capTimeout, "draws %.0f W, want at most %.0f W", watts, w.allowed(l))
		}
	}
}

const (
	// jobMeasured and minerMeasured are how long the manual gives Sluice to measure steady work.
	jobMeasured   = 40 * time.Second
	minerMeasured = time.Minute
)

// unmeasuredWatts sums what new work draws above its orders, as far as its machines' own variation explains that.
func (w *world) unmeasuredWatts(l *limit) (watts float64) {
	for _, m := range w.machines() {
		if !l.covers(m.n) || !m.busy() {
			continue
		}
		if w.now-m.proc.began < valueIf(m.trains(), jobMeasured, max(m.warmUp, m.tuned)+minerMeasured) {
			planned := float64(m.record().Work.Watts)
			watts += min(max(m.does().watts*l.site.pue-planned, 0), figureError*planned)
		}
	}
	return watts
}

// unregisteredWatts sums what the nodes draw that no leader has heard of yet.
func (w *world) unregisteredWatts(l *limit) (watts float64) {
	for _, m := range w.machines() {
		if l.covers(m.n) && !l.metered() && w.state.Nodes.Ref(m.n.id) == nil {
			watts += l.site.pue * (m.does().watts + m.nodeShare())
		}
	}
	return watts
}

// atCap reports whether some place may read as above its cap.
func (w *world) atCap() bool {
	return slices.ContainsFunc(w.limits, func(l *limit) bool {
		return l.caps() && l.has(w.now) && w.drawUnder(l) > w.allowed(l)*(1-sensorError)
	})
}

// excusedFrom reports whether a node cannot keep a cap: it has not heard of it, or it is alone with a job.
func (n *node) excusedFrom(l *limit) bool {
	return !n.off && (!n.boundBy(l) || !n.inTouch() && slices.ContainsFunc(n.machines, (*machine).ignoresCaps))
}

// ignoresCaps reports whether a machine's work is left to its lease. A replica keeps caps from the upgrade on.
func (m *machine) ignoresCaps() bool {
	return m.trains() && (m.proc.service() == nil || m.n.w.features[withUpgrade])
}

// checkLeaseEnd judges a process whose lease is over. Only a cap may end a replica so.
func (p *proc) checkLeaseEnd() {
	w := p.n.w
	if p.service() == nil || w.features[withUpgrade] {
		return
	}
	w.cover["a replica gave way to a cap"]++
	near := func(l *limit) bool {
		return l.caps() && l.covers(p.n) && l.from-w.now < p.run.StopGrace+time.Minute && w.now < l.until+time.Minute
	}
	if p.n.site.meter == nil && !slices.ContainsFunc(w.limits, near) {
		w.fail(ruleOutlasts, "%s on %s ends by its lease, and no cap is near", p.run.ID, p.n.id)
	}
}
