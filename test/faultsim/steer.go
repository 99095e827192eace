package faultsim

import (
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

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
	id := n.machines[0].device.ID
	w.lasting(5*time.Second, time.Minute, func() {
		if n.machines[0].device.Health == workload.InQuarantine && w.state.Devices.At(id).Health == workload.InQuarantine {
			w.client.send(state.Command{Release: &state.DeviceReleased{Device: id, Because: "looked after"}})
		}
	})
}

// heed takes a person's word about a device from the node's orders, each once.
func (n *node) heed(p *workload.NodePlan) {
	for _, a := range p.Assignments {
		if a.Released <= n.released || a.Device != n.machines[0].device.ID {
			continue
		}
		n.released = a.Released
		if n.machines[0].device.Health == workload.InQuarantine {
			n.w.cover["device released"]++
			n.w.health(n, workload.Healthy)
		}
	}
}
