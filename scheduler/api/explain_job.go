package api

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/identity"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/scheduler/planner"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

func (o *operator) ExplainJob(ctx context.Context, req *sluicev1.ExplainJobRequest) (*sluicev1.JobExplanation, error) {
	return o.explainJob(ctx, req.GetId())
}

func (o *operator) explainJob(ctx context.Context, text string) (*sluicev1.JobExplanation, error) {
	v := o.core.View()
	j, err := permitted(ctx, v, identity.See, text)
	if err != nil {
		return nil, err
	}
	now, wall := o.clock(v)
	currency := v.Policy.Cluster().Currency
	m := &sluicev1.JobExplanation{Job: o.job(rights(ctx, v), v, j), Plan: summary(v, o.core.Round()), Currency: currency, BreakEvenBid: -1}
	if m.Job.Withheld {
		m.Reasons = []*sluicev1.Reason{m.Job.Reason}
		m.Verdict = jobVerdict(j, capital(m.Job.Reason.Text)+".", now, wall)
		if lost, is := o.silence(v, j); is {
			m.Verdict += lost.sentence(wall)
		}
		m.Ways = []string{"the rest is for " + subject(j).Controllers()}
		return m, nil
	}
	x := planner.JobExplanation{BreakEvenBid: -1}
	var stakes []planner.Stake
	if j.Phase == workload.Active || j.Phase == workload.Queued && j.NotBefore <= wall {
		if x, stakes, err = o.explainDecided(ctx, v, j); err != nil {
			return nil, err
		}
		m.BreakEvenBid = int64(max(x.BreakEvenBid, -1))
		if err := o.addForecasts(ctx, v, []*sluicev1.Job{m.Job}); err != nil {
			return nil, err
		}
	}
	m.BidUnknown = j.Phase == workload.Queued && !x.Tried
	if len(x.Reasons) == 0 {
		x.Reasons = []workload.Reason{j.Reason}
	}
	x.Reasons[0] = withSince(x.Reasons[0], j)
	for _, why := range x.Reasons {
		m.Reasons = append(m.Reasons, reason(why, currency))
	}
	because := capital(x.Reasons[0].Sentence(currency)) + "."
	if x.Reasons[0].Code == workload.CodePrice && x.Tried && x.BreakEvenBid >= 0 {
		because = fmt.Sprintf("It bids %s and would start now at %s.", bidText(market.Bid(v.Policy, j.Spec), currency), bidText(x.BreakEvenBid, currency))
	}
	if last, ok := j.Current(); ok && x.Reasons[0].Code == workload.CodeRetries {
		because += " The last one: " + last.Reason.Sentence(currency) + "."
		m.Reasons = append(m.Reasons, reason(last.Reason, currency))
	}
	m.Targets = stakesOf(stakes)
	m.Verdict = jobVerdict(j, because, now, wall) + expectedSentence(m.Job) + targetSentence(j.ID, stakes, currency)
	if len(m.Job.Pulls) > 0 {
		m.Verdict += " It " + m.Job.Reason.Text + "."
	}
	m.Ways = ways(v, j, x, currency)
	if lost, is := o.silence(v, j); is {
		m.Verdict += lost.sentence(wall)
		m.Reasons = slices.Insert(m.Reasons, 0, reason(lost.reason(), currency))
		m.Ways = slices.Insert(m.Ways, 0, "if the node is off, have an operator end the wait: "+lost.fence())
	} else if j.Phase == workload.Active && (j.Reason.Code == workload.CodeIdle || j.Reason.Code == workload.CodeSuspended || j.Reason.Code == workload.CodeRamp) {
		m.Verdict += " " + capital(j.Reason.Sentence(currency)) + "."
		m.Reasons = slices.Insert(m.Reasons, 0, reason(j.Reason, currency))
	}
	return m, nil
}

// explainDecided asks the decision what a job waits on and what bid would start
// it, or why it goes on; and which targets have to do with it.
func (o *operator) explainDecided(ctx context.Context, v *state.View, j state.Job) (planner.JobExplanation, []planner.Stake, error) {
	done, err := o.core.WhatIf.Acquire(ctx)
	if err != nil {
		return planner.JobExplanation{}, nil, err
	}
	defer done()
	r := o.core.WhatIf.Round(v, func(decided *state.View) bool {
		was, ok := decided.Jobs.Get(j.ID)
		return ok && was.Phase == j.Phase && len(was.Attempts) == len(j.Attempts)
	})
	return r.ExplainJob(j.ID), o.core.WhatIf.Trial(r).OfJob(j.ID), nil
}

// jobVerdict says in one or two sentences where a job stands and why.
func jobVerdict(j state.Job, because string, now, wall workload.Instant) string {
	a, _ := j.Current()
	switch j.Phase {
	case workload.Queued:
		if j.NotBefore > wall && a.Number == 0 {
			return fmt.Sprintf("Starts in %s at the earliest, as it asks. %s", workload.FormatSpan(j.NotBefore.Sub(wall)), because)
		}
		if j.NotBefore > wall {
			return fmt.Sprintf("Tries again in %s, after attempt %d ended. %s", workload.FormatSpan(j.NotBefore.Sub(wall)), a.Number, because)
		}
		return fmt.Sprintf("Queued for %s. %s", workload.FormatSpan(now.Sub(j.Submitted)), because)
	case workload.Active:
		return activeVerdict(a, now)
	case workload.Waiting, workload.Held:
		return because
	}
	return fmt.Sprintf("%s %s after it was submitted. %s", capital(string(j.Phase)), workload.FormatSpan(j.Ended.Sub(j.Submitted)), because)
}

func activeVerdict(a state.Attempt, now workload.Instant) string {
	n := fmt.Sprintf("%d device", len(a.Devices))
	if len(a.Devices) != 1 {
		n += "s"
	}
	switch a.Phase {
	case workload.Reserved:
		if a.WaitsForRamp() {
			return fmt.Sprintf("Has %s of %s.", n, nodesOf(a))
		}
		free := 0
		for _, f := range a.Freed {
			if f {
				free++
			}
		}
		return fmt.Sprintf("Has %s; %d of them are free, and it starts when all are.", n, free)
	case workload.Starting:
		return fmt.Sprintf("Is starting on %s of %s.", n, nodesOf(a))
	case workload.Stopping:
		return fmt.Sprintf("Is stopping on %s of %s.", n, nodesOf(a))
	}
	return fmt.Sprintf("Runs on %s of %s for %s, attempt %d.", n, nodesOf(a), workload.FormatSpan(now.Sub(a.Started)), a.Number)
}

func nodesOf(a state.Attempt) string {
	var names []string
	for _, d := range a.Devices {
		if n := string(d.Node()); !slices.Contains(names, n) {
			names = append(names, n)
		}
	}
	if len(names) > 3 {
		return fmt.Sprintf("%d nodes", len(names))
	}
	return strings.Join(names, ", ")
}

// ways lists what a person can do, each with the command to type at its end.
func ways(v *state.View, j state.Job, x planner.JobExplanation, currency string) []string {
	var out []string
	way := func(format string, args ...any) { out = append(out, fmt.Sprintf(format, args...)) }
	id := j.ID.String()
	switch j.Phase {
	case workload.Queued:
		if bid := market.Bid(v.Policy, j.Spec); x.Tried && x.BreakEvenBid > bid {
			way("set value.bid to %s in its file (it bids %s), cancel it and submit it again: sluice job cancel %s && sluice job submit FILE",
				bidText(x.BreakEvenBid, currency), bidText(bid, currency), id)
		}
		for _, e := range x.Evicts {
			way("see job %s, which a start at that bid would stop: sluice job show %s", e, e)
		}
		if len(x.Reasons) > 0 {
			if n := x.FewerGPUs; n > 0 {
				way("ask for at most %d GPUs, which fit under the cap: cancel it and submit it again: sluice job cancel %s && sluice job submit FILE", n, id)
			}
			switch x.Reasons[0].Code {
			case workload.CodeNoModel, workload.CodeNoFit, workload.CodeNoProfile:
				way("list the devices: sluice gpu list")
			case workload.CodeDataLocal:
				out = append(out, checkpointRemedies(v, j)...)
			case workload.CodeQuota, workload.CodeCap, workload.CodeTarget:
				way("see the rules in force: sluice policy get")
			}
		}
		way("give it up: sluice job cancel %s", id)
	case workload.Waiting:
		for _, after := range j.Spec.After {
			way("see the job it waits on: sluice explain job %s", after.Job)
		}
	case workload.Active:
		way("read its output: sluice job logs %s", id)
		way("stop it: sluice job cancel %s", id)
	case workload.Cancelled:
		if a, _ := j.Current(); j.Reason.Code == workload.CodeContinued {
			way("see its successor: sluice job show %s", a.Successor)
		}
	case workload.Held:
		switch j.Reason.Code {
		case workload.CodeCheckpointMissing:
			way("put its files back, or accept their loss: it then goes on from an earlier checkpoint or from the start: sluice job release %s", id)
		case workload.CodeCheckpointCopy:
			way("mend the cause, or share its directory between the nodes; then: sluice job release %s", id)
		}
	case workload.Failed:
		way("read its output: sluice job logs %s", id)
		if save, _, ok := j.Checkpoint(); ok {
			way("continue from step %d, with a new time limit: sluice job requeue %s", save.Step, id)
		}
	}
	return out
}
