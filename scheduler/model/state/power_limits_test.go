package state

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestEachWholeModelKeepsItsHighestPowerLimit(t *testing.T) {
	c := newest(t)
	n := registration("a", 4)
	for i, model := range []workload.ModelName{"g1", "g1", "g2", "g1 1of2"} {
		n.Devices[i].Model, n.Devices[i].PowerLimit = model, int64(400-100*i)
	}
	c.do(Command{Node: n})
	expect.Equal(t, "limits", c.s.PowerLimits, map[workload.ModelName]int64{"g1": 400, "g2": 200})
}
