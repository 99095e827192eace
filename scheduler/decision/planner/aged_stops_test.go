package planner

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/workload"
)

func TestAHighBidStopsOnlyTheJobWhoseGPUItTakes(t *testing.T) {
	for waited, want := range map[time.Duration]int{30 * time.Minute: 1, 5 * time.Hour: 1, 30 * time.Hour: 1} {
		w := worldOfG1(t, 8)
		var cheap []workload.JobID
		for i := range 16 {
			cheap = append(cheap, w.submit(fmt.Sprint("cheap", i), 1, "0.5"))
		}
		w.run()
		w.pass(waited)
		w.run()
		rich := w.submit("rich", 1, "50")
		for range 6 {
			w.run()
			w.pass(5 * time.Minute)
		}
		stops := 0
		for _, id := range cheap {
			stops += preemptions(w.s.Jobs.Ref(id))
		}
		if starts := len(w.s.Jobs.Ref(rich).Attempts); stops != want || starts != want {
			t.Errorf("after a wait of %s: got %d stops and %d starts of the high bidder, want %d of each", waited, stops, starts, want)
		}
	}
}
