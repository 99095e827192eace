package api

import (
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/state"
)

const (
	summaryFrom = 20_000          // devices; a smaller fleet is added up for each question
	summaryLife = 4 * time.Second // at most: with a second to make it, no figure is older than 5 s
)

// addSums is addFleet. In a large fleet, questions that come close together share one pass over the devices.
func (o *operator) addSums(m *sluicev1.Status, v *state.View) {
	if v.Devices.Len() < summaryFrom {
		o.addFleet(m, v)
		return
	}
	m.PowerW = nil // a cap of 0 would not replace "none"
	proto.Merge(m, o.sums.get("", func() *sluicev1.Status {
		sums := &sluicev1.Status{MarketMs: m.MarketMs, Devices: &sluicev1.DeviceCounts{}, PowerW: &sluicev1.PowerNow{Cap: -1}}
		o.addFleet(sums, v)
		sums.MarketMs = 0 // each answer has its own
		return sums
	}))
}
