package enroll

import (
	"testing"
	"testing/synctest"
	"time"
)

// A machine whose clock begins in another year renews its certificate all the same, once it
// is told the time.
func TestRenewalGoesByTheClockThatIsSet(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began, wrong := time.Now(), time.Now().AddDate(-30, 0, 0)
		now := func() time.Time {
			if since := time.Since(began); since < 10*time.Minute {
				return wrong.Add(since)
			}
			return time.Now()
		}
		if err := awaitRenewal(t.Context(), func() bool { return now().After(began.Add(-time.Hour)) }, nil); err != nil || time.Since(began) > 12*time.Minute {
			t.Errorf("renewed after %s: %v", time.Since(began), err)
		}
	})
}
