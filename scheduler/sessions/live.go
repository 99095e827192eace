package sessions

import (
	"context"
	"sync"
	"time"

	"google.golang.org/grpc"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/part"
	"github.com/sluice-project/sluice/workload"
)

// Nodes speak to the leader alone. Another server that is asked what devices draw asks it
// in turn: an operator whose command line or page came to that server would otherwise be
// shown what the fleet did when it led last.
const (
	liveFor  = time.Second     // one answer of the leader serves all who ask meanwhile
	liveWait = time.Second     // for that answer
	liveSize = 64 << 20        // of that answer, in bytes: 400,000 devices
	liveOld  = 5 * time.Second // after which an answer says no more what a device draws
)

// heard is what the leader last said of nodes and devices.
type heard struct {
	mu      sync.Mutex
	asked   time.Time // also where no answer came: a leader that is away is not asked for each device
	told    time.Time
	samples map[workload.DeviceID]workload.Sample
	nodes   map[workload.NodeID]time.Time
	runs    map[workload.AttemptID]ran
}

// renew asks the leader anew where the last answer is old. The caller holds the lock, so
// that one asks for all.
func (h *heard) renew(ask func() *sluicev1.Live) {
	if !h.asked.IsZero() && time.Since(h.asked) < liveFor {
		return
	}
	m := ask()
	h.asked = time.Now()
	if m == nil {
		return
	}
	h.told = h.asked
	h.samples = make(map[workload.DeviceID]workload.Sample, len(m.GetSamples()))
	for _, s := range m.GetSamples() {
		h.samples[workload.DeviceID(s.GetDevice())] = wire.SampleFromProto(s)
	}
	h.runs = runsOf(m, part.Wall())
	h.nodes = make(map[workload.NodeID]time.Time, len(m.GetNodes()))
	for _, n := range m.GetNodes() {
		h.nodes[workload.NodeID(n.GetId())] = h.told.Add(-time.Duration(n.GetSilentMs()) * time.Millisecond)
	}
}

func (h *heard) sample(ask func() *sluicev1.Live, id workload.DeviceID) (workload.Sample, bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.renew(ask)
	s, ok := h.samples[id]
	return s, ok && time.Since(h.told) < liveOld
}

func (h *heard) run(ask func() *sluicev1.Live, id workload.AttemptID) (ran, bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.renew(ask)
	r, ok := h.runs[id]
	return r, ok && time.Since(h.told) < liveOld
}

func (h *heard) lastHeard(ask func() *sluicev1.Live, id workload.NodeID) (time.Time, bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.renew(ask)
	at, ok := h.nodes[id]
	return at, ok
}

// askLive asks the leader; nil where none answers, or an older one that does not tell.
func (s *Service) askLive() *sluicev1.Live {
	ctx, cancel := context.WithTimeout(context.Background(), liveWait)
	defer cancel()
	return s.group.AskLeader(ctx, &sluicev1.DescribeRequest{Live: true}, grpc.MaxCallRecvMsgSize(liveSize)).GetLive()
}

// live is what this server has last heard of nodes and devices; nil where it does not lead.
func (h *hub) live() *sluicev1.Live {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.nodes.Leads() {
		return nil
	}
	m := &sluicev1.Live{Samples: make([]*sluicev1.Sample, 0, len(h.samples))}
	for _, s := range h.samples { // their order does not matter: they are kept by device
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
