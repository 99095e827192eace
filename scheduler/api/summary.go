package api

import (
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/state"
)

const (
	summaryFrom  = 20_000          // devices; a smaller fleet is added up for each question
	summaryLife  = 5 * time.Second // from the moment that the adding up began
	summaryEvery = 4 * time.Second
	summaryMost  = 800 * time.Millisecond // of work for one: a fifth of a processor
	summaryPause = time.Minute            // after one that took longer
)

// fleetSummary is the part of the first page that needs a look at every device. Nothing in it may be changed.
type fleetSummary struct {
	begun time.Time
	sums  *sluicev1.Status // the fields of addFleet
	rows  *sluicev1.Fleet
}

// KeepSummary has the leader keep the summary of a large fleet ready, until ctx ends.
func (o *operator) KeepSummary(ctx context.Context) error {
	for {
		wait := summaryEvery
		if v := o.core.View(); v.Devices.Len() < summaryFrom {
			o.summary.Store(nil)
		} else if g := o.core.Group(ctx); g.Self == g.Leader { // a follower would have to decide a round for it
			s := o.summarize(v)
			o.summary.Store(s)
			took := time.Since(s.begun)
			if wait -= took; took > summaryMost {
				wait = summaryPause
			}
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(wait):
		}
	}
}

func (o *operator) summarize(v *state.View) *fleetSummary {
	now, _ := o.core.Market()
	s := &fleetSummary{begun: time.Now(), sums: &sluicev1.Status{MarketMs: int64(max(now, v.At)), Devices: &sluicev1.DeviceCounts{}, PowerW: &sluicev1.PowerNow{Cap: -1}}}
	o.addFleet(s.sums, v)
	s.sums.MarketMs = 0 // each answer has its own
	s.rows = o.countFleet(nil)
	return s
}

// ready is the summary while it is fresh, or nil.
func (o *operator) ready() *fleetSummary {
	if s := o.summary.Load(); s != nil && time.Since(s.begun) <= summaryLife {
		return s
	}
	return nil
}

// addSums is addFleet, from the summary where one is ready.
func (o *operator) addSums(m *sluicev1.Status, v *state.View) {
	s := o.ready()
	if s == nil {
		o.addFleet(m, v)
		return
	}
	m.PowerW = nil // a cap of 0 would not replace "none"
	proto.Merge(m, s.sums)
}
