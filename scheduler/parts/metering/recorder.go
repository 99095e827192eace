package metering

import (
	"context"
	"log/slog"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/report/incident"
	"github.com/sluice-project/sluice/scheduler/report/proof"
	"github.com/sluice-project/sluice/scheduler/store/books/power"
	"github.com/sluice-project/sluice/workload"
)

// Source is what a Recorder reads of its server.
type Source interface {
	Sampler
	part.Market
	View() *state.View
	// Power returns the stored power history of sites and halls, or nil if the server keeps none.
	Power() *power.Record
}

// Recorder keeps in memory the fleet's Summary, and the last day's power draw of every site, hall and rack.
type Recorder struct {
	dayHistory
	source Source
	log    *slog.Logger
	loaded bool

	summarizer summarizer
}

// NewRecorder returns the recorder of a server.
func NewRecorder(source Source, log *slog.Logger) *Recorder {
	return &Recorder{source: source, log: log}
}

// Record is the pass that samples the draw of every place. Every server runs it.
func (r *Recorder) Record(ctx context.Context) time.Duration {
	v := r.source.View()
	now, speed := r.source.Market()
	if v.Revision != 0 && v.Devices.Len() > 0 { // There are no caps before the first policy.
		if !r.loaded {
			r.loaded = true
			if err := r.Load(ctx, now); err != nil && ctx.Err() == nil {
				r.log.Warn("cannot load the last day's power draw", "err", err)
			}
		}
		r.add(now, r.Summary(v).Draws(now))
	}
	return min(recordInterval, max(minRecordInterval, time.Duration(SpanMillis/max(speed, 1))*time.Millisecond))
}

// Load restores the last day's power draw of sites and halls from the stored history, after a restart.
func (r *Recorder) Load(ctx context.Context, now workload.Instant) error {
	record := r.source.Power()
	if record == nil {
		return nil
	}
	q, from := record.Read(ctx), now-now%SpanMillis-24*workload.HourMillis
	calls := ByPlace(q.Calls("", from, now, MaxCalls))
	blank := proof.Periods(from, now, SpanMillis)
	draws := make([][]Draw, len(blank))
	for _, c := range q.Places() {
		if c.Group != "" {
			continue
		}
		periods := proof.Periods(from, now, SpanMillis)
		proof.Fill(periods, q.Spans(c.Place)(from, now), nil)
		for i, bound := range proof.LowestLimits(periods, calls[c.Place]) {
			if p := periods[i]; p.Known > 0 {
				draws[i] = append(draws[i], Draw{Place: Place{Site: c.Site, Hall: c.Hall}, Watts: p.High, CapW: bound})
			}
		}
	}
	for i, list := range draws {
		if list != nil {
			r.add(blank[i].From, list)
		}
	}
	r.add(now, nil) // The next sample decides whether a place is still over its cap.
	return q.Err()
}

// ByPlace groups calls, which are obligations to limit power, by the place that they apply to.
func ByPlace(calls []proof.Call) map[state.Place][]proof.Call {
	out := map[state.Place][]proof.Call{}
	for _, c := range calls {
		out[c.Steps[0].Place] = append(out[c.Steps[0].Place], c)
	}
	return out
}

// Overdrawn returns the places that have exceeded their caps for longer than miners take to stop.
func (r *Recorder) Overdrawn(summary *Summary, now workload.Instant, speed int64) []incident.Draw {
	const grace = 15_000 // This is in milliseconds of real time, not of market time.
	var out []incident.Draw
	_, record := r.Since(now)
	for _, d := range summary.Draws(now) {
		if Excess(d.Watts, d.CapW) == 0 {
			continue
		}
		if since := record(d.Place).OverSince; since != 0 && int64(now-since) >= grace*speed {
			out = append(out, incident.Draw{Place: incident.Place{Site: d.Site, Hall: d.Hall, Rack: d.Rack}, Watts: d.Watts, Silent: d.Silent, Cap: d.CapW, By: d.CapBy, Since: since})
		}
	}
	return out
}
