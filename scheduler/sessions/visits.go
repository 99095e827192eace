package sessions

import (
	"context"
	"crypto/rand"
	"sync"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/identity"
	"github.com/sluice-project/sluice/scheduler/part"
	"github.com/sluice-project/sluice/workload"
)

// visits brings together who wants something of a running job and the agent that is to do
// it. The agent calls back, as nodes take no calls, on a stream for this one visit: what a
// command writes never stands in the way of heartbeats and plans.
type visits struct {
	mu      sync.Mutex
	awaited map[string]*awaited // by ticket
}

type awaited struct {
	node workload.NodeID
	came chan sluicev1.AgentService_AttendServer
	over chan struct{}
}

// visitPatience is how long an agent may take to call back.
const visitPatience = 15 * time.Second

// Visit is a line to the agent of a node, for one command or signal.
type Visit interface {
	Send(*sluicev1.Visit) error
	Recv() (*sluicev1.VisitReply, error)
}

// Visit opens a line to the agent of a node, until the function that it returns is called.
func (s *Service) Visit(ctx context.Context, node workload.NodeID) (Visit, func(), error) {
	ses := s.returning(ctx, node)
	if ses == nil {
		return nil, nil, workload.Errorf(workload.Unavailable, "node %s is not connected", node).Hint("sluice node show %s says since when", node)
	}
	if !ses.answersVisits {
		return nil, nil, workload.Errorf(workload.Unavailable, "the agent of node %s is older than this: it takes neither commands nor signals for its jobs", node).Hint("install this version there; its jobs continue meanwhile")
	}
	ticket := rand.Text()
	w := &awaited{node: node, came: make(chan sluicev1.AgentService_AttendServer, 1), over: make(chan struct{})}
	s.visits.mu.Lock()
	if s.visits.awaited == nil {
		s.visits.awaited = map[string]*awaited{}
	}
	s.visits.awaited[ticket] = w
	s.visits.mu.Unlock()
	hangUp := sync.OnceFunc(func() {
		s.visits.mu.Lock()
		delete(s.visits.awaited, ticket)
		s.visits.mu.Unlock()
		close(w.over)
	})
	ses.send(&sluicev1.ServerMessage{Body: &sluicev1.ServerMessage_Visit{Visit: ticket}})
	late := time.NewTimer(visitPatience)
	defer late.Stop()
	select {
	case stream := <-w.came:
		return stream, hangUp, nil
	case <-ctx.Done():
		hangUp()
		return nil, nil, ctx.Err()
	case <-late.C:
		hangUp()
		return nil, nil, workload.Errorf(workload.Unavailable, "node %s does not answer", node)
	}
}

// returnPatience is how long a node may have been silent to be waited for: when the leader
// changes, all of them are gone for a moment.
const returnPatience = 5 * time.Second

// returning is a node's session. It waits for a node that was there a moment ago, and
// returns nil for one that stays away.
func (s *Service) returning(ctx context.Context, node workload.NodeID) *session {
	for pause := 10 * time.Millisecond; ; pause = min(2*pause, 250*time.Millisecond) {
		if ses := s.hub.session(node); ses != nil {
			return ses
		}
		if silent, _ := s.hub.silence(node); silent > returnPatience || !s.group.Leads() || !part.Wait(ctx, nil, pause) {
			return nil
		}
	}
}

// Attend is an agent's answer to a visit. The stream belongs to who waits for it until they
// hang up.
func (a Agents) Attend(stream sluicev1.AgentService_AttendServer) error {
	return wire.ToStatus(a.answerVisit(stream))
}

func (a Agents) answerVisit(stream sluicev1.AgentService_AttendServer) error {
	first, err := stream.Recv()
	if err != nil {
		return err
	}
	a.s.visits.mu.Lock()
	w := a.s.visits.awaited[first.GetTicket()]
	delete(a.s.visits.awaited, first.GetTicket())
	a.s.visits.mu.Unlock()
	if w == nil {
		return workload.Errorf(workload.NotFound, "nobody waits for this visit any more")
	}
	if err := identity.MaySpeakFor(identity.CallerFrom(stream.Context()), identity.Agent, string(w.node)); err != nil {
		return err
	}
	w.came <- stream
	select {
	case <-w.over:
		return nil
	case <-stream.Context().Done():
		return stream.Context().Err()
	}
}
