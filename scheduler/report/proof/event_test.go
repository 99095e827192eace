package proof

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/decision/planner"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestTheEdgesOfAnEvent(t *testing.T) {
	steps := []string{order(1, 20, 30, -90, -90), order(2, 100, 200, -90, -90)}
	for name, c := range map[string]struct {
		editions []edition
		want     string
	}{
		"two steps":               {[]edition{{0, steps}, {25, steps}, {300, nil}}, "from 20, pause 30, from 100, end 200"},
		"both read late":          {[]edition{{200, steps}}, "from 20, pause 30, from 100, end 200"},
		"the second withdrawn":    {[]edition{{0, steps}, {50, steps[:1:1]}}, "from 20, pause 30, end 50"},
		"a new end":               {[]edition{{0, steps[:1:1]}, {25, []string{order(1, 20, 40, -90, 25)}}}, "from 20, end 40"},
		"created after its start": {[]edition{{0, []string{order(1, 20, 40, 30, 30)}}}, "from 30, end 40"},
		"a lower step within":     {[]edition{{0, []string{order(2, 20, 50, 0, 0), order(1, 30, 40, 0, 0)}}}, "from 20, from 30, from 40, end 50"},
		"at an unknown site":      {[]edition{{0, []string{strings.Replace(steps[0], "north", "south", 1)}}}, ""},
	} {
		expect.Equal(t, name, timesOf(edgesOf(t, c.editions...)), c.want)
	}
	edges := edgesOf(t, edition{0, steps})
	expect.Equal(t, "the end while a step lasts", EventCall(edges[:1]).Until, 0)
	expect.Equal(t, "the end during a pause", EventCall(edges[:2]).Until, 0)
}

func TestAnEventIsDueAtItsStartIfItWasAnnounced(t *testing.T) {
	margin := int(planner.StopMargin.Seconds())
	for created, want := range map[int]workload.Instant{-margin: noon, 1 - margin: 0} {
		edges := edgesOf(t, edition{0, []string{order(1, 0, 60, created, created)}})
		expect.Equal(t, fmt.Sprint("created at ", created), edges[0].Due, want)
	}
	undated := strings.Replace(callFrom(60, "r"), "1kW}", "1kW, responseTime: 1m}, scope: {site: north}, event: {signal: v, id: e}", 1)
	expect.Equal(t, "undated, but read ahead", edgesOf(t, edition{0, []string{undated}})[0].Due, afterNoon(60))
}
