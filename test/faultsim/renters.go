package faultsim

import (
	"time"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/workload"
)

const (
	// rentedSeeds says that one of so many seeds has a renter: somebody who claims a GPU without asking the leader.
	rentedSeeds  = 5
	renterLinger = 30 * time.Second
)

// drawRenter lets a renter have a GPU of the first node for a while. That node's first GPU also cleans up slowly.
func (w *world) drawRenter() {
	w.nodes[0].machines[0].cleanup = 5 * time.Second
	w.after(w.between(time.Minute, w.unrest/2), func() {
		m := pick(w, w.nodes[0].machines)
		m.rented = true
		w.logEvent("a renter uses %s", lasts(m.device.ID, w.lasting(30*time.Second, 2*time.Minute, func() { m.rented = false })))
	})
}

// reportRenters tells the reconciler of the rented GPUs, and the leader what follows from that.
func (n *node) reportRenters() {
	if n.owner != nil {
		n.readOwner()
		return
	}
	uses, lingers := map[workload.DeviceID]reconcile.OtherUse{}, false
	for _, m := range n.machines {
		if m.rented {
			uses[m.device.ID] = reconcile.OtherUse{By: "a renter", Linger: renterLinger}
		}
		lingers = lingers || m.device.Foreign != ""
	}
	if len(uses) == 0 && !lingers && !n.cleans {
		return
	}
	n.cleans = len(n.cleaning()) > 0
	n.step(reconcile.UsedByOthers{Uses: uses, Cleaning: n.cleaning()})
	for _, m := range n.machines {
		if d, by := m.device, n.control.State.Others(m.device.ID); d.Foreign != by {
			d.Foreign = by
			n.describe(d)
		}
	}
}

// checkRenters needs no leader, but a running agent.
func (w *world) checkRenters() {
	for _, m := range w.machines() {
		if m.rented || m.device.Foreign != "" || (m.record().Foreign != "" && !m.n.inTouch()) {
			w.note(renterWork)
		}
		if m.rented && m.order() != nil && m.n.up && w.now >= m.n.paused {
			w.doubt(ruleYields, string(m.device.ID), judgeEvery, "mines beside a renter")
		}
	}
}

// leaveMemory begins the cleanup after a job.
func (p *proc) leaveMemory() {
	for _, id := range p.run.Devices {
		if m := p.n.machines[id.Slot()]; p.run.Train != nil && m.cleanup > 0 {
			m.cleanAt, p.n.cleans = p.n.w.now+m.cleanup, true
			p.n.w.cover["slow cleanup"]++
		}
	}
}

func (n *node) cleaning() map[workload.DeviceID]bool {
	ids := map[workload.DeviceID]bool{}
	for _, m := range n.machines {
		if n.w.now < m.cleanAt {
			ids[m.device.ID] = true
		}
	}
	return ids
}
