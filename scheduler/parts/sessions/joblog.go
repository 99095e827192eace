package sessions

import (
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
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
	release, err := s.takeStream(ctx, "logs", j.Spec.Tenant, node)
	if err != nil {
		return err
	}
	defer release()
	ses := s.awaitSession(ctx, node)
	if ses == nil {
		return workload.Errorf(workload.Unavailable, "node %s, which has the log, is not connected", node)
	}
	read := logRead{job: id, attempt: attempt, offset: offset, follow: follow, progress: progress}
	if progress {
		read.offset = 0 // A node sends progress whole.
	}
	fault, err := ses.readLog(ctx, read, send)
	switch {
	case fault == "":
		return err
	case fault == oldAgentIsBusy:
		return workload.Errorf(workload.Exhausted, "node %s: %s", node, fault).Hint("upgrade the node's agent: older agents serve at most 64 logs at once")
	case chosen.Reason.Code == workload.CodeStartFailed:
		return workload.Errorf(workload.NotFound, "attempt %d of job %d could not be started, and has no log on node %s", attempt, id, node).Hint("sluice job show %d says why", id)
	case chosen.Started == 0 && chosen.Ended == 0:
		return workload.Errorf(workload.NotFound, "attempt %d of job %d has not started yet", attempt, id).Hint("sluice job logs %d -f waits for it", id)
	}
	return workload.Errorf(workload.NotFound, "%s", fault)
}

// oldAgentIsBusy is the frozen wording with which agents up to release ae490730 refuse a further reader.
const oldAgentIsBusy = "too many logs are being read"

// logRead says what is left to read of a log.
type logRead struct {
	job              workload.JobID
	attempt          int
	offset           int64
	follow, progress bool
	miner            *minerRun // It is nil for a job.
}

const (
	// logWindow is how many chunks of 32 KiB wait for a reader.
	logWindow = 16
	// logTimeout is how long a node may take for the next chunk of a log that is not followed.
	logTimeout = 30 * time.Second
)

// readLog passes a log to send. fault is the node's own word why it has none.
func (s *session) readLog(ctx context.Context, read logRead, send func([]byte, int64) error) (fault string, err error) {
	for {
		last, err := s.readWindow(ctx, &read, send)
		if last != nil || err != nil {
			return last.GetError(), err
		}
	}
}

// readWindow asks the node for a log, and returns its last chunk. It returns nil if the reader fell behind,
// and has to ask again. The session never waits for a reader, because it also carries the node's heartbeats.
func (s *session) readWindow(ctx context.Context, read *logRead, send func([]byte, int64) error) (last *sluicev1.LogChunk, err error) {
	s.mu.Lock()
	s.nextRead++
	id, from := s.nextRead, read.offset
	s.mu.Unlock()
	request := &sluicev1.LogRequest{Id: id, Job: uint64(read.job), Attempt: int32(read.attempt), Offset: from, Follow: read.follow, Progress: read.progress}
	if m := read.miner; m != nil {
		request.Device, request.Run, request.Previous = m.device, m.number, m.previous
	}
	message := func(r *sluicev1.LogRequest) *sluicev1.ServerMessage {
		return &sluicev1.ServerMessage{Body: &sluicev1.ServerMessage_Log{Log: r}}
	}
	stop := sync.OnceFunc(func() {
		s.mu.Lock()
		delete(s.readers, id)
		s.mu.Unlock()
		_ = s.request(context.WithoutCancel(ctx), message(&sluicev1.LogRequest{Id: id, Cancel: true})) // A session that has ended reads no more.
	})
	defer stop()
	chunks, behind := make(chan *sluicev1.LogChunk, logWindow), false
	s.mu.Lock()
	s.readers[id] = func(m *sluicev1.LogChunk) { // Only the session's receiver calls it.
		if behind || (read.progress && m.Offset < from && !m.End) { // A node sends progress from its start.
			return
		}
		select {
		case chunks <- m:
		default:
			behind = true
			close(chunks)
			go stop()
		}
	}
	s.mu.Unlock()
	if err := s.request(ctx, message(request)); err != nil {
		return nil, err
	}
	for {
		var late <-chan time.Time
		if !read.follow {
			late = time.After(logTimeout)
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-s.ended:
			return nil, s.disconnected()
		case <-late:
			return nil, workload.Errorf(workload.Unavailable, "node %s did not send the log", s.node)
		case m, open := <-chunks:
			if !open || m.Error != "" {
				return m, nil
			}
			if read.miner != nil {
				read.miner.number, read.miner.ended = m.Run, m.RunEnded
			}
			if len(m.Data) > 0 {
				if err := send(m.Data, m.Offset); err != nil {
					return nil, err
				}
				read.offset = m.Offset + int64(len(m.Data))
			}
			if m.End {
				return m, nil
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
	stream, err := sluicev1.NewOperatorClient(conn).JobLogs(withCallerToken(ctx), req)
	if err != nil {
		return wire.FromStatus(err)
	}
	return copyLog(stream, req.GetNode(), send)
}

func withCallerToken(ctx context.Context) context.Context {
	if md, ok := metadata.FromIncomingContext(ctx); ok {
		return metadata.NewOutgoingContext(ctx, metadata.MD{"authorization": md.Get("authorization")})
	}
	return ctx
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
			return workload.Errorf(workload.Invalid, "node: the leader runs an older version, which can only read the log of a job's first node").Hint("upgrade the leader: sluice cluster status")
		}
		if err := send(m.Data, m.Offset); err != nil {
			return err
		}
	}
}
