package pace

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestSleepEndsWithItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		start := time.Now()
		if ok := Sleep(ctx, time.Second); !ok || time.Since(start) != time.Second {
			t.Errorf("got %v after %v, want true after 1s", ok, time.Since(start))
		}
		if ok := Sleep(ctx, time.Hour); ok || time.Since(start) != time.Minute {
			t.Errorf("got %v after %v, want false after 1m", ok, time.Since(start))
		}
	})
}
