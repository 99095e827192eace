package faultsim

import (
	"time"

	"github.com/sluice-project/sluice/agent/runner/liveness"
	"github.com/sluice-project/sluice/workload"
)

// engine is the model server in a serving replica, with the node's monitor of it.
type engine struct {
	monitor liveness.Monitor
	steps   float64
	// deadlocks says that a hang stops only the engine, while its HTTP server answers.
	deadlocks bool
	// hidesLoad says that it deadlocks between requests, so its gauge stays at 0.
	hidesLoad bool
	gauge     int // This is the load at its last step.
}

// checkReplica runs the node's rule on a serving replica's answers. An overloaded one is too slow for its health check.
func (p *proc) checkReplica() workload.ReplicaStatus {
	w, e := p.n.w, &p.engine
	check := liveness.Check{Ready: liveness.OK, Metrics: liveness.OK}
	load := 1
	switch {
	case p.serves():
		load = p.service().demand * loadPerReplica / len(w.serving(p.service()))
		e.steps += float64(load)
		if load > loadPerReplica && e.monitor.Served() {
			check.Ready = liveness.Silent
		}
	case p.answers(): // It refuses its requests.
		load = 0
	case !p.live || p.stopping || !e.monitor.Served():
		check = liveness.Check{Note: "nothing listens"}
	case !p.deadlocked():
		check = liveness.Check{Ready: liveness.Silent, Metrics: liveness.Silent, Note: "no answer"}
	}
	load = p.playRequests(&check, load)
	check.Sample = liveness.Sample{Load: int64(load), Progress: []float64{e.steps}, CountsSteps: true}
	status := e.monitor.Observe(check, w.now)
	if p.serves() && !status.Ready {
		w.fail(ruleServes, "job %d is healthy, and its node calls it unready", p.run.Train.Job)
	}
	status.Port = 8000
	return status
}

// playRequests adds connections and the probe to a check, and returns the load that the metrics show.
func (p *proc) playRequests(check *liveness.Check, load int) int {
	e := &p.engine
	switch {
	case check.Metrics != liveness.OK:
	case !p.answers() && e.hidesLoad:
		check.Clients = liveness.Waiting
		if p.streams() {
			check.Clients = liveness.Connected
			if e.monitor.WantsProbe() {
				check.Probe = liveness.ProbeWaits
			}
		}
		return 0
	case load > 0:
		check.Clients, e.gauge = liveness.Connected, load
	case p.pid%2 == 1: // Its last request was cancelled, and no step has followed.
		return min(e.gauge, 1)
	}
	return load
}

// streams reports whether a replica begins each answer at once, so that only a probe finds a deadlock without load.
func (p *proc) streams() bool { return p.pid%3 == 0 }

// deadlocked reports whether a replica that does not serve still answers its checks. Every other broken revision does.
func (p *proc) deadlocked() bool {
	return p.engine.deadlocks || p.broken() && p.run.Train.Spec.Replica.Revision%2 == 0
}

// seemsToWork reports whether nobody can yet tell a deadlock from a long prompt.
func (p *proc) seemsToWork() bool {
	doubt := workload.DefaultStallTimeout / 2
	if p.engine.hidesLoad && p.streams() {
		doubt += 10 * time.Second // The probe begins then.
	}
	return p.hung != 0 && p.deadlocked() && p.n.w.now-p.hung < doubt
}
