package state

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestTheStateKeepsTheNewestOutagesWithTheirEntries(t *testing.T) {
	c := newest(t)
	var want []ClusterOutage
	for from := range workload.Instant(maxOutages + 1) {
		c.do(Command{Incidents: &IncidentsChanged{Outage: &ClusterOutage{From: from, Until: from + 1}}})
		want = append(want, ClusterOutage{From: from, Until: from + 1, Index: c.s.Index})
	}
	expect.Equal(t, "outages", c.s.Outages, want[1:])
}
