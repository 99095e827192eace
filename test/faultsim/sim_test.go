package faultsim

import (
	"flag"
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"sync"
	"testing"
	"time"
)

var (
	seeds = flag.Int("seeds", 0, "how many seeds to play; 0 = 500, or 40 with -short; every tenth decides with the real planner")
	first = flag.Uint64("seed", 1, "the first of them; with -seeds 1 its trace is printed")
	limit = flag.Duration("for", 0, "play for this long instead of a number of seeds")
)

// needed is what must have happened in a campaign of some length: a simulator
// that met no fault proves nothing.
var needed = []string{
	"fault: price lost", "fault: leadership moves", "fault: leader dies", "fault: quorum lost", "fault: agent killed", "fault: agent stopped", "fault: power lost",
	"fault: network cut", "fault: stream cut", "fault: stream stalls", "fault: disk full", "fault: device fails", "fault: real clock set", "fault: fenced while off", "fence refused",
	"leader elected", "deposed leader goes on", "plan of a deposed leader", "committed but unknown", "asked again", "repeat answered",
	"node silent", "attempt lost by lease", "ended by lease", "lease cut on a full disk", "adopted", "miner kept", "save refused", "journal renumbered", "second agent refused",
	"plan parts refused", "preemptions", "cancels", "job succeeded", "job failed", "job cancelled", "snapshot restored", "accounts checked", "checked in a ban", "checked in a new ban", "checked under a cap",
	"decided by the planner", "job inserted", "steer: hold", "steer: release", "steer: requeue", "job held", "device released", "order given", "policy under orders",
	"checkpoint acknowledged", "checkpoints recorded", "last words taken", "lapse logged", "work reported", "choices avoided",
}

// rare is what needs more clusters to be sure of: one in a hundred meets it.
const rare = "journal renumbered"

// A simulated cluster is a few megabytes that change all the time: with the usual
// setting a third of the time went to collecting them.
func TestMain(m *testing.M) {
	debug.SetGCPercent(800)
	os.Exit(m.Run())
}

func optionsOf(seed uint64) Options { return Options{Seed: seed, Decide: seed%10 == 0} }

// TestSeeds plays clusters and stops at the first broken promise.
func TestSeeds(t *testing.T) {
	if *seeds == 1 {
		o := optionsOf(*first)
		o.Trace = func(s string) { fmt.Println(s) }
		if _, v := Run(o); v != nil {
			t.Fatal(v)
		}
		return
	}
	count := *seeds
	if count == 0 {
		if count = 500; testing.Short() {
			count = 40
		}
	}
	var (
		mu    sync.Mutex
		total = Coverage{}
		next  = *first
		bad   *Violation
		wg    sync.WaitGroup
		start = time.Now()
	)
	for range runtime.GOMAXPROCS(0) {
		wg.Go(func() {
			for {
				mu.Lock()
				seed := next
				next++
				done := bad != nil || *limit == 0 && seed >= *first+uint64(count) || *limit > 0 && time.Since(start) > *limit
				mu.Unlock()
				if done {
					return
				}
				cover, v := Run(optionsOf(seed))
				mu.Lock()
				for k, n := range cover {
					total[k] += n
				}
				if v != nil && (bad == nil || v.Seed < bad.Seed) {
					bad = v
				}
				mu.Unlock()
			}
		})
	}
	wg.Wait()
	for _, k := range sorted(total) {
		t.Logf("%9d %s", total[k], k)
	}
	if bad != nil {
		t.Fatalf("%v\nreplay: go test ./test/faultsim -run TestSeeds -v -args -seeds 1 -seed %d", bad, bad.Seed)
	}
	played := total["runs"]
	for _, k := range needed {
		if total[k] == 0 && (played >= 300 && k != rare || played >= 1500) {
			t.Errorf("never happened: %s", k)
		}
	}
	t.Logf("violations 0 seeds %d", played)
}

// The same seed gives the same run, to the last line of its trace.
func TestSameSeedSameRun(t *testing.T) {
	for _, seed := range []uint64{7, 10} {
		var traces [2][]string
		for i := range traces {
			o := optionsOf(seed)
			o.Trace = func(s string) { traces[i] = append(traces[i], s) }
			Run(o)
		}
		if len(traces[0]) < 100 || len(traces[0]) != len(traces[1]) {
			t.Fatalf("seed %d: traces of %d and %d lines", seed, len(traces[0]), len(traces[1]))
		}
		for i, line := range traces[0] {
			if line != traces[1][i] {
				t.Fatalf("seed %d differs at line %d:\n%s\n%s", seed, i+1, line, traces[1][i])
			}
		}
	}
}
