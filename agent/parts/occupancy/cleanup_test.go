package occupancy

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestOnlyAnOverdueCleanupWithAKnownCauseIsAFault(t *testing.T) {
	const timeout = time.Hour
	for name, c := range map[string]struct {
		waited     time.Duration
		hidden     bool
		code, note string
	}{
		"it has just begun": {0, false, "", ""},
		"it lasts":          {timeout - 1, false, "", "its next work waits: 2 GiB are held"},
		"it is overdue":     {timeout, false, workload.FaultMemoryHeld, "2 GiB are held; it works again by itself once that ends"},
		"a hidden process":  {timeout, true, "", "its next work waits: 2 GiB are held"},
	} {
		oc := &Tracker{Node: &part.Node{Boottime: func() time.Duration { return c.waited }}, config: Config{CleanupTimeout: timeout},
			cleanups: map[workload.DeviceID]cleanup{"n/0": {code: workload.FaultMemoryHeld, text: "2 GiB are held", hidden: c.hidden}}}
		d := oc.WithCleanup(workload.Device{ID: "n/0", Health: workload.Healthy})
		expect.Equal(t, name, []string{d.Code, d.Note}, []string{c.code, c.note})
	}
}
