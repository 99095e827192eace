package api

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/whatif"
	"github.com/sluice-project/sluice/scheduler/report/explain"
	"github.com/sluice-project/sluice/workload"
)

// addForecasts adds the latest start and end of each job, as far as time limits determine them.
func (o *operator) addForecasts(ctx context.Context, v *state.View, jobs []*sluicev1.Job) error {
	var ids []workload.JobID
	for _, m := range jobs {
		if id, err := v.FindJob(m.GetId()); err == nil {
			ids = append(ids, id)
		}
	}
	all, err := o.core.WhatIf.Expect(ctx, v, ids)
	if err != nil {
		return err
	}
	for _, m := range jobs {
		if id, err := v.FindJob(m.GetId()); err == nil {
			addExpected(m, v.Jobs.At(id), all)
		}
	}
	return nil
}

// describeTaken says what the devices do that a new job would get.
func describeTaken(r identity.Rights, v *state.View, p whatif.JobTrial) string {
	counts := map[string]int{}
	for _, id := range p.Devices {
		switch use := v.Devices.At(id).Assigned; use.Kind {
		case workload.Mining:
			counts["mining "+string(use.Option.Coin())]++
		case workload.Training:
			counts["with job "+use.Job.String()]++
		default:
			counts["parked"]++
		}
	}
	var parts []string
	for _, use := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, fmt.Sprintf("%d %s", counts[use], use))
	}
	text := "the devices that it could have now: " + strings.Join(parts, ", ")
	for _, id := range p.Stops {
		_, victim := describeStops(r, v, []workload.JobID{id})
		text += "; it stops " + victim
	}
	return text
}

func addExpected(m *sluicev1.Job, j state.Job, all map[workload.JobID]explain.Expected) {
	e, known := all[j.ID]
	if !known || (j.Phase != workload.Queued && j.Phase != workload.Active) {
		return
	}
	m.ExpectedEndMs, m.ExpectedBy = int64(e.End), "its own time limit"
	if j.Phase == workload.Active {
		return
	}
	m.ExpectedStartMs = int64(e.Start)
	m.ExpectedBy = "no stronger job comes before it"
	if e.Before > 0 {
		m.ExpectedBy = fmt.Sprintf("the time limits of the %d jobs before it, and no stronger one comes", e.Before)
		if e.Before == 1 {
			m.ExpectedBy = "the time limit of the job before it, and no stronger one comes"
		}
	}
}

// expectedSentence describes a job's expected start and end. It is empty if the start is unknown.
// It gives spans, because the server does not know the reader's time zone.
func expectedSentence(m *sluicev1.Job, now workload.Instant) string {
	start, end := workload.Instant(m.GetExpectedStartMs()), workload.Instant(m.GetExpectedEndMs())
	if start == 0 {
		return ""
	}
	text := " It starts at any moment"
	if start > now {
		text = " It starts within " + workload.SpanInWords(start.Sub(now))
	}
	if end > now {
		text += " and ends within " + workload.SpanInWords(end.Sub(now))
	}
	return text + ", given " + m.GetExpectedBy() + "."
}

// withSince adds to a reason the instant since which it holds, if the log has it.
func withSince(why workload.Reason, j state.Job) workload.Reason {
	if j.Since != 0 && j.Phase == workload.Queued && why.Code == j.Reason.Code {
		why.Figures = append(slices.Clone(why.Figures), workload.FigSince.Of(j.Since))
	}
	return why
}
