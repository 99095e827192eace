package device

import (
	"context"
	"errors"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// A program that frees much memory holds the kernel driver's lock, and no call returns meanwhile.

// busyPollFor bounds the time in which a silent driver is asked ahead of its turn. Each call may strand a process.
const busyPollFor = 10 * time.Minute

// TolerateSilence lets a known GPU keep its health for so long while its driver gives no answer. It must precede Discover.
func (s *Set) TolerateSilence(d time.Duration) { s.tolerance = d }

// AwaitsDriver reports whether some GPU's driver has lately been silent, so that Discover should be called again soon.
func (s *Set) AwaitsDriver() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, e := range s.devices { // Any match will do.
		if !e.silentSince.IsZero() && time.Since(e.silentSince) < busyPollFor {
			return true
		}
	}
	return false
}

// update stores the result of a discovery. The caller holds s.mu.
func (s *Set) update(next entry, silent bool) {
	old, known := s.devices[next.device.ID]
	next.silentSince = time.Time{}
	if known && silent && old.device.Kind == workload.GPU {
		next.silentSince = old.silentSince
		if next.silentSince.IsZero() {
			next.silentSince = time.Now()
		}
		if time.Since(next.silentSince) < s.tolerance {
			next.device = old.device
		}
	}
	s.devices[next.device.ID] = next
}

// isSilent reports whether a driver has failed only by not answering in time.
func (s DriverStatus) isSilent() bool {
	state := s.Report().State
	late := errors.Is(s.Err, context.DeadlineExceeded) || errors.Is(s.Err, errPending)
	return late || state == workload.DriverWaking || state == workload.DriverUnresponsive
}
