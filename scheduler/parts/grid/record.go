package grid

import (
	"context"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/report/proof"
	"github.com/sluice-project/sluice/workload"
)

const (
	// Sampling takes at most a twentieth of the time, so a large fleet is sampled less often.
	sampleInterval, samplePauseFactor, maxSampleInterval = time.Second, 20, 10 * time.Second
	// maxSampleAge is how long a sample counts. After a longer stall the draw is unknown.
	maxSampleAge = 30 * time.Second
	// A leader that dies loses its uncommitted samples: at most a minute, or commitCalled during a grid
	// call. minCommitInterval spares the log when the market clock runs fast.
	commitCalled, minCommitInterval = 10 * time.Second, 5 * time.Second
	// maxSpans bounds one command, and maxWaitingSpans bounds the backlog while commits fail.
	maxSpans, maxWaitingSpans = 1000, 100_000
)

// record samples the draw of every site and hall, and commits it.
func (s *Service) record(ctx context.Context) error {
	var recorder proof.Recorder
	var waiting []state.Span
	var minute workload.Instant // It is the market minute of the last commit.
	committed := time.Now()
	for pause := sampleInterval; part.Wait(ctx, nil, pause); {
		began, v := time.Now(), s.log.View()
		if !v.Has(state.FeaturePowerRecord) || v.Revision == 0 {
			continue
		}
		now := s.Clock.At(v)
		holds := proof.InForce(v.Policy, now, prices(v))
		changed := recorder.Look(now, maxSampleAge.Milliseconds()*s.Clock.Speed(), s.applyMeters(s.sampleDraws(v, now), began), holds)
		pause = min(max(sampleInterval, samplePauseFactor*time.Since(began)), maxSampleInterval)

		since := time.Since(committed)
		soon := changed || (since >= commitCalled && slices.ContainsFunc(holds, func(o proof.Obligation) bool { return o.Kind == proof.Called }))
		if soon || (since >= minCommitInterval && now/60_000 != minute) {
			waiting = s.commit(ctx, append(waiting, recorder.Take(soon)...))
			minute, committed = now/60_000, time.Now()
		}
	}
	return ctx.Err()
}

// commit proposes spans and returns those that must be sent again. A duplicate counts only once.
func (s *Service) commit(ctx context.Context, spans []state.Span) []state.Span {
	for len(spans) > 0 {
		n := min(len(spans), maxSpans)
		if _, _, err := s.log.Propose(ctx, state.Command{Actor: "scheduler", Metered: &state.PowerMetered{Spans: spans[:n]}}); err != nil {
			if ctx.Err() == nil {
				s.Logger.Warn("the draw was not recorded yet", "err", err)
			}
			return spans[max(len(spans)-maxWaitingSpans, 0):]
		}
		spans = spans[n:]
	}
	return nil
}
