package sessions

import (
	"context"
	"sync"
	"time"

	"google.golang.org/grpc"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/workload"
)

// Nodes report only to the leader, so a follower asks the leader for live data. Otherwise it would
// show what the fleet did when it last led.
const (
	liveTTL      = time.Second // One answer of the leader serves all callers for this long.
	liveTimeout  = time.Second
	maxLiveBytes = 64 << 20        // This many bytes hold 400,000 devices.
	maxLiveAge   = 5 * time.Second // An older answer no longer shows what a device draws.
)

// liveCache holds the leader's last answer about nodes and devices.
type liveCache struct {
	mu       sync.Mutex
	asked    time.Time // Failed requests count too, so an absent leader is not asked for each device.
	answered time.Time
	samples  map[workload.DeviceID]workload.Sample
	nodes    map[workload.NodeID]time.Time
	runs     map[workload.AttemptID]runReport
}

// refresh asks the leader again if the last request is old. The caller holds the lock, so one
// request serves all callers.
func (h *liveCache) refresh(fetch func() *sluicev1.Live) {
	if !h.asked.IsZero() && time.Since(h.asked) < liveTTL {
		return
	}
	m := fetch()
	h.asked = time.Now()
	if m == nil {
		return
	}
	h.answered = h.asked
	h.samples = make(map[workload.DeviceID]workload.Sample, len(m.GetSamples()))
	for _, s := range m.GetSamples() {
		h.samples[workload.DeviceID(s.GetDevice())] = wire.SampleFromProto(s)
	}
	h.runs = runsOf(m, part.Wall())
	h.nodes = make(map[workload.NodeID]time.Time, len(m.GetNodes()))
	for _, n := range m.GetNodes() {
		h.nodes[workload.NodeID(n.GetId())] = h.answered.Add(-time.Duration(n.GetSilentMs()) * time.Millisecond)
	}
}

func (h *liveCache) sample(fetch func() *sluicev1.Live, id workload.DeviceID) (workload.Sample, bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.refresh(fetch)
	s, ok := h.samples[id]
	return s, ok && time.Since(h.answered) < maxLiveAge
}

func (h *liveCache) run(fetch func() *sluicev1.Live, id workload.AttemptID) (runReport, bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.refresh(fetch)
	r, ok := h.runs[id]
	return r, ok && time.Since(h.answered) < maxLiveAge
}

func (h *liveCache) lastHeard(fetch func() *sluicev1.Live, id workload.NodeID) (time.Time, bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.refresh(fetch)
	at, ok := h.nodes[id]
	return at, ok
}

// fetchLive asks the leader for live data. It returns nil if no leader answers or the leader is too old.
func (s *Service) fetchLive() *sluicev1.Live {
	ctx, cancel := context.WithTimeout(context.Background(), liveTimeout)
	defer cancel()
	return s.group.AskLeader(ctx, &sluicev1.DescribeRequest{Live: true}, grpc.MaxCallRecvMsgSize(maxLiveBytes)).GetLive()
}

// live returns the newest data of nodes and devices, or nil on a follower.
func (h *hub) live() *sluicev1.Live {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.nodes.Leads() {
		return nil
	}
	m := &sluicev1.Live{Samples: make([]*sluicev1.Sample, 0, len(h.samples))}
	for _, s := range h.samples { // The receiver indexes them by device, so order does not matter.
		m.Samples = append(m.Samples, wire.SampleToProto(s))
	}
	now := h.steady()
	for _, s := range h.nodes.All() {
		if at, ok := h.nodes.LastHeard(s.node); ok {
			m.Nodes = append(m.Nodes, &sluicev1.NodeHeard{Id: string(s.node), SilentMs: (now - at).Milliseconds()})
		}
	}
	return m
}
