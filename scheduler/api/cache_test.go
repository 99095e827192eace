package api

import (
	"testing"
	"testing/synctest"
	"time"
)

// What takes long to make is shown late rather than waited for, and made anew behind; what
// is made at once is always of now.
func TestLatelyShowsWhatItHas(t *testing.T) {
	for name, c := range map[string]struct {
		late, takes time.Duration
		second      int // what who asks later is shown
	}{"quick": {time.Minute, time.Millisecond, 2}, "slow": {time.Minute, time.Second, 1}, "slow, and late is no use": {0, time.Second, 2}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := cache[int]{staleFor: c.late}
				made := 0
				ask := func() int {
					return l.get("x", func() int {
						time.Sleep(c.takes)
						made++
						return made
					})
				}
				if got := ask(); got != 1 {
					t.Fatalf("at first it shows %d", got)
				}
				time.Sleep(cacheMaxTTL + time.Second)
				begun := time.Now()
				if got := ask(); got != c.second {
					t.Errorf("later it shows %d, want %d", got, c.second)
				}
				if waited := time.Since(begun); c.second == 1 && waited > 0 {
					t.Errorf("it was waited for %v", waited)
				}
				time.Sleep(2 * c.takes)
				if got := ask(); got != 2 {
					t.Errorf("then it shows %d, want what was made behind", got)
				}
				time.Sleep(cacheMaxTTL + c.late + time.Second)
				synctest.Wait()
				if len(l.entries) > 0 {
					t.Errorf("%d answers are kept for nobody", len(l.entries))
				}
			})
		})
	}
}

func TestAPanicInTheBackgroundDropsTheStaleValue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := cache[int]{staleFor: time.Minute}
		l.get("", func() int {
			time.Sleep(time.Second)
			return 1
		})
		time.Sleep(cacheMaxTTL)
		l.get("", func() int { panic("bug") })
		synctest.Wait()
		if got := l.get("", func() int { return 2 }); got != 2 {
			t.Errorf("got %d, want the new value 2", got)
		}
	})
}
