package workload

import (
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"github.com/sluice-project/sluice/test/expect"
)

// The limit holds in every minute, however late each turn is used.
func TestNoMinuteExceedsTheRamp(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		limit := rapid.Int64Range(1000, 3_000_000).Draw(t, "limit")
		loads := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) Load {
			largest := rapid.SampledFrom([]int64{0, 18, 300, 3500, 11_000}).Draw(t, "largest")
			return Load{Watts: BoardWatts(largest * rapid.Int64Range(1, 1000).Draw(t, "n")), Largest: BoardWatts(largest), PUE: PPM(rapid.Int64Range(1e6, 1.5e6).Draw(t, "pue"))}
		}), 1, 20).Draw(t, "loads")
		ramps := Ramps(limit, loads)
		for i, first := range ramps {
			if first.Step < loads[i].Largest {
				t.Fatalf("node %d can never start its largest device: %+v", i, first)
			}
			if first.Step == 0 {
				continue
			}
			from := first.At + 100*first.Every
			var sum, steps int64
			for j, r := range ramps {
				if r.Step > 0 {
					n := r.Turn(from+minuteMillis+Instant(TurnTimeout.Milliseconds())) - r.Turn(from-1)
					sum, steps = sum+n*r.Step.AtMeter(loads[j].PUE), steps+n
				}
			}
			if sum > limit && steps > 1 {
				t.Fatalf("%d steps of %d W in the minute from the turn of node %d: %+v", steps, sum, i, ramps)
			}
		}
	})
}

func TestARampIsUsed(t *testing.T) {
	hall := Load{Watts: 3_500_000, Largest: 3500, PUE: One}
	r := Ramps(600_000, []Load{hall})[0]
	if perMinute := int64(r.Step) * minuteMillis / int64(r.Every); perMinute < 500_000 || r.StartDuration(hall) < 6*minuteMillis {
		t.Errorf("%+v starts %d W a minute, and all in %d ms", r, perMinute, r.StartDuration(hall))
	}
	if r := Ramps(2000, []Load{hall})[0]; r.Step != 3500 || r.Every != 105_000 {
		t.Errorf("a device above the limit: %+v", r)
	}
	if r := Ramps(1e9, []Load{hall}); r != nil {
		t.Errorf("a limit that binds nobody: %+v", r)
	}
}

func TestGPUsBesideASICsStartSeveralInATurn(t *testing.T) {
	gpus := Load{Watts: 2400, Largest: 300, PUE: One}
	asics := Load{Watts: 6000, Largest: 3000, PUE: One}
	ramps := Ramps(5000, []Load{gpus, asics})
	if got := ramps[0]; got.Step != 1200 || got.Every > 160_000 {
		t.Errorf("GPUs: got %+v, want four of them within 160 s", got)
	}
	if got := ramps[1]; got.Step != 3000 {
		t.Errorf("ASICs: got %+v, want one in a turn", got)
	}
}

func TestStepsWithTheirRoomKeepTheRamp(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		limit := rapid.Int64Range(1000, 300_000).Draw(t, "limit")
		steps := rapid.SliceOfN(rapid.Int64Range(1, 2*limit), 1, 60).Draw(t, "steps")
		var now Instant
		var at []Instant
		for last, watts := range steps {
			before, after := RampGap(limit, watts)
			at, now = append(at, now+before), now+before+after
			sum := watts
			for i := last - 1; i >= 0 && at[last]-at[i] <= minuteMillis; i-- {
				if sum += steps[i]; sum > limit {
					t.Fatalf("steps %d to %d bring %d W in %d ms", i, last, sum, at[last]-at[i])
				}
			}
		}
	})
}

func TestALargeStepSharesItsMinuteUpToNineTenthsOfTheRamp(t *testing.T) {
	for _, c := range []struct {
		step, others int64
		want         bool
	}{{40, 0, false}, {41, 0, true}, {41, 49, true}, {41, 50, false}} {
		expect.Equal(t, fmt.Sprintf("%+v under a ramp of 100 W", c), FitsAlone(100, c.step, c.others), c.want)
	}
}
