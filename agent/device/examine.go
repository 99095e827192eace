package device

import (
	"context"
	"sync"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// Examiner is a driver that can tell whether a program could use devices at this moment.
// The agent asks before a job starts and after it has failed.
type Examiner interface {
	// Examine returns the fault that it finds. It first reports the faults that are queued for Watch.
	Examine(ctx context.Context, uuids []string) error
}

// Examine asks the drivers of the devices for faults. A driver that times out has found none.
func (s *Set) Examine(ctx context.Context, ids []workload.DeviceID) error {
	ctx, cancel := context.WithTimeout(ctx, discoverLimits*s.limit)
	defer cancel()
	for _, d := range s.drivers {
		uuids := s.cardsOf(d, ids)
		if x, can := d.(Examiner); can && len(uuids) > 0 {
			if err := x.Examine(ctx, uuids); err != nil && ctx.Err() == nil {
				return err
			}
		}
	}
	return nil
}

// Probe runs a costly check once for all concurrent callers. No caller gets the result of a run that began
// before its call. The zero Probe is ready.
type Probe struct {
	mu    sync.Mutex
	began time.Time
	err   error
}

// Do returns the result of check.
func (p *Probe) Do(check func() error) error {
	asked := time.Now()
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.began.After(asked) {
		p.began = time.Now()
		p.err = check()
	}
	return p.err
}
