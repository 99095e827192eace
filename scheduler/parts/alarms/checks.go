package alarms

import (
	"context"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/parts/doctor"
	"github.com/sluice-project/sluice/scheduler/parts/part"
)

const (
	checksEvery = 15 * time.Second
	// recheckEvery applies while a check finds a fault, so that its incident ends soon after the repair.
	recheckEvery = 3 * time.Second
	// faultLasts is how long a fault must last to become an incident. A rolling restart causes shorter ones.
	faultLasts = 15 * time.Second
	// checksShare limits the checks of a large fleet to this part of the time, up to checksEvery.
	checksShare = 20
)

// RunChecks returns a duty of the leader. It runs the checks of `sluice doctor`, and reports each lasting
// fault that has no incident yet.
func (s *Service) RunChecks(examine func(context.Context) *sluicev1.Checkup) part.Loop {
	return func(ctx context.Context) error {
		defer s.faults.Store(nil)
		var since map[string]time.Time
		for pause := recheckEvery; part.Wait(ctx, nil, pause); {
			began := time.Now()
			found := doctor.Faults(examine(ctx), s.find(ctx))
			var lasting []*sluicev1.Finding
			seen := map[string]time.Time{}
			for _, f := range found {
				first, known := since[f.GetCheck()]
				if !known {
					first = began
				}
				seen[f.GetCheck()] = first
				if began.Sub(first) >= faultLasts {
					lasting = append(lasting, f)
				}
			}
			since, pause = seen, checksEvery
			s.faults.Store(&lasting)
			if len(found) > 0 {
				pause = min(max(recheckEvery, checksShare*time.Since(began)), checksEvery)
			}
		}
		return ctx.Err()
	}
}
