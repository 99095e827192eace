package api

import (
	"context"
	"fmt"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/explain"
	"github.com/sluice-project/sluice/workload"
)

// trialTimeout bounds how long the answer to an update waits behind other questions.
const trialTimeout = 3 * time.Second

// startTrial says whether an updated job starts. It returns nil if the server is too busy, as the update has succeeded.
func (o *operator) startTrial(ctx context.Context, before *state.View, id workload.JobID) *sluicev1.StartTrial {
	v := o.core.View()
	j, currency := v.Jobs.At(id), v.Policy.Cluster().Currency
	now, wall := o.clock(v)
	starts := func(victims []workload.JobID) *sluicev1.StartTrial {
		visible, text := describeStops(rights(ctx, v), v, victims)
		if text != "" {
			text = " It stops " + text + "."
		}
		return &sluicev1.StartTrial{Starts: true, Verdict: "It starts now." + text, Stops: visible}
	}
	switch {
	case j.Phase == workload.Active:
		return starts(stoppedFor(before, v, id))
	case j.Phase != workload.Queued || j.NotBefore > wall:
		why := reasonAt(j, wall)
		verdict := "It does not start now. " + jobVerdict(j, why.Sentence(currency), now, wall)
		return &sluicev1.StartTrial{Verdict: verdict, Code: string(why.Code), BidUnknown: true}
	}
	ctx, cancel := context.WithTimeout(ctx, trialTimeout)
	defer cancel()
	trial, err := o.core.WhatIf.TryUpdated(ctx, v, id)
	if err != nil {
		return nil
	}
	if trial.Starts {
		return starts(trial.Stops)
	}
	x := trial.Wait
	why := x.Reasons[0].Without(workload.FigWouldStartAt)
	return &sluicev1.StartTrial{Verdict: "It still waits. " + why.Sentence(currency) + adviceSentence(x, currency), Code: string(why.Code),
		AdvisedBidMicroPerHour: int64(max(x.BreakEvenBid, 0)), BidUnknown: !x.Tried}
}

// adviceSentence states what the trials of bids found, after a space.
func adviceSentence(x explain.JobExplanation, currency string) string {
	switch {
	case !x.Tried, x.BreakEvenBid < 0 && awaitsData(x):
		return ""
	case x.BreakEvenBid < 0:
		return " No bid would start it now."
	}
	return fmt.Sprintf(" It would start now at %s.%s", workload.BidInWords(x.BreakEvenBid, currency), briefAdviceWarning(x))
}

// briefAdviceWarning warns, after a space, of an advised bid that does not last.
func briefAdviceWarning(x explain.JobExplanation) string {
	if !x.Tried || x.BreakEvenBid < 0 || x.BidHolds > 0 {
		return ""
	}
	return " In a few minutes, the advised bid may no longer start it."
}
