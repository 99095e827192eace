package planner_test

import (
	"github.com/sluice-project/sluice/scheduler/decision/planner"
	"github.com/sluice-project/sluice/scheduler/report/explain"
	"github.com/sluice-project/sluice/workload"
)

func init() {
	planner.ExplainJob = func(r *planner.Round, id workload.JobID) planner.JobExplanation {
		return planner.JobExplanation(explain.Job(r, id))
	}
	planner.ExplainDevice = explainDevice
	planner.ExplainPlace = explain.PlaceJob
	planner.ExplainWait = func(s planner.Submission) (workload.Reason, planner.Expected) {
		why, expected := explain.Wait(s)
		return why, planner.Expected(expected)
	}
	planner.ExplainForecast = func(r *planner.Round) map[workload.JobID]planner.Expected {
		all := map[workload.JobID]planner.Expected{}
		for id, expected := range explain.Forecast(r) {
			all[id] = planner.Expected(expected)
		}
		return all
	}
}

func explainDevice(r *planner.Round, id workload.DeviceID) (planner.DeviceExplanation, error) {
	x, err := explain.Device(r, id)
	alternatives := make([]planner.Alternative, len(x.Alternatives))
	convert := func() {
		for i, alt := range x.Alternatives {
			alternatives[i] = planner.Alternative(alt)
		}
	}
	convert()
	decidedBy := func(target string) {
		x.DecidedBy(target)
		convert()
	}
	return planner.DeviceExplanation{Now: planner.Alternative(x.Now), Alternatives: alternatives, ParksBelow: x.ParksBelow,
		ParksAbove: x.ParksAbove, Micro: x.Micro, QuoteAt: x.QuoteAt, DecidedBy: decidedBy}, err
}
