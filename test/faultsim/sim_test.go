package faultsim

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

var (
	seeds  = flag.Int("seeds", 0, "how many seeds to play; 0 is a whole campaign, or a few with -short")
	first  = flag.Uint64("seed", 1, "the first seed")
	length = flag.Duration("for", 0, "play for this long instead of a number of seeds")
	trace  = flag.Bool("trace", false, "print every event")
	strict = flag.Bool("strict", false, "let the known failures fail")
	most   = flag.Int("failures", 1, "stop after so many failing seeds")
)

// A simulated cluster is a few megabytes that change all the time: with the usual
// setting a third of the time went to collecting them.
func TestMain(m *testing.M) {
	debug.SetGCPercent(800)
	os.Exit(m.Run())
}

// campaign plays seeds on all processors. It reports whether it has played enough to expect every case.
func campaign(t *testing.T, o Options, short, whole int) (total Coverage, complete bool) {
	count := cmp.Or(*seeds, valueIf(testing.Short(), short, whole))
	o.Strict = *strict
	if *trace {
		o.Trace = func(line string) { fmt.Println(line) }
	}
	var mu sync.Mutex
	var begun, failures atomic.Int64
	var workers sync.WaitGroup
	total, start := Coverage{}, time.Now()
	more := func(n int64) bool {
		return failures.Load() < int64(*most) && valueIf(*length > 0, time.Since(start) < *length, n <= int64(count))
	}
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			for o, n := o, begun.Add(1); more(n); n = begun.Add(1) {
				o.Seed = *first + uint64(n-1)
				cover, violation := Run(o)
				if violation != nil {
					failures.Add(1)
					t.Errorf("%v\nrepeat: go test ./test/faultsim -run '%s$' -seeds 1 -seed %d%s -trace", violation, t.Name(), o.Seed, textIf(o.Strict, " -strict"))
				}
				mu.Lock()
				for what, n := range cover {
					total[what] += n
				}
				mu.Unlock()
			}
		})
	}
	workers.Wait()
	for _, what := range sorted(total) {
		if !t.Failed() || *most > 1 {
			t.Logf("%9d %s", total[what], what)
		}
	}
	return total, total["runs"] >= whole && !t.Failed()
}

func wantCases(t *testing.T, total Coverage, cases ...string) {
	t.Helper()
	for _, what := range cases {
		if total[what] == 0 {
			t.Errorf("%s: got none in %d runs, want at least one", what, total["runs"])
		}
	}
}

// TestSeeds plays the whole product: each seed draws its own cluster, people and faults.
func TestSeeds(t *testing.T) {
	if total, complete := campaign(t, Options{}, 10, 150); complete {
		wantCases(t, total, total.Missing()...)
		wantCases(t, total, "site's draw checked", "bill checked", "job inserted", "stopped in a freeze")
	}
}

// TestStorms plays many faults at once under random plans.
func TestStorms(t *testing.T) {
	if total, complete := campaign(t, Options{Storm: true}, 30, 400); complete {
		wantCases(t, total, "fault: fenced while off", "fence refused", "deposed leader goes on", "plan of a deposed leader", "committed but unknown",
			"asked again", "repeat answered", "command: Lost", "ended by lease", "lease cut on a full disk", "adopted", "miner kept", "save refused",
			"second agent refused", "plan parts refused", "preemptions", "job succeeded", "job failed", "job cancelled", "job held", "snapshot restored",
			"accounts checked", "checked in a ban", "checked in a new ban", "checked under a cap", "device released", "policy under orders",
			"checkpoint acknowledged", "command: Saved", "last words taken", "lapse logged", "work reported")
		if total["runs"] >= 1500 { // One storm in a hundred meets it.
			wantCases(t, total, "journal renumbered")
		}
	}
}

// TestEndings plays storms with chains of jobs and lost disks. No job is doubled, no gang mixes two steps, no
// attempt starts twice, and no job outlives its cancellation by more than its grace.
func TestEndings(t *testing.T) {
	if total, complete := campaign(t, Options{Storm: true, Endings: true}, 20, 120); complete {
		wantCases(t, total, "chain continued", "successor refused", "gang resumed", "cancelled while it ran", "preemptions", "ending: RUN_MISSING")
	}
}

func TestSameSeedSameRun(t *testing.T) {
	for _, o := range []Options{{Seed: 7, Storm: true}, {Seed: *first}} {
		var traces [2][]string
		for i := range traces {
			o.Trace = func(line string) { traces[i] = append(traces[i], line) }
			Run(o)
		}
		for i := range min(len(traces[0]), len(traces[1])) {
			if got, want := traces[1][i], traces[0][i]; got != want {
				t.Fatalf("seed %d, line %d:\ngot  %s\nwant %s", o.Seed, i+1, got, want)
			}
		}
		if got, want := len(traces[1]), len(traces[0]); got != want || got < 50 {
			t.Errorf("seed %d: got %d lines, want %d and at least 50", o.Seed, got, want)
		}
	}
}
