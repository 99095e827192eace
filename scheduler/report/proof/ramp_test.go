package proof

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

func TestTheProofOfARampHasTheSteepestMinute(t *testing.T) {
	docs, err := config.Parse("p", []byte("kind: Site\nname: north\nzone: UTC\npower: {ramp: 1kW/min, halls: [{name: a, ramp: 1kW/min}], transformers: [{name: t, feeds: [a], ramp: 1kW/min}, {name: u, feeds: [a], ramp: 1kW/min}]}\n"))
	if err != nil {
		t.Fatal(err)
	}
	holds, ids := InForce(config.NewSet(docs...), noon, nil), map[string]bool{}
	for _, o := range holds {
		ids[Edge{Subject: o.Subject}.ID()] = true
	}
	if len(ids) != 4 {
		t.Fatalf("four ramps give %+v", holds)
	}
	rapid.Check(t, func(t *rapid.T) {
		draws, want := rapid.SliceOfN(rapid.Int64Range(0, 1300), 1, 50).Draw(t, "watts, every 10 s"), int64(0)
		var r Recorder
		for i, watts := range append(draws, 0) {
			r.Look(noon+workload.Instant(i)*10_000, day, []Sample{{Place: north, Watts: watts}}, holds)
			if i > 0 {
				want = max(want, watts-slices.Min(draws[max(i-6, 0):i]))
			}
		}
		end := noon + workload.Instant(len(draws))*10_000
		report, _ := Plan(Call{Steps: []Edge{{Subject: holds[0].Subject, Terms: holds[0].Terms, At: noon}}, Until: end}, end, 1)
		report.Measure(of(r.Take(true)))
		if got := report.Verdict(); !strings.HasSuffix(got, " "+formatInt(want)+" W in a minute") || strings.HasPrefix(got, "kept") != (want <= 1000) {
			t.Fatalf("%s; want %d W", got, want)
		}
	})
}

func TestARiseAfterAGapCountsFromTheLastSample(t *testing.T) {
	var window lows
	window.rise(0, 1000)
	if got := window.rise(3*minute, 5000); got != 4000 {
		t.Errorf("got a rise of %d W, want 4000", got)
	}
}
