package occupancy

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/sluice-project/sluice/agent/guest/claim"
	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/workload"
)

// DefaultYieldLinger is the default of Config.YieldLinger.
const DefaultYieldLinger = 30 * time.Second

// UsedByOthers returns what the reconciler has been told of the GPUs that others use. Any goroutine may call it.
func (oc *Tracker) UsedByOthers() map[workload.DeviceID]reconcile.OtherUse {
	if uses := oc.others.Load(); uses != nil {
		return *uses
	}
	return nil
}

// UpdateOthers joins foreign processes, the work of a guest or owner, and claims, and reports a change to reconciler and leader.
func (oc *Tracker) UpdateOthers() {
	claims := claim.Live(oc.DataDir, max(oc.lending.slurmRead, oc.filling.read))
	news := oc.updateFilling(claims)
	wanted := oc.wantedWithoutLoan()
	oc.lending.claimed = slices.ContainsFunc(claims, func(c claim.Claim) bool { return !c.Prolog })
	uses := map[workload.DeviceID]reconcile.OtherUse{}
	if len(claims)+len(oc.foreign)+len(oc.cleanups) > 0 || oc.lending.status.Foreign != "" || oc.Owner != "" || wanted.By != "" {
		for _, d := range oc.GPUs() {
			if use := cmp.Or(oc.ownersUse(d), oc.otherUse(d, claims), wanted); use.By != "" {
				uses[d.ID] = use
			}
		}
	}
	cleaning := map[workload.DeviceID]bool{}
	for id, c := range oc.cleanups { // The order does not matter for a set.
		cleaning[id] = !c.hidden || !oc.isOverdue(c)
	}
	if !news && maps.Equal(uses, oc.UsedByOthers()) && maps.Equal(cleaning, oc.cleaning) {
		return
	}
	oc.others.Store(&uses)
	oc.cleaning = cleaning
	oc.Apply(reconcile.UsedByOthers{Uses: uses, Cleaning: cleaning})
	oc.Inventory.Report()
}

// otherUse returns who else uses a GPU. A guest knows when its work has ended, so that work needs no linger.
func (oc *Tracker) otherUse(d workload.Device, claims []claim.Claim) reconcile.OtherUse {
	if by := oc.lending.status.Foreign; by != "" {
		return reconcile.OtherUse{By: by}
	}
	if _, lent := oc.lendingRun(); lent {
		return reconcile.OtherUse{}
	}
	if by := oc.foreign[d.ID]; by != "" {
		return reconcile.OtherUse{By: by, Linger: oc.config.YieldLinger}
	}
	if c := oc.cleanups[d.ID]; c.hidden && oc.isOverdue(c) {
		return reconcile.OtherUse{By: "a process that the agent cannot see"}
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

// KnowsOthers reports whether this agent has sampled its GPUs yet.
func (oc *Tracker) KnowsOthers() bool { return oc.tenants != nil || len(oc.GPUs()) == 0 }

// FreeOfOthers reports whether it is certain that nobody else has work on the GPUs, or can start some through the guest.
func (oc *Tracker) FreeOfOthers() bool {
	if oc.lending.lender != nil && !oc.lending.lender.Closed() {
		return false
	}
	return oc.KnowsOthers() && !slices.ContainsFunc(oc.GPUs(), func(d workload.Device) bool {
		return len(oc.tenants[d.ID].strangers) > 0 || oc.State().Others(d.ID) != ""
	})
}

// checkOthers fails if others use one of the run's GPUs.
func (oc *Tracker) checkOthers(s *part.Start) error {
	for _, id := range s.Run.Devices {
		if by := oc.UsedByOthers()[id].By; by != "" {
			return errUsedBy(id, by)
		}
	}
	return nil
}

// checkYield is checkOthers for a miner, which gives up at once. A job waits a while for the others to leave.
func (oc *Tracker) checkYield(s *part.Start) error {
	if s.Run.Mine == nil {
		return nil
	}
	return oc.checkOthers(s)
}

func errUsedBy(id workload.DeviceID, by string) error {
	return part.NodeFault(workload.Errorf(workload.Unavailable, "device %s: it is used by %s", id, by))
}

// ExcludeClaims fails if a miner's GPU is claimed. Otherwise it makes a new claim wait for the start.
func (oc *Tracker) ExcludeClaims(s *part.Start) error {
	d, _ := oc.Devices.Device(s.Run.Devices[0])
	if d.Kind != workload.GPU {
		return nil
	}
	lock, err := claim.BeginStart(s.Ctx, oc.DataDir)
	if err != nil {
		return part.NodeFault(err)
	}
	by := cmp.Or(claimant(claim.Live(oc.DataDir, 0), d), oc.ownersVeto(d), oc.UsedByOthers()[d.ID].By)
	if by == "" {
		s.Deferred = append(s.Deferred, func() { lock.Close() })
		return nil
	}
	lock.Close()
	oc.Call(s.Ctx, oc.UpdateOthers) // The reconciler then counts a stop, and no failure.
	return errUsedBy(d.ID, by)
}

// CheckClaims follows a run's end. A claim may have ended a miner, which must not start again.
func (oc *Tracker) CheckClaims(e *part.End) {
	if !part.Steers(e.Run) {
		oc.UpdateOthers()
	}
}
