package planner

import (
	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/power"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// A watched ASIC holds no grant, so it is forced like a device that must park. Its node sends it nothing, and its
// draw is fixed under every cap.

// judgeWatched returns a watched machine's reason and intent. A ban or an override makes it unwanted.
func (as *excluded) judgeWatched(d *state.Device) (workload.Reason, state.Intent) {
	if ban := as.sites.banOn(d.Site, ""); ban != "" {
		return workload.Why(workload.CodeBan, workload.FigCalendar.Of(ban)), state.IntentUnwanted
	}
	for _, doc := range as.sites.overrides {
		if o := doc.Override; o.Use == config.OverridePark && d.Under(o) {
			return workload.Why(workload.CodeOverride, workload.FigOverride.Of(doc.Name), workload.FigBecause.Of(o.Reason)), state.IntentUnwanted
		}
	}
	return as.whyWatched(d), state.IntentWatched
}

func (as *excluded) whyWatched(d *state.Device) workload.Reason {
	note := "the policy allows no more"
	switch {
	case d.Driver == workload.DriverObserved:
		note = "its agent has no login for it, or its firmware takes no orders"
	case !as.View.Nodes.At(d.Node).Agent.Has(state.FeatureControl):
		note = "its agent is too old to leave pools alone"
	}
	return workload.Why(workload.CodeWatched, workload.FigNote.Of(note))
}

// watchedOverCaps lists the watched machines under each cap that is broken although all else has stopped. Room is kept
// for their highest draw, but only the booked one can break a cap.
func (as *excluded) watchedOverCaps(sums []power.Draw) map[workload.DeviceID]workload.Reason {
	over := map[workload.DeviceID]workload.Reason{}
	for id := range as.watched { // The order does not matter for sums.
		d := as.View.Devices.Ref(id)
		booked, _ := as.rate(*as.View.AsSeen(d)).Booked()
		as.zones.addDraw(sums, as.zones.of(*d), power.Draw{Fixed: booked - as.deviceDraw(id)})
	}
	for id := range as.watched { // Each machine stands alone, so the order does not matter.
		d := as.View.Devices.Ref(id)
		for z := as.zones.of(*d); z != decide.None && as.watched[id] == state.IntentWatched; z = as.zones.parent[z] {
			if limit := as.zones.list[z].capW; limit >= 0 && sums[z].Total() > limit {
				over[id] = as.whyYields(*d, z)
			}
		}
	}
	return over
}

// changesWatch reports whether a machine without a grant begins or ceases to be watched, or wanted.
func (as *excluded) changesWatch(d *state.Device) bool {
	watched := as.watched[d.ID] != "" || d.Watched()
	return watched && d.Assigned.Kind == workload.Parked && as.intent(d) != d.Intended
}
