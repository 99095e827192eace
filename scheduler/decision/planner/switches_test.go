package planner

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestKnownHoursOfProfitLengthenOnlyAnOpenHorizon(t *testing.T) {
	const open = "{kind: Cluster, name: default, currency: USD}"
	const ban = `{kind: Calendar, name: ban, forbids: [mine], window: {hours: "20:00-21:00"}}`
	for name, c := range map[string]struct {
		cluster, rule string
		lengthens     bool
	}{
		"a ban in seven hours": {open, ban, true},
		"a written horizon":    {cluster(""), ban, false},
		"no known end":         {open, southSite, false},
	} {
		b := twoMiningNodes(t, withWarmup, c.cluster, c.rule).composed()
		want := b.horizonMinutes()
		expect.Equal(t, name+": another coin", b.Problem.Mining[1].HorizonMinutes, want)
		if c.lengthens {
			want = 7 * 60
		}
		expect.Equal(t, name, b.Problem.Mining[0].HorizonMinutes, want)
	}
}
