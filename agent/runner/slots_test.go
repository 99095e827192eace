package runner

import (
	"context"
	"crypto/rand"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-project/sluice/test/wait"
)

func TestStartsTakeTurns(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := &Runner{startSlots: make(chan struct{}, 2)}
		var now, most atomic.Int32
		var all sync.WaitGroup
		began := time.Now()
		for range 10 {
			all.Go(func() {
				defer r.acquireStartSlot(t.Context())()
				most.Store(max(most.Load(), now.Add(1)))
				time.Sleep(100 * time.Millisecond)
				now.Add(-1)
			})
		}
		all.Wait()
		if most.Load() != 2 || time.Since(began) != 500*time.Millisecond {
			t.Errorf("%d at once, all in %v", most.Load(), time.Since(began))
		}

		// Two that hang hold up the others for a while, and none that is called off.
		first, second := r.acquireStartSlot(t.Context()), r.acquireStartSlot(t.Context())
		began = time.Now()
		r.acquireStartSlot(t.Context())()
		if took := time.Since(began); took != startSlotTimeout {
			t.Errorf("a start has waited for %v", took)
		}
		over, cancel := context.WithCancel(t.Context())
		cancel()
		r.acquireStartSlot(over)()
		first()
		second()
		if len(r.startSlots) != 0 {
			t.Errorf("%d turns are never given back", len(r.startSlots))
		}
	})
}

// A start that is called off before the shim has written anything leaves no process.
func TestAStartThatIsCalledOffLeavesNoShim(t *testing.T) {
	t.Parallel()
	r := newRunner(t, t.TempDir(), "")
	mark := "called-off-" + rand.Text()
	r.config.Shim = []string{"/bin/sh", "-c", "sleep 15; :", mark}
	lives := func() bool {
		lines, _ := filepath.Glob("/proc/[0-9]*/cmdline")
		return slices.ContainsFunc(lines, func(file string) bool {
			line, _ := os.ReadFile(file) // empty where it has ended
			return strings.Contains(string(line), mark)
		})
	}
	ctx, callOff := context.WithCancel(t.Context())
	go func() {
		defer callOff()
		for !lives() && ctx.Err() == nil {
			time.Sleep(5 * time.Millisecond)
		}
	}()
	if _, err := r.Start(ctx, spec("w1", time.Hour, "true")); err == nil || !strings.Contains(err.Error(), "no answer") {
		t.Fatalf("the start: %v", err)
	}
	wait.Until(t, "the shim ends", func() bool { return !lives() }, wait.Within(10*time.Second))
}
