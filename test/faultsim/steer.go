package faultsim

import (
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// steer holds, releases or requeues some job, as a person does who knows little of
// what it does.
func (c *client) steer() {
	w := c.w
	s := state.JobSteered{Job: pick(w, sorted(c.acked))}
	switch w.rng.IntN(4) {
	case 0, 1:
		s.Hold = true
		w.cover["steer: hold"]++
	case 2:
		s.Requeue, s.Hold = true, w.chance(30)
		w.cover["steer: requeue"]++
	case 3:
		s.Release = true
		w.cover["steer: release"]++
	}
	c.ask(state.Command{Actor: "ann", Request: c.request(), Steer: &s})
}

// releaseHeld lets what was held go on once faults are over.
func (c *client) releaseHeld() {
	w := c.w
	w.every(5*time.Second, func() bool {
		for _, id := range w.state.JobIDs() {
			if j := w.state.Jobs.At(id); j.Held && !j.Phase.Final() {
				c.ask(state.Command{Actor: "ann", Request: c.request(), Steer: &state.JobSteered{Job: id, Release: true}})
			}
		}
		return true
	})
}

// checkHeld holds that a job which a person keeps back is not begun.
func (w *world) checkHeld(was, now state.Job) {
	a, ran := was.Current()
	b, runs := now.Current()
	if was.Held && now.Held && runs && (!ran || b.Number > a.Number) {
		w.fail(rulePhases, "attempt %d of job %d begins while %s holds it", b.Number, now.ID, now.HeldBy)
	}
	if now.Held && (now.Phase == workload.Queued || now.Phase == workload.Waiting) || !now.Held && now.Phase == workload.Held {
		w.fail(rulePhases, "job %d is %s, held %v", now.ID, now.Phase, now.Held)
	}
}

// repair has a person look after a device that is in quarantine, and say so until
// the cluster has heeded it.
func (w *world) repair(n *node) {
	id := n.devices[0].ID
	w.lasting(5*time.Second, time.Minute, func() {
		if n.devices[0].Health == workload.InQuarantine && w.state.Devices.At(id).Health == workload.InQuarantine {
			w.client.ask(state.Command{Actor: "ann", Request: w.client.request(), Release: &state.DeviceReleased{Device: id, Because: "looked after"}})
		}
	})
}

// heed takes a person's word about a device from the node's orders, each once.
func (n *node) heed(p *workload.NodePlan) {
	for _, a := range p.Assignments {
		if a.Released <= n.released || a.Device != n.devices[0].ID {
			continue
		}
		n.released = a.Released
		if n.devices[0].Health == workload.InQuarantine {
			n.w.cover["device released"]++
			n.w.health(n, workload.Healthy)
		}
	}
}
