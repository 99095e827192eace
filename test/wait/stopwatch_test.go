package wait

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestTimedCountsWholeTicks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if got := Timed(func() { time.Sleep(1010 * time.Millisecond) }); got != time.Second {
			t.Errorf("got %v, want 1s", got)
		}
	})
}
