package power

import (
	"context"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// Drawn returns the spans of a place that overlap a time range, in ascending order.
func (r *Record) Drawn(ctx context.Context, p state.Place, from, until workload.Instant) ([]state.Span, error) {
	q := r.Read(ctx)
	spans := slices.Collect(q.Spans(p)(from, until))
	return spans, q.Err()
}
