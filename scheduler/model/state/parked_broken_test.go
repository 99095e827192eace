package state

import (
	"testing"

	"github.com/sluice-project/sluice/workload"
)

func TestAPlanThatParksHidesNoCrash(t *testing.T) {
	for name, c := range map[string]struct {
		why      workload.Code
		failures int
		ran, ago workload.Instant
		named    bool
	}{
		"twice at once":         {workload.CodeDwell, 2, 50, 60_000, true},
		"once at once":          {workload.CodeDwell, 1, 50, 60_000, true},
		"once after a good run": {workload.CodeDwell, 1, 3_600_000, 60_000, false},
		"parked by a person":    {workload.CodeOverride, 2, 50, 60_000, false},
		"long ago":              {workload.CodeDwell, 2, 50, minerRecoveryMillis, false},
	} {
		parked := workload.Use{Kind: workload.Parked}
		d := Device{Use: parked, Assigned: parked, Reason: workload.Why(c.why), Failures: c.failures, Failed: &Failure{Kind: EventExited, At: 1, Quit: workload.Quit{Ran: c.ran}}}
		if d.NeedsAttention(1+c.ago) != c.named || (d.Failing(1+c.ago) != nil) != c.named {
			t.Errorf("%s: named %v", name, !c.named)
		}
	}
}
