package proof

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func stepAt(kind Kind, seconds int, watts int64) Edge {
	return Edge{Subject: Subject{Kind: kind}, Terms: Terms{Watts: watts}, At: afterNoon(seconds)}
}

func TestOnlyATighterStepGetsNewTime(t *testing.T) {
	due := func(e Edge, seconds int) Edge {
		e.Due = afterNoon(seconds)
		return e
	}
	late := func(e Edge) Edge {
		e.Learned = e.At + 7000
		return e
	}
	first, lower, higher := stepAt(Called, 0, 400), stepAt(Called, 1800, 200), stepAt(Called, 1800, 600)
	pause, slow := Edge{At: afterNoon(900), Ends: true}, drew(5400, 400, 9, 900, 1791, 200)
	for name, c := range map[string]struct {
		steps []Edge
		spans []state.Span
		want  string
	}{
		"a lower bound":           {[]Edge{due(first, 0), due(lower, 1860)}, slow, "kept after 9 s"},
		"a higher bound":          {[]Edge{due(first, 0), due(higher, 1860)}, slow, "not kept: outside the bound for 9 s"},
		"after a pause":           {[]Edge{first, late(pause), higher}, slow, "kept after 9 s"},
		"a late lower bound":      {[]Edge{first, late(lower)}, slow, "kept after 9 s; the order arrived 7 s late"},
		"a late higher bound":     {[]Edge{first, late(higher)}, drew(3604, 900, 3596, 400), "kept after 4 s"},
		"only the higher is kept": {[]Edge{first, higher}, drew(7200, 500), "not kept: one of its bounds was never reached"},
		"a higher floor":          {[]Edge{stepAt(Least, 0, 400), stepAt(Least, 1800, 600)}, drew(5409, 400, 1791, 600), "kept after 9 s"},
	} {
		expect.Equal(t, name, hourOf(t, c.spans, c.steps...).Verdict(), c.want)
	}
	for share, want := range map[workload.PPM]bool{4: false, 5: false, 6: true} {
		r := Report{Call: Call{Steps: []Edge{{Terms: Terms{Share: 5}}, {Subject: Subject{Kind: Share}, Terms: Terms{Share: share}}}}}
		expect.Equal(t, fmt.Sprint("a share from 5 to ", share), r.tightens(1), want)
	}
}

func TestAVerdictNamesItsWeaknesses(t *testing.T) {
	spans := drew(7200, 400)
	spans[0].Estimated, spans[0].Source = spans[0].WattMillis/4, state.FromSimulated
	r := hourOf(t, spans, stepAt(Cap, 0, 400))
	r.Until = 0
	expect.Equal(t, "verdict", r.Verdict(), "kept; 100 Wh are estimated; devices are simulated; it still holds")
}
