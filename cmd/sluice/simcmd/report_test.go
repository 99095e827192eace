package simcmd

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/workload"
)

func TestTheHeadlineHasNoPercentageOfANearZeroNet(t *testing.T) {
	for base, want := range map[workload.Money]bool{40e6: true, 10e6: true, 9e6: false, 0: false, -40e6: false} {
		r := simReport{simResult: simResult{Net: 50e6, Revenue: 100e6}, Hours: 24, Currency: "USD",
			Gain:      &simGain{simAmount: simAmount{Amount: 50e6 - base}},
			Baselines: map[replay.Strategy]simResult{replay.WithoutSluice: {Net: base}}}
		if _, got := r.headline(); strings.Contains(got, "%") != want {
			t.Errorf("with a base of %d: got %q, want a percentage: %t", base, got, want)
		}
	}
}
