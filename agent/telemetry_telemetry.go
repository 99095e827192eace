package agent

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/sluice-project/sluice/agent/device"
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

// samples is what has been measured and what the leader has been told.
type samples struct {
	stats map[workload.DeviceID]mining.Stats // of the miners' own API
	sent  map[workload.DeviceID]workload.Sample
	// waiting are those that the next heartbeat carries.
	waiting map[workload.DeviceID]*pb.Sample
	full    time.Duration // when the last full report was sent
	good    map[workload.DeviceID]*lastGood
	probes  prober
}

// sampleLoop measures all devices; each costs at most its own deadline. Where a driver
// has news it does so at once, and the leader hears of it at once.
func (a *Agent) sampleLoop(ctx context.Context) {
	ticker := time.NewTicker(a.config.SampleEvery)
	defer ticker.Stop()
	news := a.heralds(ctx)
	var whole time.Duration // when all devices were last measured
	for hurried := false; ; {
		now := a.config.Boottime()
		all := hurried || now-whole >= max(heraldedAfter(len(a.devices.Devices())), a.config.SampleEvery)
		if all {
			whole = now
		}
		a.sampleAll(ctx, all)
		if hurried {
			a.call(ctx, a.tellSamples)
		}
		hurried = false
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		case <-news:
			hurried = true
			select {
			case <-ctx.Done():
				return
			case <-time.After(newsTogether):
			}
		}
	}
}

// heraldedAfter is how often devices are measured whose driver reads them by itself and tells when
// there is news. A node may have a thousand of them, of which each is read once in 10 to 30 s.
func heraldedAfter(devices int) time.Duration {
	return min(max(time.Duration(devices)*10*time.Millisecond, 5*time.Second), 10*time.Second)
}

// newsTogether is how long a look waits for more news: devices come to rest in crowds.
const newsTogether = 300 * time.Millisecond

// heralds joins the news of all drivers: what is returned asks for a look at what devices
// do, and new hardware is searched for here.
func (a *Agent) heralds(ctx context.Context) <-chan struct{} {
	news := a.news
	for _, d := range a.config.Drivers {
		h, ok := d.(device.Herald)
		if !ok {
			continue
		}
		a.wg.Go(func() {
			for {
				to, settle := news, time.Duration(0)
				select {
				case <-ctx.Done():
					return
				case <-h.Settled():
				case <-h.Joined():
					to, settle = a.fresh, joinTogether
				}
				select {
				case <-ctx.Done():
					return
				case <-time.After(settle):
				}
				select {
				case to <- struct{}{}:
				default:
				}
			}
		})
	}
	return news
}

// joinTogether is how long a search waits for more new devices: the leader is told of new
// ones by a new session.
const joinTogether = 2 * time.Second

// tellSamples sends what waits for the next heartbeat.
func (a *Agent) tellSamples() {
	if waiting := a.samples.due(); len(waiting) > 0 {
		a.send(&pb.AgentMessage{Body: &pb.AgentMessage_Report{Report: &pb.Report{Samples: waiting}}})
	}
}

// sampleAll measures all devices, or those that have to be asked to tell anything new.
func (a *Agent) sampleAll(ctx context.Context, all bool) {
	devices := a.devices.Devices()
	if !all {
		devices = slices.DeleteFunc(devices, func(d workload.Device) bool { return a.devices.Heralded(d.ID) })
		if len(devices) == 0 {
			return
		}
	}
	list := make([]workload.Sample, len(devices))
	tenants := make([]tenants, len(devices))
	silent := make([]bool, len(devices))
	limit := make(chan struct{}, 8)
	var wg sync.WaitGroup
	measure := func(i int, d workload.Device) {
		s, err := a.devices.Sample(ctx, d.ID)
		if err != nil {
			s = workload.UnknownSample(d.ID, workload.Instant(a.config.Now().UnixMilli()))
			s.Sim = d.Sim
		}
		list[i] = s
		tenants[i].device, silent[i] = d.ID, err != nil
		if err == nil {
			tenants[i].pids, tenants[i].known = a.devices.Processes(ctx, d.ID)
			tenants[i].held = a.devices.Holdings(ctx, d.ID)
		}
	}
	for i, d := range devices {
		if a.devices.Heralded(d.ID) { // answers at once
			measure(i, d)
			continue
		}
		limit <- struct{}{}
		wg.Go(func() {
			defer func() { <-limit }()
			measure(i, d)
		})
	}
	wg.Wait()
	a.call(ctx, func() { a.takeSamples(list, tenants, silent) })
}

// queueSamples has the next heartbeat carry the samples that changed.
func (a *Agent) queueSamples(list []workload.Sample) {
	a.recordWork(list)
	a.samples.probes.start(a, list)
	if !a.controller.Up() {
		return
	}
	now := a.config.Boottime()
	full := a.samples.sent == nil || now-a.samples.full >= a.config.ReportEvery
	if full {
		a.samples.full = now
		a.health.resendDefiance()
	}
	if a.samples.sent == nil {
		a.samples.sent, a.samples.waiting = map[workload.DeviceID]workload.Sample{}, map[workload.DeviceID]*pb.Sample{}
	}
	for _, s := range list {
		if last, ok := a.samples.sent[s.Device]; full || !ok || changed(last, s) {
			a.samples.sent[s.Device] = s
			a.samples.waiting[s.Device] = wire.SampleToProto(s)
		}
	}
}

// due takes the samples that wait to be sent, in order of device.
func (s *samples) due() []*pb.Sample {
	var out []*pb.Sample
	for _, id := range slices.Sorted(maps.Keys(s.waiting)) {
		out = append(out, s.waiting[id])
	}
	clear(s.waiting)
	return out
}

// changed reports whether a sample differs by more than ripple.
func changed(a, b workload.Sample) bool {
	return beyond(a.Watts, b.Watts, 2) || beyond(a.NodeWatts, b.NodeWatts, 2) || beyond(a.Hashrate, b.Hashrate, 2) || beyond(a.MemoryUsed, b.MemoryUsed, 5) || beyond(a.ProcessHashrate, b.ProcessHashrate, 20) ||
		(a.MilliC-b.MilliC)/2000 != 0 || (a.Utilisation-b.Utilisation)/50_000 != 0 || a.Accepted != b.Accepted || a.Rejected != b.Rejected || (a.Age > 0) != (b.Age > 0) || a.Pool != b.Pool || a.NoPool != b.NoPool ||
		a.Shortfall.Since != b.Shortfall.Since || beyond(a.Shortfall.Missing, b.Shortfall.Missing, 2) || a.Verdict != b.Verdict || a.Hot != b.Hot ||
		a.Boards != b.Boards || a.Rated != b.Rated
}

// beyond reports whether two figures differ by more than a percentage, or one
// is known and the other is not.
func beyond[T ~int64](a, b T, percent int64) bool {
	if (a < 0) != (b < 0) {
		return true
	}
	d := max(a, b) - min(a, b)
	return d > T(workload.MulDiv(int64(max(a, b)), percent, 100, workload.Up))
}

// requestSample has all devices measured ahead of their turn.
func (a *Agent) requestSample() {
	select {
	case a.news <- struct{}{}:
	default:
	}
}
