package sessions

import (
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/part"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"

	"google.golang.org/grpc"

	"github.com/sluice-project/sluice/workload/training"
	"google.golang.org/grpc/metadata"
)

// JobLog reads a job's log from one of its nodes, by default the first. It goes through the leader, which holds
// the agents' sessions.
func (s *Service) JobLog(ctx context.Context, id workload.JobID, req *sluicev1.JobLogsRequest, send func([]byte, int64) error) error {
	attempt, offset, progress := int(req.GetAttempt()), req.GetOffset(), req.GetProgress()
	follow := req.GetFollow() && !progress
	if follow {
		if err := awaitLog(ctx, s.group, id, attempt); err != nil {
			return err
		}
	}
	s.group.AwaitLeader(ctx)
	if !s.group.Leads() {
		return s.proxyLog(ctx, &sluicev1.JobLogsRequest{Id: id.String(), Attempt: int32(attempt), Offset: offset, Follow: follow, Progress: progress, Node: req.GetNode()}, send)
	}
	j, ok := s.group.View().Jobs.Get(id)
	if !ok {
		return workload.Errorf(workload.NotFound, "there is no job %d", id)
	}
	var chosen state.Attempt
	for _, a := range j.Attempts { // Old attempts may have been dropped, so match by number.
		// An attempt that has not started has no log. The previous attempt's log is more useful, unless the
		// caller follows.
		begun := a.Started != 0 || a.Ended != 0 || chosen.Number == 0 || follow
		if a.Number == attempt || (attempt == 0 && begun) {
			chosen = a
		}
	}
	if chosen.Number == 0 {
		return workload.Errorf(workload.NotFound, "job %d has no attempt %d", id, max(attempt, 1)).Hint("sluice explain job %d says why it waits", id)
	}
	attempt = chosen.Number
	node, err := logNode(id, chosen, workload.NodeID(req.GetNode()))
	if err != nil {
		return err
	}
	ses := s.awaitSession(ctx, node)
	if ses == nil {
		return workload.Errorf(workload.Unavailable, "node %s, which has the log, is not connected", node)
	}
	chunks := make(chan *sluicev1.LogChunk, 64)
	ses.mu.Lock()
	ses.nextRead++
	read := ses.nextRead
	done := make(chan struct{})
	defer close(done)
	ses.readers[read] = func(m *sluicev1.LogChunk) {
		select {
		case chunks <- m:
		case <-done:
		}
	}
	ses.mu.Unlock()
	request := func(cancel bool) {
		ses.send(&sluicev1.ServerMessage{Body: &sluicev1.ServerMessage_Log{Log: &sluicev1.LogRequest{Id: read, Job: uint64(id), Attempt: int32(attempt),
			Offset: offset, Follow: follow, Progress: progress, Cancel: cancel}}})
	}
	defer func() {
		ses.mu.Lock()
		delete(ses.readers, read)
		ses.mu.Unlock()
		request(true)
	}()
	request(false)
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case m := <-chunks:
			if m.Error != "" && chosen.Reason.Code == workload.CodeStartFailed {
				return workload.Errorf(workload.NotFound, "attempt %d of job %d could not be started, and has no log on node %s", attempt, id, node).Hint("sluice job show %d says why", id)
			}
			if m.Error != "" {
				return workload.Errorf(workload.NotFound, "%s", m.Error)
			}
			if len(m.Data) > 0 {
				if err := send(m.Data, m.Offset); err != nil {
					return err
				}
			}
			if m.End {
				return nil
			}
		case <-time.After(30 * time.Second):
			if s.hub.session(node) != ses {
				return workload.Errorf(workload.Unavailable, "node %s has disconnected", node)
			}
			if !follow {
				return workload.Errorf(workload.Unavailable, "node %s does not send the log", node)
			}
		}
	}
}

// logNode returns the node whose log a caller asks for.
func logNode(id workload.JobID, a state.Attempt, named workload.NodeID) (workload.NodeID, error) {
	nodes := training.Nodes(a.Devices)
	if named == "" {
		return nodes[0], nil
	}
	if !slices.Contains(nodes, named) {
		return "", workload.Errorf(workload.NotFound, "attempt %d of job %d has no node %.80q", a.Number, id, named).Hint("sluice job show %d lists its devices", id)
	}
	return named, nil
}

// awaitLog waits while the job is queued or its attempt is still to start: no node has a log
// before that. Attempt 0 is the newest.
func awaitLog(ctx context.Context, log part.Log, id workload.JobID, attempt int) error {
	return part.Await(ctx, log, func(v *state.View) bool {
		j, known := v.Jobs.Get(id)
		newest, _ := j.Current()
		return !known || j.Phase.Final() || (attempt != 0 && attempt != newest.Number) || newest.Started != 0 || newest.Ended != 0
	})
}

// proxyLog asks the leader with the caller's own token.
func (s *Service) proxyLog(ctx context.Context, req *sluicev1.JobLogsRequest, send func([]byte, int64) error) error {
	conn, err := s.group.Dial(s.group.LeaderAddress())
	if err != nil {
		return err
	}
	if md, ok := metadata.FromIncomingContext(ctx); ok {
		ctx = metadata.NewOutgoingContext(ctx, metadata.MD{"authorization": md.Get("authorization")})
	}
	stream, err := sluicev1.NewOperatorClient(conn).JobLogs(ctx, req)
	if err != nil {
		return wire.FromStatus(err)
	}
	return copyLog(stream, req.GetNode(), send)
}

// copyLog forwards a log to its end. A broken connection is an error, so that the reader does not
// mistake half a log for the whole.
func copyLog(stream grpc.ServerStreamingClient[sluicev1.JobLogsResponse], node string, send func([]byte, int64) error) error {
	for {
		m, err := stream.Recv()
		if err != nil {
			if errors.Is(err, io.EOF) {
				return nil
			}
			return wire.FromStatus(err)
		}
		if m.GetNode() != node {
			return workload.Errorf(workload.Invalid, "node: the leader is an older server, which reads only a job's first node").Hint("upgrade it: sluice cluster status")
		}
		if err := send(m.Data, m.Offset); err != nil {
			return err
		}
	}
}
