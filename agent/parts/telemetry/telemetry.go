// Package telemetry measures the devices and the node's own draw, and keeps the log of their work.
package telemetry

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/device/worklog"
	"github.com/sluice-project/sluice/agent/parts/part"
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload"
)

// Config has the part's settings, as in agent.Config.
type Config struct {
	ReportEvery time.Duration
	NodePower   NodePower
	Work        *worklog.Log // It is part of the agent's record.
}

// Needs is all that the part asks of the rest of the agent.
type Needs struct {
	Leader    part.Leader
	Inventory interface {
		RequestDiscovery()
		ResendDefiance()
		Report()
	}
	Occupancy interface{ Allocated() []workload.DeviceID }
	Sampled   func(fresh []workload.Sample, seen []part.Occupancy, silent []bool)
}

// Sampler knows what has been measured, and what the leader has heard of it.
type Sampler struct {
	*part.Node
	Needs
	config Config

	sent    map[workload.DeviceID]workload.Sample
	waiting map[workload.DeviceID]*pb.Sample // The next heartbeat carries these.
	full    time.Duration                    // when the last full report was sent
	good    map[workload.DeviceID]*lastGood
	news    chan struct{} // asks for a sample of all devices
	power   nodePower
}

// New returns the part without its Needs.
func New(node *part.Node, config Config) *Sampler {
	sm := &Sampler{Node: node, config: config, news: make(chan struct{}, 1), good: map[workload.DeviceID]*lastGood{}}
	sm.openNodePower()
	return sm
}

// SampleLoop measures all devices; each costs at most its own deadline. Where a driver
// has news it does so at once, and the leader hears of it at once.
func (sm *Sampler) SampleLoop(ctx context.Context) {
	ticker := time.NewTicker(sm.SampleEvery)
	defer ticker.Stop()
	news := sm.heralds(ctx)
	var whole time.Duration // when all devices were last measured
	for hurried := false; ; {
		now := sm.Boottime()
		all := hurried || now-whole >= max(heraldedAfter(len(sm.Devices.Devices())), sm.SampleEvery)
		if all {
			whole = now
		}
		sm.sampleAll(ctx, all)
		if hurried {
			sm.Call(ctx, sm.tellSamples)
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
func (sm *Sampler) heralds(ctx context.Context) <-chan struct{} {
	for _, d := range sm.Drivers {
		h, ok := d.(device.Herald)
		if !ok {
			continue
		}
		sm.Go(func() {
			for {
				request, settle := sm.RequestSample, time.Duration(0)
				select {
				case <-ctx.Done():
					return
				case <-h.Settled():
				case <-h.Joined():
					request, settle = sm.Inventory.RequestDiscovery, joinTogether
				}
				select {
				case <-ctx.Done():
					return
				case <-time.After(settle):
				}
				request()
			}
		})
	}
	return sm.news
}

// joinTogether is how long a search waits for more new devices: the leader is told of new
// ones by a new session.
const joinTogether = 2 * time.Second

// tellSamples sends what waits for the next heartbeat.
func (sm *Sampler) tellSamples() {
	if waiting := sm.TakePending(); len(waiting) > 0 {
		sm.Leader.Report(&pb.Report{Samples: waiting})
	}
}

// sampleAll measures all devices, or those that have to be asked to tell anything new.
func (sm *Sampler) sampleAll(ctx context.Context, all bool) {
	devices := sm.Devices.Devices()
	if !all {
		devices = slices.DeleteFunc(devices, func(d workload.Device) bool { return sm.Devices.Heralded(d.ID) })
		if len(devices) == 0 {
			return
		}
	}
	list := make([]workload.Sample, len(devices))
	tenants := make([]part.Occupancy, len(devices))
	silent := make([]bool, len(devices))
	limit := make(chan struct{}, 8)
	var wg sync.WaitGroup
	measure := func(i int, d workload.Device) {
		s, err := sm.Devices.Sample(ctx, d.ID)
		if err != nil {
			s = workload.UnknownSample(d.ID, workload.Instant(sm.Now().UnixMilli()))
			s.Sim = d.Sim
		}
		list[i] = s
		tenants[i].Device, silent[i] = d.ID, err != nil
		if err == nil {
			tenants[i].GPU, tenants[i].Answered = sm.Devices.Occupancy(ctx, d, s), true
			tenants[i].Held = sm.Devices.Holdings(ctx, d.ID)
		}
	}
	for i, d := range devices {
		if sm.Devices.Heralded(d.ID) { // answers at once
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
	sm.Call(ctx, func() { sm.Sampled(list, tenants, silent) })
}

// QueueSamples has the next heartbeat carry the samples that changed.
func (sm *Sampler) QueueSamples(list []workload.Sample) {
	if !sm.Leader.Up() {
		return
	}
	now := sm.Boottime()
	full := sm.sent == nil || now-sm.full >= sm.config.ReportEvery
	if full {
		sm.full = now
		sm.Inventory.ResendDefiance()
	}
	if sm.sent == nil {
		sm.sent, sm.waiting = map[workload.DeviceID]workload.Sample{}, map[workload.DeviceID]*pb.Sample{}
	}
	for _, s := range list {
		if last, ok := sm.sent[s.Device]; full || !ok || changed(last, s) {
			sm.sent[s.Device] = s
			sm.waiting[s.Device] = wire.SampleToProto(s)
		}
	}
}

// TakePending takes the samples that wait to be sent, in order of device.
func (sm *Sampler) TakePending() []*pb.Sample {
	var out []*pb.Sample
	for _, id := range slices.Sorted(maps.Keys(sm.waiting)) {
		out = append(out, sm.waiting[id])
	}
	clear(sm.waiting)
	return out
}

// changed reports whether a sample differs by more than ripple.
func changed(a, b workload.Sample) bool {
	return beyond(a.Watts, b.Watts, 2) || beyond(a.NodeWatts, b.NodeWatts, 2) || beyond(a.Hashrate, b.Hashrate, 2) || beyond(a.MemoryUsed, b.MemoryUsed, 5) || beyond(a.ProcessHashrate, b.ProcessHashrate, 20) ||
		(a.MilliC-b.MilliC)/2000 != 0 || (a.Utilisation-b.Utilisation)/50_000 != 0 || a.Accepted != b.Accepted || a.Rejected != b.Rejected || (a.Age > 0) != (b.Age > 0) || a.Pool != b.Pool || a.NoPool != b.NoPool ||
		a.Shortfall.Since != b.Shortfall.Since || beyond(a.Shortfall.Missing, b.Shortfall.Missing, 2) || a.Verdict != b.Verdict || a.Hot != b.Hot ||
		a.Boards != b.Boards || a.Rated != b.Rated || a.Symptoms != b.Symptoms || a.Endpoint != b.Endpoint || coolingChanged(a, b) ||
		a.RejectRate != b.RejectRate
}

// coolingChanged reports whether the fan, the memory's temperature or the power limit differ by more than ripple.
func coolingChanged(a, b workload.Sample) bool {
	if a.Vitals == nil || b.Vitals == nil {
		return beyond(a.FanRPM, b.FanRPM, 10) || a.PowerTarget != b.PowerTarget
	}
	x, y := a.Vitals, b.Vitals
	return (x.FanPercent-y.FanPercent)/5 != 0 || (x.MemoryMilliC-y.MemoryMilliC)/4000 != 0 || x.LimitMW != y.LimitMW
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

// RequestSample has all devices measured ahead of their turn.
func (sm *Sampler) RequestSample() {
	select {
	case sm.news <- struct{}{}:
	default:
	}
}

// ResendAll has all samples sent again, for a new leader.
func (sm *Sampler) ResendAll() { sm.sent, sm.waiting = nil, nil }
