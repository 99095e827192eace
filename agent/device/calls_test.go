package device

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestACallWaitsForAnEarlierOneUnlessThatHangs(t *testing.T) {
	const timeout = 5 * time.Second
	for _, tt := range []struct {
		name               string
		first, pause, wait time.Duration
		succeeds           bool
	}{
		{"a sample is under way", 3 * time.Second, time.Second, 2 * time.Second, true},
		{"it is going to hang", time.Hour, time.Second, timeout - time.Second, false},
		{"it hangs", time.Hour, time.Minute, 0, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := NewSet("n1", nil, nil, timeout)
			call := func(takes time.Duration) (bool, error) {
				return bounded(t.Context(), s, "gpu", func(context.Context) (bool, error) {
					time.Sleep(takes)
					return true, nil
				})
			}
			go call(tt.first)
			time.Sleep(tt.pause)
			began := time.Now()
			if got, err := call(0); got != tt.succeeds || time.Since(began) != tt.wait {
				t.Errorf("%s: got %t (%v) after %v, want %t after %v", tt.name, got, err, time.Since(began), tt.succeeds, tt.wait)
			}
			time.Sleep(tt.first)
		})
	}
}
