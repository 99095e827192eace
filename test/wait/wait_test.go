package wait

import (
	"errors"
	"fmt"
	"runtime"
	"testing"
	"testing/synctest"
	"time"
)

type recorder struct {
	testing.TB
	failure string
}

func (r *recorder) Fatalf(format string, args ...any) {
	r.failure = fmt.Sprintf(format, args...)
	runtime.Goexit()
}

func TestUntilReturnsSoonAfterTheConditionHolds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		due := time.Now().Add(time.Minute)
		Until(t, "a minute passes", func() bool { return time.Now().After(due) })
		if late := time.Since(due); late < 0 || late > 20*time.Millisecond {
			t.Errorf("got a return %s late, want 0 to 20ms", late)
		}
	})
}

func TestUntilFailsWithWhatItSawLast(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &recorder{TB: t}
		done := make(chan struct{})
		go func() {
			defer close(done)
			Until(r, "the server listens", func() error { return errors.New("refused") }, Within(time.Second))
		}()
		<-done
		if want := "the server listens: not within 1s: refused"; r.failure != want {
			t.Errorf("got %q, want %q", r.failure, want)
		}
	})
}
