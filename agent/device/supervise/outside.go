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

// withOutside returns the fault to show, given the machine's own and what others have done to it.
func (w *watch) withOutside(own Fault) Fault {
	hiddenByOutage := own.Code == workload.FaultPoolDown && w.outside.Failed.Code == workload.FaultPowerNotSet
	switch seen := w.outside; {
	case seen.Asleep && w.order.Control == workload.ControlWatch:
		return Fault{Code: workload.FaultAsleep, Text: "it sleeps, and Sluice only watches it"}
	case seen.Asleep:
		return Fault{Code: workload.FaultAsleep, Text: "it sleeps without an order from Sluice, which leaves it so"}
	case seen.Contested && w.order.Control.SetsPools():
		return Fault{Code: workload.FaultContested, Text: "somebody else keeps changing its pools, and Sluice no longer sets them"}
	case seen.Failed.Code != "" && (own.Code == "" || hiddenByOutage) && w.order.Control != workload.ControlWatch:
		return Fault{Code: seen.Failed.Code, Text: seen.Failed.Text}
	case seen.Undone != "" && (own.Code == "" || own.Code == workload.FaultHung): // The restart for that change looks like a stall.
		return Fault{Code: workload.FaultUndone, Text: seen.Undone}
	case seen.Undone != "":
		own.Text += "; " + seen.Undone
	}
	return own
}
