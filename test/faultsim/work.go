package faultsim

import (
	"github.com/sluice-project/sluice/agent/worklog"
	"github.com/sluice-project/sluice/scheduler/decision/leader"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// logLapse is a new leader's first proposal, if the cluster was long without a leader.
func (s *server) logLapse() {
	now := s.now(s.w.view())
	c, needed := s.coverage.Lapse(s.w.view(), now)
	if !needed {
		return
	}
	s.w.propose(s, c, func(_ state.Result, err error) {
		if err == nil {
			s.w.cover["lapse logged"]++
			s.coverage.Resume(now)
		}
	})
}

// observeLeader lets every running server note that the cluster has a leader.
func (w *world) observeLeader() bool {
	for _, s := range w.servers {
		if !s.down {
			s.coverage.Observe(w.view(), s.now(w.view()))
		}
	}
	return true
}

// recordWork samples the node's devices. They tell their draw, and no hashrate.
func (n *node) recordWork() {
	now := n.control.Now(n.read())
	if now.Market == 0 {
		return
	}
	activities := map[workload.DeviceID]worklog.Activity{}
	for _, p := range n.procs { // Live processes share no device, so the order does not matter.
		for i, id := range p.run.Devices {
			if p.live {
				activities[id] = worklog.Activity{Use: p.run.Kind, Epoch: p.run.Epochs[i]}
			}
		}
	}
	for _, d := range n.devices {
		n.work.Add(workload.Sample{Device: d.ID, Watts: 100, Hashrate: -1}, activities[d.ID], now.Market+now.Late/2, 1)
	}
}

// reportWork answers a leader that lacks some of the node's time.
func (n *node) reportWork(l *link, from, until workload.Instant) {
	if until == 0 {
		return
	}
	for _, devices := range n.work.Reports(from, until, 1) {
		l.toServer(func(s *server) {
			c, some := leader.ReportedWork(s.w.view(), n.id, until, devices, 1)
			if !some || !s.heardFrom(l) {
				return
			}
			s.w.propose(s, c, func(r state.Result, err error) {
				switch {
				case r.Error != "":
					s.w.fail(ruleSetup, "a report of work was refused: %s", r.Error)
				case err != nil:
					l.closeServer()
				default:
					s.w.cover["work reported"]++
				}
			})
		})
	}
}

// avoidChoices has a device avoid a pool that no order names.
func (w *world) avoidChoices() {
	ids := w.state.DeviceIDs()
	if w.leader == nil || len(ids) == 0 {
		return
	}
	change := state.DeviceAvoids{Device: ids[w.rng.IntN(len(ids))], Avoids: []market.Avoid{{Pool: "spare"}}}
	w.cover["choices avoided"]++
	w.propose(w.leader, state.Command{Actor: w.leader.id, Avoided: &state.ChoicesAvoided{Devices: []state.DeviceAvoids{change}}}, func(state.Result, error) {})
}
