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
				clients := Connected
				if c.clients && p.metrics == Silent {
					clients = Waiting
				}
				m.Observe(Check{Ready: p.ready, Metrics: p.metrics, Sample: sample, Clients: clients}, now)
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
			m.Observe(Check{Ready: OK, Metrics: OK, Sample: sample, Clients: Connected}, time.Duration(i)*time.Second)
		}
		if got := m.status; got.Arrivals != c.arrivals || got.Unused != c.unused {
			t.Errorf("%s: got %d arrivals and unused %t, want %d and %t", name, got.Arrivals, got.Unused, c.arrivals, c.unused)
		}
	}
}

func TestEvidenceFromOutsideTheEngine(t *testing.T) {
	for name, c := range map[string]struct {
		load     int64
		step     float64
		clients  Clients
		probe    Probe
		want     string
		wantLoad int64
	}{
		"frozen, and clients wait":       {0, 0, Waiting, ProbeRefused, "hangs", 0},
		"frozen, and streams have begun": {0, 0, Connected, ProbeWaits, "hangs", 0},
		"frozen, and clients have left":  {3, 0, NoClients, ProbeWaits, "hangs", 0},
		"idle keep-alive":                {0, 0, Connected, ProbeRefused, "ready", 0},
		"stale load":                     {3, 0, NoClients, ProbeRefused, "ready", 0},
		"stale load and keep-alive":      {3, 0, Connected, ProbePassed, "unproven", 3},
		"half a request":                 {0, 0, Waiting, ProbePassed, "unproven", 0},
		"busy":                           {1280, 1, Waiting, ProbeWaits, "ready", 1280},
		"busy without connections":       {3, 1, NoClients, ProbeWaits, "ready", 3},
	} {
		var m Monitor
		for second := range 105 {
			check := Check{Ready: OK, Metrics: OK, Clients: c.clients, Sample: Sample{c.load, []float64{c.step * float64(second)}, true}}
			if m.WantsProbe() {
				check.Probe = c.probe
			}
			m.Observe(check, time.Duration(second)*time.Second)
		}
		if got := verdict(&m); got != c.want || m.status.Load != c.wantLoad {
			t.Errorf("%s: got %s with load %d, want %s with %d", name, got, m.status.Load, c.want, c.wantLoad)
		}
	}
}

func TestAProbeIsNoUse(t *testing.T) {
	var m Monitor
	for i, probe := range []Probe{NotProbed, ProbeWaits, ProbePassed, NotProbed} {
		check := Check{Ready: OK, Metrics: OK, Probe: probe, Sample: Sample{0, []float64{float64(i)}, true}}
		if got := m.Observe(check, time.Duration(i)*time.Second); !got.Unused || got.Arrivals != 0 {
			t.Errorf("check %d: got %+v, want it unused and no arrivals", i, got)
		}
	}
}

// A request that is held at the first sample may have had all its steps before it.
func TestOnlyALaterRequestWithoutProgressLeavesADoubt(t *testing.T) {
	for want, loads := range map[string][]int64{"ready": {1, 0, 0}, "unproven": {0, 1, 0}} {
		var m Monitor
		for i, load := range loads {
			m.Observe(Check{Ready: OK, Metrics: OK, Sample: Sample{load, []float64{7}, true}, Clients: Connected}, time.Duration(i)*time.Second)
		}
		if got := verdict(&m); got != want {
			t.Errorf("loads %v: got %s, want %s", loads, got, want)
		}
	}
}
