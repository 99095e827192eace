package metering

import (
	"context"
	"log/slog"
	"time"

	"github.com/sluice-project/sluice/scheduler/books/power"
	"github.com/sluice-project/sluice/scheduler/incident"
	"github.com/sluice-project/sluice/scheduler/part"
	"github.com/sluice-project/sluice/scheduler/proof"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// Source is what a Recorder reads of its server.
type Source interface {
	Sampler
	part.Market
	View() *state.View
	// Power returns the lasting record of sites and halls, or nil if the server keeps none.
	Power() *power.Record
}

// Recorder keeps the last day's draw of every place in memory.
type Recorder struct {
	powerLog
	source Source
	log    *slog.Logger
}

// NewRecorder returns the recorder of a server.
func NewRecorder(source Source, log *slog.Logger) *Recorder {
	return &Recorder{source: source, log: log}
}

// Run notes what every place draws, until ctx ends.
func (r *Recorder) Run(ctx context.Context) error {
	for recalled := false; ; {
		v := r.source.View()
		now, speed := r.source.Market()
		if v.Revision != 0 && v.Devices.Len() > 0 { // before there is a policy there are no caps to tell of
			if !recalled {
				recalled = true
				if err := r.Recall(ctx, now); err != nil && ctx.Err() == nil {
					r.log.Warn("the draw of the last day was not recalled", "err", err)
				}
			}
			r.note(now, NewSnapshot(v, r.source).Draws(now))
		}
		wait := min(recordWait, max(recordRush, time.Duration(SpanMillis/max(speed, 1))*time.Millisecond))
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(wait):
		}
	}
}

// Recall gives the day's log of a server that has just started what the record has of sites and halls.
func (r *Recorder) Recall(ctx context.Context, now workload.Instant) error {
	kept := r.source.Power()
	if kept == nil {
		return nil
	}
	q, from := kept.Read(ctx), now-now%SpanMillis-24*workload.HourMillis
	calls := ByPlace(q.Calls("", from, now, MaxCalls))
	blank := proof.Periods(from, now, SpanMillis)
	draws := make([][]Draw, len(blank))
	for _, c := range q.Places() {
		if c.Group != "" {
			continue
		}
		periods := proof.Periods(from, now, SpanMillis)
		proof.Fill(periods, q.Spans(c.Place)(from, now), nil)
		for i, bound := range proof.Lowest(periods, calls[c.Place]) {
			if p := periods[i]; p.Known > 0 {
				draws[i] = append(draws[i], Draw{Place: Place{Site: c.Site, Hall: c.Hall}, Watts: p.High, CapW: bound})
			}
		}
	}
	for i, some := range draws {
		if some != nil {
			r.note(blank[i].From, some)
		}
	}
	r.note(now, nil) // whether a Place is still over its cap, the next look says
	return q.Err()
}

func ByPlace(calls []proof.Call) map[state.Place][]proof.Call {
	out := map[state.Place][]proof.Call{}
	for _, c := range calls {
		out[c.Steps[0].Place] = append(out[c.Steps[0].Place], c)
	}
	return out
}

// Overdrawn are the places that are over their caps for longer than miners take to stop.
func (r *Recorder) Overdrawn(f *Snapshot, now workload.Instant, speed int64) []incident.Draw {
	const patience = 15_000 // of the real clock
	var out []incident.Draw
	_, record := r.Since(now)
	for _, d := range f.Draws(now) {
		if Excess(d.Watts, d.CapW) == 0 {
			continue
		}
		if since := record(d.Place).Over; since != 0 && int64(now-since) >= patience*speed {
			out = append(out, incident.Draw{Place: incident.Place{Site: d.Site, Hall: d.Hall, Rack: d.Rack}, Watts: d.Watts, Silent: d.Silent, Cap: d.CapW, By: d.By, Since: since})
		}
	}
	return out
}
