package faultsim

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// memory is what the checks remember between events.
type memory struct {
	jobs       map[workload.JobID]state.Job
	ends       map[attemptKey]time.Duration // when an attempt's work is done
	codes      map[attemptKey]int
	lastChange time.Duration              // when something was last committed
	steps      map[workload.JobID]int64   // how far any of its attempts has saved
	marks      map[share]int64            // what a shim has acknowledged last
	seq        map[workload.NodeID]uint64 // the newest report of each node that was taken
}

type attemptKey struct {
	job     workload.JobID
	attempt int
}

// check holds after every event.
func (w *world) check() {
	w.checkBans()
	w.checkCaps()
}

// spawned holds ruleAlone at the instant a process comes to life.
func (w *world) spawned(p *proc) {
	for _, n := range w.nodes {
		for _, id := range sorted(n.procs) {
			q := n.procs[id]
			if q == p || !q.live {
				continue
			}
			for _, d := range p.run.Devices {
				if slices.Contains(q.run.Devices, d) {
					w.fail(ruleAlone, "%s runs on %s, which %s holds", p.run.ID, d, q.run.ID)
				}
			}
			if p.run.Train != nil && q.run.Train != nil && p.run.Train.Job == q.run.Train.Job && p.run.Train.Attempt != q.run.Train.Attempt {
				w.fail(ruleAlone, "attempt %d of job %d starts on %s while attempt %d still runs on %s", p.run.Train.Attempt, p.run.Train.Job, p.n.id, q.run.Train.Attempt, n.id)
			}
		}
	}
	for i, d := range p.run.Devices {
		if persisted := p.n.disk.memory.Durable.Epochs[d]; persisted != p.run.Epochs[i] && p.n.metas[p.run.ID].Epochs[i] < persisted {
			w.fail(ruleEpochs, "%s starts on %s under epoch %d, persisted is %d", p.run.ID, d, p.run.Epochs[i], persisted)
		}
	}
}

// banSlack is what an agent's clock may lag behind: a message and a tick.
const banSlack = 1500 * time.Millisecond

// banNotice is how long before a ban a node must have been told of it: what mines may
// take a while to stop.
const banNotice = 15 * time.Second

// bans are the windows of a run in which nothing may mine.
var bans = func() []workload.Window {
	var out []workload.Window
	set := written[1].Set()
	site := set.Site("north")
	for d := range set.OfKind(config.KindCalendar) {
		if !d.Calendar.Forbidding(config.ActivityMine) {
			continue
		}
		for at := began; at < began+workload.HourMillis; {
			edge, more := d.Calendar.NextEdge(at, site.Location())
			if !more {
				break
			}
			if d.Calendar.ActiveAt(at, site.Location()) {
				out = append(out, workload.Window{From: at, Until: edge, Name: d.Name})
			}
			at = edge
		}
	}
	return out
}()

// checkBans holds ruleLimits: nothing mines in a window that forbids it. A ban that was
// added binds those who were told.
func (w *world) checkBans() {
	for _, ban := range bans {
		if at := w.wall(); at < ban.From.Add(banSlack) || at >= ban.Until {
			continue
		}
		w.cover["checked in a ban"]++
		_, first := documents.Get(config.Key{Kind: config.KindCalendar, Name: ban.Name})
		for _, n := range w.nodes {
			if !first {
				if n.knows == 0 || began.Add(n.knows+banNotice) > ban.From {
					continue
				}
				w.cover["checked in a new ban"]++
			}
			for id, p := range n.procs { // a yes or no: order does not matter
				if p.live && p.run.Kind == workload.Mining {
					w.fail(ruleLimits, "%s mines in %s", id, ban.Name)
				}
			}
		}
	}
}

// capSlack is how late a node alone may keep a cap: until it counts as alone, or
// its shims' leases end, and what stops has used up its grace.
const capSlack = reconcile.AloneAfter + 10*time.Second + banSlack

// checkCaps holds ruleLimits for power: a node that has heard no leader for long draws no
// more than its newest plan allows it, whoever of agent and shims is left to see to
// it. What trains is left to its lease.
func (w *world) checkCaps() {
	at := w.wall()
	for _, n := range w.nodes {
		if n.disk.plan == nil || w.now-n.heard < capSlack {
			continue
		}
		for _, c := range n.disk.plan.Caps {
			if at < c.From.Add(capSlack) || at >= c.Until {
				continue
			}
			w.cover["checked under a cap"]++
			var train, mine int64
			for _, p := range n.procs { // a sum: order does not matter
				switch {
				case p.live && p.run.Mine != nil:
					mine += p.run.Mine.Watts
				case p.live:
					train += p.run.Train.Watts * int64(len(p.run.Devices))
				}
			}
			if mine > 0 && train+mine > c.Watts {
				w.fail(ruleLimits, "%s alone draws %d W for training and %d W for mining; its part of %s is %d W", n.id, train, mine, c.Name, c.Watts)
			}
		}
	}
}

// applied holds what every command must leave intact.
func (w *world) applied(c state.Command, r state.Result) {
	w.seen.lastChange = w.now
	w.checkOrders(c, r)
	if w.o.Endings {
		w.checkChains(c, r)
	}
	if c.Policy != nil && c.Policy.Revision == written[1].Revision && r.Error == "" && w.revised == 0 {
		w.revised = w.now
	}
	if c.Events != nil {
		w.checkTold(*c.Events)
	}
	for id, n := range w.state.Nodes.All() { // each by itself: order does not matter
		w.seen.seq[id] = n.LastSeq
	}
	for id, now := range w.state.Jobs.All() { // each by itself: order does not matter
		if was, known := w.seen.jobs[id]; known {
			w.checkJob(was, now)
		}
		w.seen.jobs[id] = now
	}
	for id := range w.seen.jobs {
		if !w.state.Jobs.Has(id) {
			w.fail(ruleJobs, "job %d is gone", id)
		}
	}
	if w.log.applied%31 == 0 {
		if err := w.state.Book.Check(); err != nil {
			w.fail(ruleBooks, "%v", err)
		}
		w.cover["accounts checked"]++
	}
}

func (w *world) checkJob(was, now state.Job) {
	w.checkSaves(was, now)
	w.checkHeld(was, now)
	if was.Phase == now.Phase && len(was.Attempts) == len(now.Attempts) {
		return
	}
	allowed := map[workload.Phase][]workload.Phase{
		workload.Waiting: {workload.Queued, workload.Held, workload.Cancelled, workload.Failed},
		workload.Held:    {workload.Waiting, workload.Queued, workload.Cancelled},
		workload.Queued:  {workload.Active, workload.Held, workload.Cancelled, workload.Failed},
		workload.Active:  {workload.Queued, workload.Held, workload.Succeeded, workload.Failed, workload.Cancelled},
	}
	if was.Phase != now.Phase && !slices.Contains(allowed[was.Phase], now.Phase) {
		w.fail(rulePhases, "job %d goes from %s to %s", now.ID, was.Phase, now.Phase)
	}
	if was.Phase == workload.Waiting && now.Phase == workload.Queued {
		w.checkQueued(now)
	}
	for _, a := range was.Attempts {
		i := slices.IndexFunc(now.Attempts, func(b state.Attempt) bool { return b.Number == a.Number })
		if i < 0 {
			continue // only the newest are kept
		}
		if b := now.Attempts[i]; a.Phase.Final() && b.Phase != a.Phase {
			w.fail(rulePhases, "attempt %d of job %d goes from %s to %s", a.Number, now.ID, a.Phase, b.Phase)
		}
	}
	w.cover["job "+string(now.Phase)]++
	for _, a := range now.Attempts[:max(len(now.Attempts)-1, 0)] {
		if !a.Phase.Final() {
			w.fail(rulePhases, "job %d has a newer attempt while %d is %s", now.ID, a.Number, a.Phase)
		}
	}
}

// checkQueued holds when a job that waited on others may start: nothing of those is left
// that could still write what it reads.
func (w *world) checkQueued(j state.Job) {
	for _, after := range j.Spec.After {
		id, err := w.state.FindJob(after.Job)
		if err != nil {
			continue
		}
		for _, n := range w.nodes {
			for _, run := range sorted(n.procs) {
				if p := n.procs[run]; p.live && p.run.Train != nil && p.run.Train.Job == id {
					w.fail(ruleAlone, "job %d is %s while job %d, which it waits on, still runs on %s", j.ID, j.Phase, id, n.id)
				}
			}
		}
		w.cover["chains gone on"]++
	}
}

// checkRest holds once faults are over and the cluster had time to come to rest.
func (w *world) checkRest() {
	s := w.state
	for id, name := range w.client.acked {
		if j, ok := s.Jobs.Get(id); !ok || j.Spec.Name != name {
			w.fail(ruleJobs, "job %d (%s) was acknowledged and is not there", id, name)
		}
	}
	for _, n := range w.nodes {
		if s.Nodes.At(n.id).Silent || !n.up || n.link == nil || !n.control.Up() {
			w.fail(ruleBack, "node %s has not come back", n.id)
		}
		if len(n.control.Journal) > 0 {
			w.fail(ruleBack, "node %s still holds %d reports", n.id, len(n.control.Journal))
		}
		w.checkProcs(n)
	}
	for _, id := range s.DeviceIDs() {
		if d := s.Devices.At(id); !d.Settled() || d.Leaving != 0 {
			w.fail(ruleBack, "device %s is %s, ordered to be %s, left by job %d", id, d.Use, d.Assigned, d.Leaving)
		}
	}
	for _, id := range s.JobIDs() {
		if j := s.Jobs.At(id); j.Phase == workload.Active || j.Phase == workload.Queued && (j.Reason.Code == workload.CodeNew || !w.o.Decide) {
			w.fail(ruleDone, "job %d is %s: %s", id, j.Phase, j.Reason.Sentence("USD"))
		}
	}
	if w.now-w.seen.lastChange <= quiet {
		w.fail(ruleQuiet, "the log goes on after %s without a fault", w.o.Settle)
	}
}

// checkProcs compares what runs with what the state says.
func (w *world) checkProcs(n *node) {
	holds := map[workload.DeviceID]reconcile.RunID{}
	for _, id := range sorted(n.procs) {
		for _, d := range n.procs[id].run.Devices {
			holds[d] = id
		}
	}
	for _, d := range n.devices {
		use := w.state.Devices.At(d.ID).Use.Kind
		if id, busy := holds[d.ID]; busy != (use == workload.Mining || use == workload.Training) {
			w.fail(ruleBack, "the state has %s on %s, which runs %q", use, d.ID, id)
		}
	}
}

func describe(c state.Command, r state.Result) string {
	var what string
	switch {
	case c.Plan != nil:
		for _, s := range c.Plan.Stops {
			what += fmt.Sprintf(" stop %d.%d", s.Job, s.Attempt)
		}
		for _, m := range c.Plan.Moves {
			what += fmt.Sprintf(" %s@%d:%s", m.Device, m.Epoch, m.Use)
		}
		for _, s := range c.Plan.Starts {
			what += fmt.Sprintf(" start %d on", s.Job)
			for _, seat := range s.Devices {
				what += fmt.Sprintf(" %s@%d", seat.Device, seat.Epoch)
			}
		}
		what = "plan" + what
	case c.Events != nil:
		what = "events"
		for _, e := range c.Events.Events {
			what += fmt.Sprintf(" %d:%s %s@%d", e.Seq, e.Kind, e.Device, e.Epoch)
		}
	case c.Node != nil:
		what = fmt.Sprintf("node boot %s instance %s running %v", c.Node.Boot, c.Node.Instance, c.Node.Running)
	case c.Silent != nil:
		what = fmt.Sprint("silent ", c.Silent.Nodes)
	case c.Lost != nil:
		what = fmt.Sprintf("lost %d.%d", c.Lost.Job, c.Lost.Attempt)
	case c.Fence != nil:
		what = fmt.Sprintf("fence %s, boot %s", c.Fence.Node, c.Fence.Boot)
	case c.Submit != nil:
		what = fmt.Sprintf("submit %s, %d GPUs: job %d", c.Submit.Spec.Name, c.Submit.Spec.Gang.GPUs, r.Job)
	case c.Cancel != nil:
		what = fmt.Sprintf("cancel %d", c.Cancel.Job)
	case c.Steer != nil:
		what = fmt.Sprintf("steer %d: hold %v release %v requeue %v", c.Steer.Job, c.Steer.Hold, c.Steer.Release, c.Steer.Requeue)
	case c.Saved != nil:
		what = "saved"
		for _, n := range c.Saved.Saves {
			what += fmt.Sprintf(" %d.%d step %d on %s", n.Job, n.Attempt, n.Step, n.Node)
		}
	case c.Orders != nil:
		what = fmt.Sprintf("order %s, taken back %v", c.Orders.Orders[0].Name, c.Orders.Orders[0].Override == nil)
	case c.Release != nil:
		what = fmt.Sprintf("release %s", c.Release.Device)
	case c.Devices != nil:
		what = fmt.Sprintf("devices %s %s", c.Devices.Devices[0].ID, c.Devices.Devices[0].Health)
	default:
		what = "policy or quotes"
	}
	if text := cmp.Or(r.Error, fmt.Sprint(r.Refused)); text != "[]" {
		what += " refused: " + text
	}
	return what
}
