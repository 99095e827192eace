package faultsim

import (
	"fmt"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/leader"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// fault is a kind of failure. inject returns what it has hit, or nothing if it could not happen now.
type fault struct {
	name   string
	inject func(*world, *node) string
}

// plague draws the faults of a run, each at a time of its own.
func (w *world) plague() {
	var drawn []fault
	if w.features[withFaults] {
		for range valueIf(w.o.Storm, 5, 1) + w.rng.IntN(8) {
			drawn = append(drawn, valueIf(w.o.Endings && w.chance(15), fault{"disk lost", wipe}, pick(w, machineFaults)))
		}
	}
	if w.features[withWorkFaults] {
		for range 1 + w.rng.IntN(6) {
			drawn = append(drawn, pick(w, workFaults))
		}
	}
	for _, f := range drawn {
		w.after(w.between(4*time.Second, w.unrest-time.Second), func() { w.inject(f) })
	}
	if w.features[withWorkFaults] && w.chance(40) { // Prices then go stale before the faults end.
		w.after(2*time.Second, func() { w.inject(lostFeed) })
	}
	if w.features[withWorkFaults] && w.features[withMeter] { // Few seeds have a meter, so chance alone would seldom silence it.
		w.after(w.unrest/2, func() { w.inject(silentMeter) })
	}
}

func (w *world) inject(f fault) {
	if victim := f.inject(w, pick(w, w.nodes)); victim != "" {
		w.cover["fault: "+f.name]++
		w.logEvent("%s: %s", f.name, victim)
	}
}

// lasting calls end after a while, at the latest when the faults end.
func (w *world) lasting(lo, hi time.Duration, end func()) time.Duration {
	d := min(w.between(lo, hi), w.unrest-w.now)
	w.after(d, end)
	return d
}

// outage returns the longest that a machine stays away.
func (w *world) outage() time.Duration { return max(2*time.Minute, w.unrest/3) }

func lasts[Name ~string](victim Name, d time.Duration) string {
	return fmt.Sprintf("%s, for %s", victim, d.Round(time.Second))
}

// machineFaults harm servers, agents, devices and the network.
var machineFaults = []fault{
	{"leadership moves", moveLeadership},
	{"leader dies", killLeader},
	{"quorum lost", loseQuorum},
	{"agent restarts", func(w *world, n *node) string { return killAgent(w, n, time.Second) }},
	{"agent killed", func(w *world, n *node) string { return killAgent(w, n, w.outage()) }},
	{"agent stopped", stopAgent},
	{"power lost", cutPower},
	{"network flaps", func(w *world, n *node) string { return cutNetwork(w, n, time.Minute) }},
	{"network cut", cutOffJob},
	{"stream cut", cutStream},
	{"stream stalls", stallStream},
	{"disk full", fillDisk},
	{"device fails", failDevice},
	{"real clock set", setClock},
}

func moveLeadership(w *world, _ *node) string {
	s := pick(w, w.servers)
	if s.down {
		return ""
	}
	w.elect(s)
	return s.id
}

func killLeader(w *world, _ *node) string {
	dead := w.leader
	if dead == nil {
		return ""
	}
	dead.down = true
	w.lose()
	w.after(w.between(300*time.Millisecond, 3*time.Second), w.replace)
	return lasts(dead.id, w.lasting(5*time.Second, time.Minute, func() { dead.down = false }))
}

func loseQuorum(w *world, _ *node) string {
	w.lose()
	return lasts("all servers", w.lasting(5*time.Second, w.outage(), w.replace))
}

func killAgent(w *world, n *node, longest time.Duration) string {
	n.kill()
	return lasts(n.id, w.lasting(100*time.Millisecond, longest, n.begin))
}

func stopAgent(w *world, n *node) string {
	d := w.lasting(time.Second, 2*time.Minute, func() {})
	n.paused = w.now + d
	return lasts(n.id, d)
}

func cutPower(w *world, n *node) string {
	if n.off {
		return ""
	}
	n.crash()
	if w.chance(60) {
		w.after(w.between(5*time.Second, 40*time.Second), n.fence)
	}
	return lasts(n.id, w.lasting(10*time.Second, w.outage(), n.powerUp))
}

// cutOffJob cuts the network of a node that runs a job, if there is one. Few seeds would otherwise lose a job by its lease.
func cutOffJob(w *world, drawn *node) string {
	runsJob := func(m *machine) bool { return m.trains() && m.proc.service() == nil }
	machines := w.machines()
	if i := slices.IndexFunc(machines, runsJob); i >= 0 && !w.o.Storm && !slices.ContainsFunc(drawn.machines, runsJob) {
		drawn = machines[i].n
	}
	return cutNetwork(w, drawn, w.outage())
}

func cutNetwork(w *world, n *node, longest time.Duration) string {
	d := w.lasting(time.Second, longest, func() {})
	n.isolate(d)
	return lasts(n.id, d)
}

// isolate takes the network away for a while. What was on its way comes late.
func (n *node) isolate(d time.Duration) {
	n.cut = true
	n.w.after(d, func() { n.cut = false })
	if n.link != nil {
		n.link.stalled = n.w.now + d + n.w.between(0, 2*time.Second)
	}
}

func cutStream(w *world, n *node) string {
	switch {
	case n.link == nil:
		return ""
	case w.chance(50):
		n.link.closeServer()
	default:
		n.closed(n.link)
	}
	return string(n.id)
}

func stallStream(w *world, n *node) string {
	if n.link == nil {
		return ""
	}
	d := w.between(time.Second, 20*time.Second)
	n.link.stalled = w.now + d
	return lasts(n.id, d)
}

func fillDisk(w *world, n *node) string {
	n.full = true
	w.note(processFault)
	return lasts(n.id, w.lasting(time.Second, 30*time.Second, func() { n.full = false }))
}

func failDevice(w *world, n *node) string {
	id := n.machines[0].device.ID
	if w.chance(40) {
		w.health(n, workload.InQuarantine)
		w.repair(n)
		return string(id) + ", until a person releases it"
	}
	w.health(n, workload.Failing)
	return lasts(id, w.lasting(5*time.Second, w.outage()/2, func() { w.health(n, workload.Healthy) }))
}

func setClock(w *world, n *node) string {
	if n.off {
		return "" // Nothing could tell that it was set.
	}
	if w.chance(70) {
		n.skew += w.between(-2*time.Hour, 2*time.Hour)
		return string(n.id)
	}
	s := pick(w, w.servers)
	step := w.between(-20*time.Second, 20*time.Second) // A leader that notices more steps down.
	s.skew += step
	w.clockSteps += step.Abs()
	return s.id
}

// fence is a person who stands before the machine, sees that it is off and says
// so, naming the boot that the cluster knows. The word may be committed late,
// when the machine runs again. It is never given about a machine that is on.
func (n *node) fence() {
	w := n.w
	boot := w.state.Nodes.At(n.id).Boot
	if !n.off || w.leader == nil || boot == "" {
		return
	}
	w.propose(w.leader, state.Command{Actor: "ann", Fence: &state.NodeFenced{Node: n.id, Boot: boot}}, func(_ state.Result, err error) {
		switch {
		case err == nil:
			w.cover["fault: fenced while off"]++
		case err != errUnknown:
			w.cover["fence refused"]++
		}
	})
}

// health changes the health of a node's first device, as its driver reports it.
func (w *world) health(n *node, h workload.Health) {
	d := n.machines[0].device
	d.Health, d.Defies = h, workload.Defiance{}
	if h == workload.Failing { // it does not answer, and draws on
		w.cover["fault: device defies"]++
		d.Defies = workload.Defiance{Cause: workload.NoAnswer, Watts: 200}
	}
	n.describe(d)
}

// describe gives a device a new description, and reports it to the leader.
func (n *node) describe(d workload.Device) {
	w := n.w
	n.machines[d.ID.Slot()].device = d
	if l := n.link; l != nil {
		l.toServer(func(s *server) {
			if !s.heardFrom(l) {
				return
			}
			l.reads.take(func() {
				changed := leader.ChangedDevices(w.view(), w.view().LoggableDevices([]workload.Device{d}))
				if len(changed) == 0 {
					l.reads.release()
					return
				}
				w.propose(s, state.Command{Actor: "node/" + string(n.id), Devices: &state.DevicesChanged{Node: n.id, Devices: changed}}, func(state.Result, error) { l.reads.release() })
			})
		})
	}
}

// lose leaves the cluster without a leader.
func (w *world) lose() {
	old := w.leader
	w.leader = nil
	w.term++
	w.orphan()
	if old != nil {
		w.depose(old)
	}
}

// replace elects some server that is up.
func (w *world) replace() {
	if w.leader != nil {
		return
	}
	for _, s := range w.rng.Perm(len(w.servers)) {
		if !w.servers[s].down {
			w.elect(w.servers[s])
			return
		}
	}
	w.after(time.Second, w.replace)
}

// heal ends all faults.
func (w *world) heal() {
	w.calm, w.seen.lastChange = true, w.now
	w.logEvent("all faults are over")
	for _, s := range w.servers {
		s.down = false
	}
	w.replace()
	for _, n := range w.nodes {
		n.cut, n.full = false, false
		n.powerUp()
		n.begin()
		w.health(n, workload.Healthy)
	}
}
