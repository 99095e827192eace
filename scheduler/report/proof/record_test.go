package proof

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestARiseCountsOnlyBetweenComparableSamplesUnderARamp(t *testing.T) {
	for name, c := range map[string]struct {
		kind   Kind
		gap    workload.Instant
		source state.Source
		want   int64
	}{
		"under a ramp":     {Rise, 1000, state.FromDevices, 400},
		"under a cap":      {Cap, 1000, state.FromDevices, 0},
		"after a stall":    {Rise, 1001, state.FromDevices, 0},
		"from a new meter": {Rise, 1000, state.FromMeter, 0},
	} {
		var r Recorder
		holds := []Obligation{{Subject: Subject{Kind: c.kind}, Terms: Terms{Watts: 900}}}
		r.Look(noon, 1000, []Sample{{Watts: 100}}, holds)
		r.Look(noon+c.gap, 1000, []Sample{{Watts: 500, Source: c.source}}, holds)
		r.Look(noon+c.gap+1000, 1000, []Sample{{}}, holds)
		spans := r.Take(true)
		expect.Equal(t, name, spans[len(spans)-1].Rise, c.want)
		expect.Equal(t, name+": source", spans[len(spans)-1].Source, c.source)
	}
}

func TestARestlessSiteOnStandbyGetsSomeMoreSpansEachMinute(t *testing.T) {
	for swing, cuts := range map[int64]int{100: 0, 101: maxCuts} {
		var r Recorder
		var perMinute [2]int
		for second := range 121 {
			watts := 1000 - swing*int64(second%2)
			r.Look(afterNoon(second), minute, []Sample{{Watts: watts}}, []Obligation{{Subject: Subject{Kind: Standby}}})
			for _, s := range r.Take(false) {
				perMinute[(s.From-noon)/minute]++
			}
		}
		for _, got := range perMinute { // The minute's end may close one more.
			if got < max(cuts, 1) || got > cuts+1 {
				t.Errorf("a swing of %d W: got %d spans in a minute, want those of %d cuts", swing, got, cuts)
			}
		}
	}
}
