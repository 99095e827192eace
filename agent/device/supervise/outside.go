package supervise

import "github.com/sluice-project/sluice/workload"

// leaveAsleep returns the sample of a machine that Sluice may not wake. It has no finding, so no restart follows.
func (w *watch) leaveAsleep(e *evidence) workload.Sample {
	w.start, w.finding = start{}, finding{}
	if w.order.Mine != nil {
		e.sample.Verdict = workload.VerdictNothing
		w.stall(e, finding{verdict: workload.VerdictNothing}, e.now)
	}
	return e.sample
}

// outsideConditions returns what others have done to the device, and the settings that it has not taken.
func (w *watch) outsideConditions() (list []workload.DeviceCondition) {
	add := func(holds bool, code, message string) {
		if holds {
			list = append(list, workload.NewCondition(code, message))
		}
	}
	seen, watched := w.outside, w.order.Control == workload.ControlWatch
	add(seen.Asleep && watched, workload.FaultAsleep, "it sleeps, and Sluice only watches it")
	add(seen.Asleep && !watched, workload.FaultAsleep, "it sleeps without an order from Sluice, which leaves it so")
	add(seen.Contested && w.order.Control.SetsPools(), workload.FaultContested, "somebody else keeps changing its pools, and Sluice no longer sets them")
	if seen.Undone != "" {
		undone := workload.NewCondition(workload.FaultUndone, seen.Undone)
		undone.PoolUser = seen.UndoneUser
		list = append(list, undone)
	}
	if !watched {
		list = append(list, seen.Refused...)
	}
	return list
}
