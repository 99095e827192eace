package pace

import (
	"context"
	"slices"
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

func TestEveryKeepsItsIntervalUntilItsContextEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 150*time.Second)
		defer cancel()
		start := time.Now()
		var got []time.Duration
		for now := range Every(ctx, time.Minute) {
			got = append(got, now.Sub(start))
			time.Sleep(time.Second)
		}
		if want := []time.Duration{time.Minute, 2 * time.Minute}; !slices.Equal(got, want) {
			t.Errorf("got ticks at %v, want %v", got, want)
		}
		for range Every(t.Context(), time.Minute) {
			break // The runtime panics if Every goes on.
		}
	})
}
