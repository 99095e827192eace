package cluster

import (
	"testing"
	"time"
)

// A wall clock is compared with the steady one and with the others'.
func TestWallClock(t *testing.T) {
	const s = time.Second
	type look struct {
		steady, wall time.Duration
		others       []time.Duration
		lead         time.Duration
	}
	for _, c := range []struct {
		name  string
		looks []look
	}{
		{"in step", []look{{0, 0, nil, 0}, {10 * s, 10 * s, nil, 0}, {20 * s, 21 * s, nil, 0}}},
		{"leaps ahead alone, and stays: somebody set it right", []look{{0, 0, nil, 0}, {1 * s, 3601 * s, nil, 3600 * s}, {2 * s, 3602 * s, nil, 3600 * s}, {16 * s, 3616 * s, nil, 0}, {17 * s, 3617 * s, nil, 0}}},
		{"leaps ahead and comes back", []look{{0, 0, nil, 0}, {1 * s, 100 * s, nil, 99 * s}, {2 * s, 2 * s, nil, 0}}},
		{"leaps ahead of the others, for as long as it does", []look{
			{0, 0, []time.Duration{0, 0}, 0}, {1 * s, 101 * s, []time.Duration{0, 0}, 100 * s},
			{2 * s, 102 * s, []time.Duration{-100 * s, -100 * s}, 100 * s}, {60 * s, 160 * s, []time.Duration{-100 * s, -100 * s}, 100 * s},
			{61 * s, 61 * s, []time.Duration{0, 0}, 0}}},
		{"was late and is set to the others' time", []look{{0, 0, []time.Duration{90 * s, 90 * s}, 0}, {1 * s, 91 * s, []time.Duration{0, 0}, 90 * s}, {3 * s, 93 * s, []time.Duration{0, 0}, 0}}},
		{"set back, then ahead", []look{{0, 1000 * s, nil, 0}, {1 * s, 901 * s, nil, 0}, {2 * s, 905 * s, nil, 3 * s}}},
		{"one of three others is wrong", []look{{0, 0, []time.Duration{0, 0, -50 * s}, 0}, {s, s, []time.Duration{0, 0, -50 * s}, 0}}},
		{"ahead from the start", []look{{0, 0, []time.Duration{-3 * s, -3 * s, 0}, 3 * s}}},
		{"a suspended machine: both clocks went on", []look{{0, 0, nil, 0}, {3600 * s, 3600 * s, nil, 0}}},
	} {
		var w wallWatch
		for i, l := range c.looks {
			w.read = func() reading { return reading{l.wall, l.steady} }
			w.heard(l.others)
			if got := w.look(); got != l.lead {
				t.Errorf("%s, look %d: leads by %s, not %s", c.name, i, got, l.lead)
			}
		}
	}
}
