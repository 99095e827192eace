package faultsim

import (
	"context"
	"fmt"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/api"
	"github.com/sluice-project/sluice/scheduler/model/config"
)

// question is a request that changes nothing. It reports whether it got an answer.
type question struct {
	name string
	ask  func(*world) bool
}

// plain returns a question without arguments.
func plain[Request, Answer any](name string, method func(api.Operator, context.Context, *Request) (Answer, error)) question {
	return question{name, func(w *world) bool { return call(w, method, new(Request)) }}
}

var questions = []question{
	plain("status", api.Operator.GetStatus),
	plain("nodes", api.Operator.ListNodes),
	plain("devices", api.Operator.ListGpus),
	plain("fleet", api.Operator.GetFleet),
	plain("timeline", api.Operator.GetTimeline),
	plain("money", api.Operator.GetMoney),
	plain("power", api.Operator.GetPower),
	plain("services", api.Operator.ListServices),
	plain("targets", api.Operator.ListTargets),
	{"queue", func(w *world) bool {
		return call(w, api.Operator.ListJobs, &sluicev1.ListJobsRequest{Expected: true})
	}},
	{"explanation of a device", func(w *world) bool {
		return call(w, api.Operator.ExplainGpu, &sluicev1.ExplainGpuRequest{Id: string(pick(w, w.machines()).device.ID)})
	}},
	{"explanation of a job", func(w *world) bool {
		return call(w, api.Operator.ExplainJob, &sluicev1.ExplainJobRequest{Id: w.client.someJob()})
	}},
	{"explanation of a target", func(w *world) bool {
		return call(w, api.Operator.ExplainTarget, &sluicev1.ExplainTargetRequest{Name: "goal"})
	}},
	{"forecast", func(w *world) bool {
		return call(w, api.Operator.GetPlanAhead, &sluicev1.GetPlanAheadRequest{Hours: 2})
	}},
	{"rent", func(w *world) bool {
		return w.affordsPrice() && call(w, api.Operator.PriceRent, &sluicev1.PriceRentRequest{Hours: 1})
	}},
	{"quote", func(w *world) bool {
		spec := w.drawJob()
		spec.Limits.Time, spec.Value.Deadline = time.Hour, w.wall().Add(2*time.Hour)
		return w.affordsPrice() && call(w, api.Operator.PriceJob, &sluicev1.PriceJobRequest{Document: config.RenderJob(spec)})
	}},
	{"preview of a job", func(w *world) bool {
		return call(w, api.Operator.SubmitJob, &sluicev1.SubmitJobRequest{Document: config.RenderJob(w.drawJob()), DryRun: true, Expected: true})
	}},
	{"preview of an order", func(w *world) bool {
		order := fmt.Sprintf("{kind: Override, name: trial, scope: {site: north}, power: {to: 500W}, until: %q, reason: a call}", instantText(w.wall().Add(20*time.Minute)))
		return w.affordsPrice() && call(w, api.Operator.PlanPolicy, &sluicev1.PlanPolicyRequest{Document: order})
	}},
}

// affordsPrice makes prices rare under a demand charge, where each plays the rest of the month.
func (w *world) affordsPrice() bool { return !w.features[withBills] || w.chance(2) }

func (w *world) askQuestion() bool {
	q, sent := pick(w, questions), w.client.next
	w.tracef("somebody asks for the %s", q.name)
	if q.ask(w) {
		w.cover["answer: "+q.name]++
	}
	if w.client.next != sent {
		w.fail(ruleQuiet, "the question for the %s proposed a command, want none", q.name)
	}
	return true
}
