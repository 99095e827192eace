package faultsim

import (
	"flag"
	"fmt"
	"testing"
)

var endingsWanted = flag.Int("endings", 0, "how many ends of attempts TestEndings plays; 0 = 2000, or 400 with -short")

// Chains, signals and lost nodes: no job is doubled, no gang mixes two steps, no attempt starts
// twice, and no job outlives its cancel by more than its grace.
func TestEndings(t *testing.T) {
	if *seeds == 1 {
		if _, v := Run(Options{Seed: *first, Endings: true, Trace: func(s string) { fmt.Println(s) }}); v != nil {
			t.Fatal(v)
		}
		return
	}
	want := *endingsWanted
	if want == 0 {
		want = 2000
		if testing.Short() {
			want = 400
		}
	}
	total := Coverage{}
	for seed := *first; total["endings"] < want; seed++ {
		cover, v := Run(Options{Seed: seed, Endings: true})
		if v != nil {
			t.Fatalf("%v\nreplay: go test ./test/faultsim -run TestEndings -seeds 1 -seed %d", v, seed)
		}
		for what, n := range cover {
			total[what] += n
		}
	}
	for _, what := range []string{"runs", "endings", "chain continued", "successor refused", "gang resumed", "cancelled while it ran", "preemptions", "node silent", "ending: RUN_MISSING"} {
		t.Logf("%6d %s", total[what], what)
		if total[what] == 0 {
			t.Errorf("never happened: %s", what)
		}
	}
}
