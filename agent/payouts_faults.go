package agent

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/agent/mining/diversion"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/workload"
)

// payoutFault is the code of a device whose miner may pay a stranger. It stays off the health ladder, whose one
// warning any other fault would overwrite.
const payoutFault = "payout"

// withPayoutFault shows a device's payout fault, unless the device is out of service.
func (a *Agent) withPayoutFault(d workload.Device) workload.Device {
	text := cmp.Or(a.payouts.barred[d.ID], a.payouts.strays[d.ID])
	if suspects := a.record.Suspects[d.ID]; text == "" && len(suspects) > 0 {
		text = suspects.Fault(a.payoutOrder(d.ID), a.payoutTime())
	}
	if text == "" || !d.Health.Usable() {
		return d
	}
	if d.Health == workload.Healthy {
		d.Health = workload.Degraded
	}
	d.Code, d.Note = payoutFault, text
	return d
}

// payoutTime is the real clock, because a stop outlasts a reboot.
func (a *Agent) payoutTime() workload.Instant { return workload.Instant(a.config.Now().UnixMilli()) }

// payoutOrder returns a device's assignment, which is empty if the plan has none.
func (a *Agent) payoutOrder(id workload.DeviceID) workload.Assignment {
	if plan := a.controller.State.Plan; plan != nil {
		if i := slices.IndexFunc(plan.Assignments, func(o workload.Assignment) bool { return o.Device == id }); i >= 0 {
			return plan.Assignments[i]
		}
	}
	return workload.Assignment{Device: id}
}

// accuse raises the fault of a run's device, and stops the miner if the evidence allows that.
func (a *Agent) accuse(run reconcile.Run, f diversion.Finding) {
	order := a.payoutOrder(run.Devices[0])
	order.Mine = run.Mine
	a.config.Log.Error("miner may pay somebody else", "run", run.ID, "device", order.Device, "text", f.Text)
	signed := a.record.Payees.Key != ""
	a.setSuspects(order.Device, a.record.Suspects[order.Device].Accuse(order, f, signed, a.payoutTime()))
}

func (a *Agent) clearSuspects(run reconcile.Run, byTraffic bool) {
	id := run.Devices[0]
	a.setSuspects(id, a.record.Suspects[id].Clear(run.Mine, byTraffic))
}

func (a *Agent) setSuspects(id workload.DeviceID, list diversion.Suspects) {
	if slices.Equal(list, a.record.Suspects[id]) {
		return
	}
	if a.record.Suspects == nil {
		a.record.Suspects = map[workload.DeviceID]diversion.Suspects{}
	}
	a.record.Suspects[id] = list
	if len(list) == 0 {
		delete(a.record.Suspects, id)
	}
	a.save()
	a.updateBars()
	a.tellDevices()
}

// barSuspects bars the stopped miners in a plan that is not yet in force.
func (a *Agent) barSuspects(plan *workload.NodePlan) {
	now := a.payoutTime()
	for i, order := range plan.Assignments {
		plan.Assignments[i].Barred = cmp.Or(order.Barred, a.record.Suspects[order.Device].Barred(order, now))
	}
}

// updateBars begins and ends the stops under the plan in force.
func (a *Agent) updateBars() {
	plan := a.controller.State.Plan
	if plan == nil || len(a.record.Suspects) == 0 {
		return
	}
	reasons, changed := map[workload.DeviceID]string{}, false
	now := a.payoutTime()
	for _, order := range plan.Assignments {
		id := order.Device
		reasons[id] = cmp.Or(a.payouts.barred[id], a.record.Suspects[id].Barred(order, now))
		changed = changed || reasons[id] != order.Barred
	}
	if changed {
		a.apply(reconcile.Barred{Reasons: reasons})
	}
}
