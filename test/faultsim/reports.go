package faultsim

import (
	"cmp"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/leader"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// nodeReport is what an agent tells with each heartbeat.
type nodeReport struct {
	samples  []workload.Sample
	probes   []workload.ProbeResult
	replicas map[workload.AttemptID]workload.ReplicaStatus
	used     map[workload.AttemptID]workload.Usage
	guest    workload.GuestReport
}

// observe reads the node's devices and processes.
func (n *node) observe() nodeReport {
	r := nodeReport{probes: n.probe(), guest: n.guestReport(), replicas: map[workload.AttemptID]workload.ReplicaStatus{}, used: map[workload.AttemptID]workload.Usage{}}
	for _, m := range n.machines {
		r.samples = append(r.samples, m.sample())
		if !m.trains() {
			continue
		}
		t := m.proc.run.Train
		id := workload.AttemptID{Job: t.Job, Attempt: t.Attempt}
		r.used[id] = m.proc.usage()
		if t.Spec.Replica != nil {
			r.replicas[id] = m.proc.replicaStatus()
		}
	}
	r.probes = append(r.probes, n.tryLogins(r.samples)...)
	return r
}

// probe tries every pool and mining program.
func (n *node) probe() (results []workload.ProbeResult) {
	if n.noProbes {
		return nil
	}
	for _, name := range sorted(n.w.pools) {
		results = append(results, workload.ProbeResult{Pool: name, Error: textIf(n.w.pools[name].dead || n.blind, "connection refused")})
	}
	for _, name := range sorted(n.w.programs) {
		results = append(results, workload.ProbeResult{Miner: name, Error: textIf(n.w.programs[name].missing, "no such file")})
	}
	return results
}

func textIf(is bool, text string) string {
	if is {
		return text
	}
	return ""
}

// usage returns how long a job's GPUs were watched and busy. Those of a hung job do nothing.
func (p *proc) usage() workload.Usage {
	millis := func(until time.Duration) workload.Instant {
		return workload.Instant((until - p.began).Milliseconds() * int64(len(p.run.Devices)))
	}
	return workload.Usage{Watched: millis(p.n.w.now), Busy: millis(cmp.Or(p.hung, p.n.w.now))}
}

// The methods below implement duties.Nodes, as package sessions does in a server.

func (s *server) Silence(id workload.NodeID) (time.Duration, bool) {
	at, heard := s.nodes.LastHeard(id)
	return s.Steady() - at, heard
}

func (s *server) ResetSilence() { s.nodes.ResetSilence(s.Steady()) }

func (s *server) EndSession(id workload.NodeID) {
	if l, open := s.nodes.Session(id); open && s.Leads() {
		l.closeServer()
	}
}

func (s *server) HeardSample(id workload.DeviceID) (workload.Sample, bool) {
	samples := s.reports[id.Node()].samples
	if id.Slot() >= len(samples) {
		return workload.Sample{}, false
	}
	return samples[id.Slot()], true
}

// sessionReport returns the part of a node's report that ends with its session.
func (s *server) sessionReport(id workload.NodeID) nodeReport {
	if _, open := s.nodes.Session(id); !open {
		return nodeReport{}
	}
	return s.reports[id]
}

func (s *server) Probes(id workload.NodeID) []workload.ProbeResult { return s.sessionReport(id).probes }

func (s *server) Runs(v *state.View, now leader.Now) leader.RunReports {
	used := map[workload.AttemptID]workload.Usage{}
	for _, r := range s.reports { // The order does not matter for sums.
		for id, u := range r.used {
			used[id] = used[id].Plus(u)
		}
	}
	return leader.RunReports{Used: used, Steps: s.saves.Steps(), Saves: s.saves.Due(v, now)}
}

func (s *server) Replica(id workload.AttemptID) (workload.ReplicaStatus, bool) {
	a, ran := s.View().Jobs.At(id.Job).Current()
	if !ran {
		return workload.ReplicaStatus{}, false
	}
	status, heard := s.reports[a.Devices[0].Node()].replicas[id]
	return status, heard
}

func (s *server) GuestDemand(spec workload.ServiceSpec) (leader.GuestNeeds, error) {
	return leader.GuestDemand(s.View(), spec, func(id workload.NodeID) (workload.GuestReport, bool) {
		guest := s.sessionReport(id).guest
		return guest, guest.Guest != ""
	})
}
