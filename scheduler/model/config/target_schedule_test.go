package config

import (
	"testing"
	_ "time/tzdata"

	"github.com/sluice-project/sluice/test/expect"
)

func TestNewTermsBecomeAStepOnlyIfOldOnesHoldBeforeThem(t *testing.T) {
	const (
		today = "2030-04-01"
		terms = "use: training, measure: power, "
	)
	for _, tc := range []struct {
		old, next string
		steps     int
	}{
		{"min: 1%", "min: 2%, from: 2030-04-02", 1},
		{"min: 1%", "min: 2%, from: 2030-04-01", 0},
		{"min: 1%, from: 2030-05-01", "min: 2%, from: 2030-05-01", 0},
	} {
		got := targetWithKeys(t, terms+tc.old).ReplacedBy(*targetWithKeys(t, terms+tc.next), today)
		expect.Equal(t, tc.old+", then "+tc.next+": steps", len(got.Schedule), tc.steps)
	}
}
