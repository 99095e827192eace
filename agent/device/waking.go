package device

import (
	"context"
	"slices"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// WakePoll is how often a driver is asked again while it starts its devices.
const WakePoll = time.Second

// Waking reports whether any of the drivers is still starting its devices.
func Waking(status []DriverStatus) bool {
	return slices.ContainsFunc(status, func(s DriverStatus) bool { return s.Report().State == workload.DriverWaking })
}

// DiscoverAwake is Discover for a command that looks only once: it waits for drivers that are still
// starting their devices.
func (s *Set) DiscoverAwake(ctx context.Context) []DriverStatus {
	for {
		status := s.Discover(ctx)
		if !Waking(status) {
			return status
		}
		select {
		case <-ctx.Done():
			return status
		case <-time.After(WakePoll):
		}
	}
}
