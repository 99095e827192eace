package liveness

import (
	"testing"
	"time"
)

// phase repeats a check once a second. The counter gains step each time.
type phase struct {
	seconds        int
	ready, metrics Answer
	load           int64
	step           float64
	want           string
}

func verdict(m *Monitor) string {
	switch {
	case m.status.Ready && m.status.Unproven:
		return "unproven"
	case m.status.Ready:
		return "ready"
	case m.status.Working:
		return "working"
	case m.Hangs():
		return "hangs"
	}
	return "unready"
}

func TestVerdicts(t *testing.T) {
	busy := phase{5, OK, OK, 4, 1, "ready"}
	for name, c := range map[string]struct {
		phases             []phase
		timeout            time.Duration
		clients, noCounter bool
	}{
		"idle, then a request": {phases: []phase{{600, OK, OK, 0, 0, "ready"}, {40, OK, OK, 1, 0, "unproven"}, busy}},
		"slow health":          {phases: []phase{{600, Silent, OK, 4, 1, "ready"}}},
		"refuses, and works":   {phases: []phase{{600, Failed, OK, 4, 1, "working"}, {15, Failed, OK, 0, 0, "unready"}}},
		"a deadlock":           {phases: []phase{busy, {44, OK, OK, 1, 0, "unproven"}, {45, OK, OK, 1, 0, "working"}, {1, OK, OK, 1, 0, "hangs"}, busy}},
		"clients give up":      {phases: []phase{{50, OK, OK, 1, 0, "working"}, {600, OK, OK, 0, 0, "unproven"}, {50, OK, OK, 1, 0, "hangs"}}},
		"a stale gauge":        {phases: []phase{busy, {30, OK, OK, 4, 0, "unproven"}, {1, OK, OK, 0, 0, "ready"}}},
		"a falling counter":    {phases: []phase{{600, OK, OK, 4, -1, "ready"}}},
		"silent at work":       {phases: []phase{busy, {89, Silent, Silent, 0, 0, "working"}, {1, Silent, Silent, 0, 0, "hangs"}}},
		"silent and idle":      {phases: []phase{{3, Silent, Silent, 0, 0, "hangs"}}},
		"silent with clients":  {phases: []phase{{89, Silent, Silent, 0, 0, "working"}}, clients: true},
		"silent metrics":       {phases: []phase{busy, {90, OK, Silent, 0, 0, "hangs"}}},
		"refused metrics":      {phases: []phase{busy, {600, OK, Failed, 0, 0, "ready"}}},
		"no counter":           {phases: []phase{{600, OK, OK, 4, 0, "ready"}, {89, Silent, OK, 4, 0, "working"}}, noCounter: true},
		"a closed port":        {phases: []phase{busy, {1, Absent, Absent, 0, 0, "unready"}}},
		"an explicit timeout":  {phases: []phase{{300, Silent, Silent, 0, 0, "working"}, {1, Silent, Silent, 0, 0, "hangs"}}, timeout: 5 * time.Minute},
	} {
		m, now, counter := &Monitor{StallTimeout: c.timeout}, time.Duration(0), 1000.0
		for i, p := range append([]phase{{600, Failed, Absent, 0, 0, "unready"}, {1, OK, OK, 0, 0, "ready"}}, c.phases...) {
			for range p.seconds {
				now, counter = now+time.Second, counter+p.step
				sample := Sample{Load: p.load, Progress: []float64{counter}, CountsSteps: !c.noCounter}
				m.Observe(Check{Ready: p.ready, Metrics: p.metrics, Sample: sample, Clients: c.clients}, now)
			}
			if got := verdict(m); got != p.want {
				t.Errorf("%s, phase %d: got %s, want %s", name, i, got, p.want)
			}
		}
	}
}

func TestArrivalsAndUse(t *testing.T) {
	for name, c := range map[string]struct {
		loads    []int64
		counter  []float64
		arrivals uint32
		unused   bool
	}{
		"only a warm-up":  {[]int64{0, 0, 0}, []float64{5, 5, 5}, 0, true},
		"no counter":      {[]int64{0, 1, 0}, nil, 1, false},
		"short requests":  {[]int64{0, 0, 0, 0}, []float64{0, 1, 2, 2}, 2, false},
		"one long answer": {[]int64{0, 1, 1, 0}, []float64{0, 1, 2, 3}, 1, false},
		"a long prompt":   {[]int64{0, 1, 1}, []float64{0, 0, 0}, 1, false},
	} {
		var m Monitor
		for i, load := range c.loads {
			sample := Sample{Load: load}
			if c.counter != nil {
				sample.Progress = c.counter[i : i+1]
			}
			m.Observe(Check{Ready: OK, Metrics: OK, Sample: sample}, time.Duration(i)*time.Second)
		}
		if got := m.status; got.Arrivals != c.arrivals || got.Unused != c.unused {
			t.Errorf("%s: got %d arrivals and unused %t, want %d and %t", name, got.Arrivals, got.Unused, c.arrivals, c.unused)
		}
	}
}
