package trends

import (
	"context"
	"maps"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/report/uptime"
	"github.com/sluice-project/sluice/scheduler/store/books/past"
	"github.com/sluice-project/sluice/workload"
)

const (
	sampleEvery = 5 * time.Second // by the market clock
	// minSamplePause spares the processor where the market clock runs fast.
	minSamplePause = time.Second / 2
	// sampleRestRatio holds the sampling of a large fleet to a 200th of a processor.
	sampleRestRatio = 200
	// maxEagerFleet is the largest fleet whose unfinished step is written with each observation. A larger one writes each
	// step once, which spares the disk.
	maxEagerFleet = 2000
	// finalWrite bounds the last write of a server that stops.
	finalWrite = 5 * time.Second
)

// Sample measures all subjects, stores what has happened to machines, and returns the pause until the next sample.
func (r *Recorder) Sample(ctx context.Context) time.Duration {
	r.writing.Lock()
	defer r.writing.Unlock()
	began := time.Now()
	v := r.Fleet.View()
	now, _ := part.Now(r.Fleet, v)
	if r.Group.UpToDate() {
		r.report(ctx, r.resume(ctx, now))
		if r.unwritten != nil {
			r.measure(v, uptime.Span{From: max(r.sampled, now.Add(-r.maxSampleSpan)), Until: now})
			r.report(ctx, r.storeChanges(ctx, v, now))
		}
	}
	_, speed := r.Fleet.Market()
	fast := time.Duration(max(speed, 1))
	pace := part.Pace{Every: max(minSamplePause, sampleEvery/fast), Longest: max(minSamplePause, uptime.Step/fast)}
	if v.Devices.Len() > maxEagerFleet { // In a smaller fleet, only a busy disk makes a sample slow. A rest would miss crashes.
		pace.Rest = sampleRestRatio
	}
	pause := pace.After(time.Since(began))
	r.sampled = now
	r.maxSampleSpan = min(3*pause*fast, 24*time.Hour)
	return pause
}

// resume takes up the record where the last process left it.
func (r *Recorder) resume(ctx context.Context, now workload.Instant) error {
	if r.unwritten != nil {
		return nil
	}
	store, err := past.In(ctx, r.Fleet.Power())
	if err != nil {
		return err
	}
	if r.resumed, err = store.Last(ctx); err != nil {
		return err
	}
	if r.resumed == 0 { // Nothing is recorded, so all failures that the state counts are new.
		r.watched = state.New().View()
	}
	if r.resumed == 0 || r.resumed > now {
		r.resumed = now
	}
	r.uses = map[workload.DeviceID]workload.Use{}
	r.peaks = map[workload.DeviceID]int64{}
	r.reading.Lock()
	defer r.reading.Unlock()
	r.unwritten = uptime.Batch{}
	return nil
}

// flush writes the steps that have begun before an instant. It drops them after a failure too, so that a full disk
// does not fill the memory.
func (r *Recorder) flush(ctx context.Context, store past.Store, before workload.Instant) error {
	r.reading.Lock()
	defer r.reading.Unlock()
	due := maps.Clone(r.unwritten)
	maps.DeleteFunc(due, func(at workload.Instant, _ map[uptime.Subject]uptime.Reading) bool { return at >= before })
	if len(due) == 0 {
		return nil
	}
	maps.DeleteFunc(r.unwritten, func(at workload.Instant, _ map[uptime.Subject]uptime.Reading) bool { return at < before })
	return store.AddSeries(context.WithoutCancel(ctx), due)
}

// Run samples and records until ctx ends, and then writes what is left.
func (r *Recorder) Run(ctx context.Context) error {
	err := part.Run(ctx, r.Panics.Restarting("trends", part.Pass(r.Sample).Repeat), r.Panics.Restarting("trends of places", part.Pass(r.Record).Repeat))
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), finalWrite)
	defer cancel()
	r.writing.Lock()
	defer r.writing.Unlock()
	if store, failed := past.In(ctx, r.Fleet.Power()); failed == nil {
		r.report(ctx, r.flush(ctx, store, max(r.last, r.sampled)))
	}
	return err
}

// Series returns a subject's readings in a span, with those that are not written yet, and the length of their steps.
func (r *Recorder) Series(ctx context.Context, store past.Store, subject uptime.Subject, span uptime.Span, now workload.Instant) (
	uptime.Series, time.Duration, error) {
	r.reading.RLock()
	defer r.reading.RUnlock()
	series, step, err := store.Series(ctx, subject, span, now)
	if err != nil {
		return nil, 0, err
	}
	for at, readings := range r.unwritten {
		if reading, has := readings[subject]; has && at >= uptime.StepStart(span.From, step) && at < span.Until {
			series.Add(at, step, reading)
		}
	}
	return series, step, nil
}
