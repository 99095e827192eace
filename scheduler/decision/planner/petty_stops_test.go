package planner

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// The job draws 300 W. Without it, two GPUs mine at 200 W each, or an ASIC at 3 kW.
func TestAMissedFloorStopsAJobOnlyForARealGain(t *testing.T) {
	for name, c := range map[string]struct {
		model      string
		cap, floor int
		want       workload.Phase
	}{
		"a few watts":        {"g1", 440, 440, workload.Active},
		"the floor is met":   {"g1", 440, 400, workload.Queued},
		"met within noise":   {"g1", 440, 325, workload.Active},
		"ten times the draw": {"a1", 3100, 3100, workload.Queued},
	} {
		w := worldOfG1(t, 1, curtail(fmt.Sprint(c.cap, "W")))
		w.node("n2", "north", c.model, 1)
		id := w.submit("job", 1, "1")
		w.run()
		w.pass(time.Hour)
		w.set(fmt.Sprintf("{kind: Calendar, name: heat, site: north, floor: {power: %dW}}", c.floor))
		w.run()
		expect.Equal(t, name, w.s.Jobs.At(id).Phase, c.want)
	}
}
