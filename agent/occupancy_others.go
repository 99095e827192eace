package agent

import (
	"cmp"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/sluice-project/sluice/agent/guest/claim"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/workload"
)

// DefaultYieldLinger is the default of Config.YieldLinger.
const DefaultYieldLinger = 30 * time.Second

// others is what the reconciler has been told of the GPUs that others use. Workers read it too.
type others struct {
	uses atomic.Pointer[map[workload.DeviceID]reconcile.OtherUse]
}

func (o *others) current() map[workload.DeviceID]reconcile.OtherUse {
	if uses := o.uses.Load(); uses != nil {
		return *uses
	}
	return nil
}

// updateOthers joins foreign processes, the guest's work and claims, and reports a change to reconciler and leader.
func (a *Agent) updateOthers() {
	claims := claim.Live(a.config.DataDir, a.lending.slurmRead)
	a.lending.claimed = slices.ContainsFunc(claims, func(c claim.Claim) bool { return !c.Prolog })
	uses := map[workload.DeviceID]reconcile.OtherUse{}
	if len(claims) > 0 || len(a.health.foreign) > 0 || a.lending.status.Foreign != "" {
		for _, d := range a.gpus() {
			if use := a.otherUse(d, claims); use.By != "" {
				uses[d.ID] = use
			}
		}
	}
	if maps.Equal(uses, a.others.current()) {
		return
	}
	a.others.uses.Store(&uses)
	a.apply(reconcile.UsedByOthers{Uses: uses})
	a.tellDevices()
}

// otherUse returns who else uses a GPU. A guest knows when its work has ended, so that work needs no linger.
func (a *Agent) otherUse(d workload.Device, claims []claim.Claim) reconcile.OtherUse {
	if by := a.lending.status.Foreign; by != "" {
		return reconcile.OtherUse{By: by}
	}
	if _, lent := a.lendingRun(); lent {
		return reconcile.OtherUse{}
	}
	if by := a.health.foreign[d.ID]; by != "" {
		return reconcile.OtherUse{By: by, Linger: a.config.YieldLinger}
	}
	return reconcile.OtherUse{By: claimant(claims, d)}
}

func claimant(claims []claim.Claim, d workload.Device) string {
	for _, c := range claims {
		if c.Covers(d.UUID) {
			return c.By
		}
	}
	return ""
}

// knowsOthers reports whether this agent has sampled its GPUs yet.
func (a *Agent) knowsOthers() bool { return a.health.tenants != nil || len(a.gpus()) == 0 }

// freeOfOthers reports whether it is certain that nobody else has work on the GPUs, or can start some through the guest.
func (a *Agent) freeOfOthers() bool {
	if a.lending.lender != nil && !a.lending.lender.Closed() {
		return false
	}
	return a.knowsOthers() && !slices.ContainsFunc(a.gpus(), func(d workload.Device) bool {
		return len(a.health.tenants[d.ID].strangers) > 0 || a.controller.State.Others(d.ID) != ""
	})
}

// checkOthers fails if others use one of the run's GPUs.
func (w *worker) checkOthers() error {
	for _, id := range w.meta.Run.Devices {
		if by := w.agent.others.current()[id].By; by != "" {
			return errUsedBy(id, by)
		}
	}
	return nil
}

// checkYield is checkOthers for a miner, which gives up at once. A job waits a while for the others to leave.
func (w *worker) checkYield() error {
	if w.meta.Run.Mine == nil {
		return nil
	}
	return w.checkOthers()
}

func errUsedBy(id workload.DeviceID, by string) error {
	return nodeFault{workload.Errorf(workload.Unavailable, "device %s: it is used by %s", id, by)}
}

// excludeClaims fails if a miner's GPU is claimed. Otherwise it makes a new claim wait until done is called.
func (w *worker) excludeClaims() (done func(), err error) {
	a := w.agent
	d, _ := a.devices.Device(w.meta.Run.Devices[0])
	if w.meta.Run.Mine == nil || d.Kind != workload.GPU {
		return func() {}, nil
	}
	lock, err := claim.BeginStart(w.ctx, a.config.DataDir)
	if err != nil {
		return nil, nodeFault{err}
	}
	by := cmp.Or(claimant(claim.Live(a.config.DataDir, 0), d), a.others.current()[d.ID].By)
	if by == "" {
		return func() { lock.Close() }, nil
	}
	lock.Close()
	a.call(w.ctx, a.updateOthers) // The reconciler then counts a stop, and no failure.
	return nil, errUsedBy(d.ID, by)
}
