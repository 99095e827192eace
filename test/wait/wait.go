// Package wait is how a test waits for a condition, in real time and inside testing/synctest.
package wait

import (
	"testing"
	"time"
)

// Condition reports whether the wait is over. Its error or second result describes what it saw instead.
type Condition interface {
	func() bool | func() error | func() (bool, string) | func() (bool, any)
}

// Option changes how Until waits.
type Option func(*settings)

type settings struct {
	timeout time.Duration
	// pause follows from the time waited so far and from the duration of the last check.
	pause func(waited, check time.Duration) time.Duration
}

// defaultTimeout only ends a test that hangs. It is long, so that a busy machine passes.
const defaultTimeout = 3 * time.Minute

func defaultPause(waited, _ time.Duration) time.Duration {
	return min(2*time.Millisecond+waited/50, 20*time.Millisecond)
}

// Within sets the timeout.
func Within(timeout time.Duration) Option {
	return func(s *settings) { s.timeout = timeout }
}

// Backoff suits a condition that starts a program: its checks take about a seventh of a processor.
// The pauses also grow to a sixth of the time waited, up to maxDelay.
func Backoff(maxDelay time.Duration) Option {
	return func(s *settings) {
		s.pause = func(waited, check time.Duration) time.Duration {
			pause := max(20*time.Millisecond, 6*check, min(waited/6, maxDelay))
			return min(pause, 1500*time.Millisecond)
		}
	}
}

// Until returns once the condition holds. At the timeout it ends the test with what the condition saw last.
func Until[C Condition](t testing.TB, what string, condition C, options ...Option) {
	t.Helper()
	s := settings{timeout: defaultTimeout, pause: defaultPause}
	for _, option := range options {
		option(&s)
	}
	began := time.Now()
	for {
		checked := time.Now()
		holds, seen := check(condition)
		if holds {
			return
		}
		if time.Since(began) > s.timeout {
			t.Fatalf("%s: not within %s: %+v", what, s.timeout, seen)
		}
		time.Sleep(s.pause(time.Since(began), time.Since(checked)))
	}
}

func check(condition any) (holds bool, seen any) {
	switch f := condition.(type) {
	case func() bool:
		return f(), "the condition is false"
	case func() error:
		err := f()
		return err == nil, err
	case func() (bool, string):
		return f()
	default:
		return f.(func() (bool, any))()
	}
}
