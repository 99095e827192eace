package grid

import (
	"context"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/part"
	"github.com/sluice-project/sluice/scheduler/proof"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

const (
	// A look takes at most a twentieth of the time: in a large fleet they come less often.
	lookEvery, lookRests, lookMost = time.Second, 20, 10 * time.Second
	// holdMost is how long a look counts. After a longer stall nobody knows what was drawn.
	holdMost = 30 * time.Second
	// A leader that dies takes what it has not committed with it: a minute at most, and during a
	// call commitCalled. commitLeast spares the log under a market clock that runs faster.
	commitCalled, commitLeast = 10 * time.Second, 5 * time.Second
	// spansMost bounds one command, and waitingMost what waits for a log that takes nothing.
	spansMost, waitingMost = 1000, 100_000
)

// record looks at the draw of every place and commits it.
func (s *Service) record(ctx context.Context) error {
	var recorder proof.Recorder
	var waiting []state.Span
	var minute workload.Instant // of the last commit
	committed := time.Now()
	for rest := lookEvery; part.Wait(ctx, nil, rest); {
		began, v := time.Now(), s.log.View()
		if v.Agreed() < state.Version11 || v.Revision == 0 {
			continue
		}
		now := s.Clock.At(v)
		holds := proof.InForce(v.Policy, now, prices(v))
		changed := recorder.Look(now, holdMost.Milliseconds()*s.Clock.Speed(), s.metered(s.looks(v, now), began), holds)
		rest = min(max(lookEvery, lookRests*time.Since(began)), lookMost)

		since := time.Since(committed)
		soon := changed || (since >= commitCalled && slices.ContainsFunc(holds, func(o proof.Obligation) bool { return o.Kind == proof.Called }))
		if soon || (since >= commitLeast && now/60_000 != minute) {
			waiting = s.commit(ctx, append(waiting, recorder.Take(soon)...))
			minute, committed = now/60_000, time.Now()
		}
	}
	return ctx.Err()
}

// commit returns the spans that have to be sent again. One that arrives twice counts once.
func (s *Service) commit(ctx context.Context, spans []state.Span) []state.Span {
	for len(spans) > 0 {
		n := min(len(spans), spansMost)
		if _, _, err := s.log.Propose(ctx, state.Command{Actor: "scheduler", Metered: &state.PowerMetered{Spans: spans[:n]}}); err != nil {
			if ctx.Err() == nil {
				s.Logger.Warn("the draw was not recorded yet", "err", err)
			}
			return spans[max(len(spans)-waitingMost, 0):]
		}
		spans = spans[n:]
	}
	return nil
}

// metered tells live meters what the devices draw, and puts the reading of a meter at the grid in
// the place of their sum. While such a meter is silent, the sum stands in as an estimate.
func (s *Service) metered(looks []proof.Look, at time.Time) []proof.Look {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range looks {
		l := &looks[i]
		m := s.meters[l.Site]
		if m == nil || l.Hall != "" || l.Group != "" || !m.AtGrid() {
			continue
		}
		m.drew(at, l.Watts)
		if r, fresh := m.newest(at); fresh {
			l.Watts, l.Estimated, l.Source = max(r.watts, 0), 0, state.FromMeter
		} else {
			l.Estimated = l.Watts
		}
	}
	return looks
}
