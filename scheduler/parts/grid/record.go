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

// samplePace keeps sampling to a twentieth of the time.
var samplePace = part.Pace{Every: time.Second, Rest: 20, Longest: 10 * time.Second}

const (
	// maxSampleAge is how long a sample counts. After a longer stall the draw is unknown.
	maxSampleAge = 30 * time.Second
	// A leader that dies loses its uncommitted samples: at most a minute, or commitCalled during a grid
	// call. minCommitInterval spares the log when the market clock runs fast.
	commitCalled, minCommitInterval = 10 * time.Second, 5 * time.Second
	// maxSpans bounds one command, and maxWaitingSpans bounds the backlog while commits fail.
	maxSpans, maxWaitingSpans = 1000, 100_000
)

// RecordDraw returns a new term's duty that samples the draw of every site and hall, and commits it.
func (s *Service) RecordDraw() part.Pass {
	var recorder proof.Recorder
	var waiting []state.Span
	var minute workload.Instant // It is the market minute of the last commit.
	committed := s.Clock.Time()
	return func(ctx context.Context) time.Duration {
		began, v := s.Clock.Time(), s.log.View()
		if !v.Has(state.FeaturePowerRecord) || v.Revision == 0 {
			return samplePace.Every
		}
		now := s.Clock.At(v)
		holds := proof.InForce(v.Policy, now, prices(v))
		changed := recorder.Look(now, maxSampleAge.Milliseconds()*s.Clock.Speed(), s.applyMeters(s.sampleDraws(v, now), began), holds)
		pause := samplePace.After(s.Clock.Time().Sub(began))

		since := began.Sub(committed)
		soon := changed || (since >= commitCalled && slices.ContainsFunc(holds, func(o proof.Obligation) bool { return o.Kind == proof.Called }))
		if soon || (since >= minCommitInterval && now/60_000 != minute) {
			waiting = s.commit(ctx, append(waiting, recorder.Take(soon)...))
			minute, committed = now/60_000, s.Clock.Time()
		}
		return pause
	}
}

// commit proposes spans and returns those that must be sent again. A duplicate counts only once.
func (s *Service) commit(ctx context.Context, spans []state.Span) []state.Span {
	for len(spans) > 0 {
		n := min(len(spans), maxSpans)
		if _, _, err := s.log.Propose(ctx, state.Command{Actor: "scheduler", Metered: &state.PowerMetered{Spans: spans[:n]}}); err != nil {
			if ctx.Err() == nil {
				s.Logger.Warn("cannot record the power draw yet", "err", err)
			}
			return spans[max(len(spans)-maxWaitingSpans, 0):]
		}
		spans = spans[n:]
	}
	return nil
}
