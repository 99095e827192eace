package leader

import (
	"maps"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

const (
	// maxStarts is the number of like starts that are followed at once, and that make up a median.
	maxStarts = 5
	// startSamples is the number of samples with a rate that complete the record of a start: five minutes.
	startSamples = 30
	// maxWarmup is the time after which a device that does not hash counts as broken instead of slow.
	maxWarmup = 30 * time.Minute
	// warmupStep is the least change of a warm-up that the log records.
	warmupStep = DrawsEvery
)

// warmups measures how long devices take from the start of mining to a steady rate.
type warmups struct {
	starts map[workload.DeviceID]*start
	recent map[market.WarmupKey][]time.Duration // recent holds the last maxStarts results.
}

// start records the first samples of one device on one order.
type start struct {
	key     market.WarmupKey
	epoch   workload.Epoch
	since   workload.Instant
	planned int64 // planned is the hashrate of the order, or 0 in a first trial.
	samples []startSample
	hashing int // hashing counts the samples with a rate.
}

type startSample struct {
	after    time.Duration
	hashrate int64
}

// observe takes a round of samples, and returns the warm-ups that differ from those in the log.
func (w *warmups) observe(v *state.View, devices []*state.Device, now Now, sample Sampler) market.Warmups {
	if !v.Has(state.FeatureWarmups) || now.Speed > 1 { // A fast market clock would stretch every start.
		return nil
	}
	if w.starts == nil {
		w.starts, w.recent = map[workload.DeviceID]*start{}, map[market.WarmupKey][]time.Duration{}
	}
	var changed market.Warmups
	for _, id := range slices.Sorted(maps.Keys(w.starts)) {
		s := w.starts[id]
		if s.continues(v.Devices.Ref(id), now.Market) {
			continue
		}
		delete(w.starts, id)
		if warmup, ok := w.finish(s, v.Warmups); ok {
			changed = changed.With(warmup)
		}
	}
	w.followNewStarts(v, devices, now.Market)
	for id, s := range w.starts { // Each start stands alone, so the order does not matter.
		s.add(now.Market, freshSample(sample, id))
	}
	return changed
}

func (w *warmups) followNewStarts(v *state.View, devices []*state.Device, now workload.Instant) {
	followed := map[market.WarmupKey]int{}
	for _, s := range w.starts { // The order does not matter for a count.
		followed[s.key]++
	}
	rater := v.Rater(v.Policy)
	for _, d := range devices {
		id := d.ID
		if !justStarted(d, now) || !measurable(d, now) || w.starts[id] != nil || mayBeReportedLate(v, d) {
			continue
		}
		key := rater.Rate(d).WarmupKey(d.Work.Coin, d.Work.Miner)
		if followed[key] < maxStarts {
			followed[key]++
			w.starts[id] = &start{key: key, epoch: d.Epoch, since: d.Since, planned: d.Work.Hash}
		}
	}
}

// justStarted reports whether a real device began to mine within the last two rounds of samples.
func justStarted(d *state.Device, now workload.Instant) bool {
	return d.Use.Kind == workload.Mining && now.Sub(d.Since) < 2*DrawsEvery && !d.Sim && d.Settled()
}

// mayBeReportedLate reports whether a device's node has lost touch since the order, so that Since may be later than the start.
func mayBeReportedLate(v *state.View, d *state.Device) bool {
	return uint64(d.Epoch) < v.Nodes.At(d.Node).Registered
}

// finish adds a start to the recent ones. It returns their median if the log holds a clearly different figure.
func (w *warmups) finish(s *start, logged market.Warmups) (market.Warmup, bool) {
	took, ok := s.duration()
	if !ok {
		return market.Warmup{}, false
	}
	old, known := logged.Find(s.key)
	recent := w.recent[s.key]
	if recent == nil && known { // A new leader's first start must not outvote the log.
		recent = []time.Duration{old, old}
	}
	recent = append(recent, took)
	recent = recent[max(len(recent)-maxStarts, 0):]
	w.recent[s.key] = recent
	median := slices.Sorted(slices.Values(recent))[len(recent)/2]
	return market.Warmup{WarmupKey: s.key, Duration: median}, !known || (median-old).Abs() > warmupStep
}

// continues reports whether the start needs more samples, and its device can still give them.
func (s *start) continues(d *state.Device, now workload.Instant) bool {
	if d == nil {
		return false
	}
	// A pool's trial replaces a machine's process in the middle of a start.
	handedOver := remote(d) && d.Epoch == s.epoch && s.hashing < len(s.samples)
	return (d.Since == s.since || handedOver) && s.hashing < startSamples && now.Sub(s.since) < maxWarmup
}

func (s *start) add(now workload.Instant, sample workload.Sample) {
	next := startSample{after: now.Sub(s.since).Round(time.Second)}
	if sample.Hashrate > 0 && !sample.NoPool {
		next.hashrate = sample.Hashrate
		s.hashing++
	}
	s.samples = append(s.samples, next)
}

// duration returns the time until three samples in a row came near the final rate. A device that showed its full
// rate from the first sample may not have restarted at all, and so gives no figure.
func (s *start) duration() (time.Duration, bool) {
	if s.hashing < firstWindow {
		return 0, false
	}
	var final mean
	for _, sample := range s.samples[len(s.samples)-firstWindow:] {
		final.add(sample.hashrate)
	}
	if s.hashing < startSamples && final.value < (workload.One-jump).Of(s.planned, workload.Down) {
		return 0, false // Another order cut the start short.
	}
	low := func(sample startSample) bool {
		return sample.hashrate <= (workload.One-jump).Of(final.value, workload.Down)
	}
	first := slices.IndexFunc(s.samples[:firstWindow], low) // An ASIC may report its old rate before it restarts.
	if first < 0 || slices.ContainsFunc(s.samples[len(s.samples)-firstWindow:], low) {
		return 0, false
	}
	for slices.ContainsFunc(s.samples[first:first+firstWindow], low) {
		first++
	}
	return s.samples[first].after, true
}
