package uptime

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestRangesHoldTheirEnds(t *testing.T) {
	var held []int
	for slot := range 8 {
		if InRanges([]string{"n1/1-3", "n1/5", "n1/x-7", "n1/0-x"}, workload.NewDeviceID("n1", slot)) {
			held = append(held, slot)
		}
	}
	expect.Equal(t, "slots", held, []int{1, 2, 3, 5})
}
