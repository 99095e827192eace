package session

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/workload"
)

func TestWhichPaceANodeTakes(t *testing.T) {
	usual := &Config{Heartbeat: 2 * time.Second, Silence: 11 * time.Second}
	leased := func(d time.Duration) *workload.NodePlan {
		return &workload.NodePlan{Assignments: []workload.Assignment{{}, {Lease: d}}}
	}
	for name, c := range map[string]struct {
		wished time.Duration
		plan   *workload.NodePlan
		want   time.Duration
	}{
		"an older leader, or a small fleet": {0, nil, 0},
		"a large fleet":                     {4 * time.Second, leased(15 * time.Minute), 4 * time.Second},
		"a short lease":                     {4 * time.Second, leased(20 * time.Second), 0},
		"a meter's safe bound":              {4 * time.Second, &workload.NodePlan{Caps: []workload.Cap{{Watts: 100}}}, 0},
		"faster than its own":               {time.Second, nil, 0},
		"too slow to keep a session":        {time.Minute, nil, 4400 * time.Millisecond},
	} {
		if got := paceOf(c.wished, usual, c.plan); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}
