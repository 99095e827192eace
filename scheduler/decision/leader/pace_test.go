package leader

import (
	"testing"
	"time"
)

func TestRestAfterARound(t *testing.T) {
	const ms = time.Millisecond
	for _, tt := range []struct{ took, hurried, changed, unchanged time.Duration }{
		{0, 50 * ms, 200 * ms, time.Second},
		{30 * ms, 50 * ms, 200 * ms, 1500 * ms},
		{80 * ms, 80 * ms, 320 * ms, 4 * time.Second},
		{400 * ms, 400 * ms, time.Second, 5 * time.Second},
		{time.Minute, time.Second, time.Second, 5 * time.Second},
	} {
		if a, b, c := PauseAfter(tt.took, true, true), PauseAfter(tt.took, true, false), PauseAfter(tt.took, false, false); a != tt.hurried || b != tt.changed || c != tt.unchanged {
			t.Errorf("after a round of %s: %s where a job waits, %s after a change, %s without one", tt.took, a, b, c)
		}
	}
}
