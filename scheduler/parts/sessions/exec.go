package sessions

import (
	"context"
	"crypto/rand"
	"sync"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/workload"
)

// execSessions connects callers with the agent that runs their command or signal in a job. Nodes
// accept no calls, so the agent calls back on a separate stream. A command's output therefore never
// delays heartbeats and plans.
type execSessions struct {
	mu      sync.Mutex
	pending map[string]*pendingExec // The key is the ticket.
}

type pendingExec struct {
	node   workload.NodeID
	stream chan sluicev1.AgentService_AttendServer
	done   chan struct{}
}

// callbackTimeout is how long an agent may take to call back.
const callbackTimeout = 15 * time.Second

// ExecStream is a stream to a node's agent, for one command or signal.
type ExecStream interface {
	Send(*sluicev1.Visit) error
	Recv() (*sluicev1.VisitReply, error)
}

// Visit opens a stream to a node's agent. The returned function closes it.
func (s *Service) Visit(ctx context.Context, node workload.NodeID) (ExecStream, func(), error) {
	ses := s.awaitSession(ctx, node)
	if ses == nil {
		return nil, nil, workload.Errorf(workload.Unavailable, "node %s is not connected", node).Hint("see when it disconnected: sluice node show %s", node)
	}
	if !ses.supportsExec {
		return nil, nil, workload.Errorf(workload.Unavailable, "the agent of node %s is too old to pass commands or signals to its jobs", node).Hint("upgrade the agent on that node; its jobs continue meanwhile")
	}
	ticket := rand.Text()
	w := &pendingExec{node: node, stream: make(chan sluicev1.AgentService_AttendServer, 1), done: make(chan struct{})}
	s.execs.mu.Lock()
	if s.execs.pending == nil {
		s.execs.pending = map[string]*pendingExec{}
	}
	s.execs.pending[ticket] = w
	s.execs.mu.Unlock()
	hangUp := sync.OnceFunc(func() {
		s.execs.mu.Lock()
		delete(s.execs.pending, ticket)
		s.execs.mu.Unlock()
		close(w.done)
	})
	if err := ses.request(ctx, &sluicev1.ServerMessage{Body: &sluicev1.ServerMessage_Visit{Visit: ticket}}); err != nil {
		hangUp()
		return nil, nil, err
	}
	late := time.NewTimer(callbackTimeout)
	defer late.Stop()
	select {
	case stream := <-w.stream:
		return stream, hangUp, nil
	case <-ctx.Done():
		hangUp()
		return nil, nil, ctx.Err()
	case <-late.C:
		hangUp()
		return nil, nil, workload.Errorf(workload.Unavailable, "node %s does not answer", node)
	}
}

// reconnectTimeout is how long a silent node is waited for. All nodes disconnect briefly when the
// leader changes.
const reconnectTimeout = 5 * time.Second

// awaitSession returns a node's session. It waits for a node that was just connected, and returns
// nil if the node stays away.
func (s *Service) awaitSession(ctx context.Context, node workload.NodeID) *session {
	for pause := 10 * time.Millisecond; ; pause = min(2*pause, 250*time.Millisecond) {
		if ses := s.hub.session(node); ses != nil {
			return ses
		}
		if silent, _ := s.hub.silence(node); silent > reconnectTimeout || !s.group.Leads() || !part.Wait(ctx, nil, pause) {
			return nil
		}
	}
}

// Attend receives an agent's callback. The waiting caller owns the stream until it hangs up.
func (a Agents) Attend(stream sluicev1.AgentService_AttendServer) error {
	return wire.ToStatus(a.acceptCallback(stream))
}

func (a Agents) acceptCallback(stream sluicev1.AgentService_AttendServer) error {
	first, err := stream.Recv()
	if err != nil {
		return err
	}
	a.s.execs.mu.Lock()
	w := a.s.execs.pending[first.GetTicket()]
	delete(a.s.execs.pending, first.GetTicket())
	a.s.execs.mu.Unlock()
	if w == nil {
		return workload.Errorf(workload.NotFound, "the client of this command has disconnected")
	}
	if err := identity.MaySpeakFor(identity.CallerFrom(stream.Context()), identity.Agent, string(w.node)); err != nil {
		return err
	}
	w.stream <- stream
	select {
	case <-w.done:
		return nil
	case <-stream.Context().Done():
		return stream.Context().Err()
	}
}
