package device

import (
	"context"
	"errors"
	"time"

	"github.com/sluice-project/sluice/workload"
)

var errPending = errors.New("still has not answered an earlier call")

// pendingCall is a call into a driver that has not returned.
type pendingCall struct {
	done     chan struct{}
	deadline time.Time
}

// acquire waits until no other call has the key, so that a routine sample cannot make a power cap fail. It gives up
// once that call is overdue, so that a hung driver holds only one goroutine.
func (s *Set) acquire(ctx context.Context, key string, timeout time.Duration) bool {
	for {
		s.mu.Lock()
		earlier, busy := s.busy[key]
		if !busy {
			s.busy[key] = pendingCall{done: make(chan struct{}), deadline: time.Now().Add(timeout)}
		}
		s.mu.Unlock()
		if !busy {
			return true
		}
		select {
		case <-earlier.done:
		case <-time.After(time.Until(earlier.deadline)):
			return false
		case <-ctx.Done():
			return false
		}
	}
}

func (s *Set) release(key string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	close(s.busy[key].done)
	delete(s.busy, key)
}

// bounded runs one call with a deadline that holds even where the call ignores
// its context, as a call into a hung kernel driver does.
func bounded[T any](ctx context.Context, s *Set, key string, call func(context.Context) (T, error)) (T, error) {
	return within(ctx, s, s.limit, key, call)
}

func within[T any](ctx context.Context, s *Set, limit time.Duration, key string, call func(context.Context) (T, error)) (T, error) {
	var zero T
	if !s.acquire(ctx, key, limit) {
		return zero, workload.Errorf(workload.Unavailable, "%s %w", key, errPending)
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	type result struct {
		value T
		err   error
	}
	done := make(chan result, 1)
	go func() {
		v, err := call(ctx)
		s.release(key)
		done <- result{v, err}
	}()
	defer cancel()
	select {
	case r := <-done:
		return r.value, r.err
	case <-ctx.Done():
		return zero, workload.Errorf(workload.Unavailable, "%s does not answer: %w", key, ctx.Err())
	}
}
