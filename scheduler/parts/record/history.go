package record

import (
	"bytes"
	"context"
	"io"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload"
)

// History is the service by which servers give one another the history.
type History struct{ s *Service }

// History returns this part's share of the Peer service.
func (s *Service) History() History { return History{s} }

// historyChunk is about how much of the history travels in one message.
const historyChunk = 256 << 10

// FetchHistory streams history lines to a server whose state came as a
// snapshot.
func (h History) FetchHistory(r *sluicev1.FetchHistoryRequest, stream sluicev1.Peer_FetchHistoryServer) error {
	var buf bytes.Buffer
	for line, err := range h.s.machine.history.Lines(r.After) {
		if err != nil {
			return wire.ToStatus(err)
		}
		buf.Write(line)
		if buf.Len() == 0 || buf.Bytes()[buf.Len()-1] != '\n' {
			buf.WriteByte('\n')
		}
		if buf.Len() >= historyChunk {
			if err := stream.Send(&sluicev1.HistoryChunk{Lines: bytes.Clone(buf.Bytes())}); err != nil {
				return err
			}
			buf.Reset()
		}
	}
	if buf.Len() == 0 {
		return nil
	}
	return stream.Send(&sluicev1.HistoryChunk{Lines: buf.Bytes()})
}

// maintainHistory fetches the history before another server's snapshot until no gap remains. It
// also closes a gap that was left when this server last stopped.
func (s *Service) maintainHistory(ctx context.Context) error {
	for {
		pause := time.Second
		for {
			end, complete := s.machine.history.Contiguous()
			if complete || ctx.Err() != nil {
				break
			}
			if err := s.fetchHistory(ctx, end.Index); err != nil {
				s.Logger.Warn("the history is not complete yet", "after", end.Index, "next_try", pause, "err", err)
				select {
				case <-ctx.Done():
				case <-time.After(pause):
				}
				pause = min(2*pause, historyRetryMax)
			}
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-s.machine.restored:
		}
	}
}

// historyRetryMax bounds the pause between two tries. In a cluster restored from a backup no server
// has the earlier history, and the warning should not repeat each second.
const historyRetryMax = 5 * time.Minute

// fetchHistory asks the other servers in turn, as each may hold only a part of the history.
func (s *Service) fetchHistory(ctx context.Context, after uint64) error {
	err := error(workload.Errorf(workload.Unavailable, "no other server is known"))
	for _, addr := range s.group.Others() {
		var added int
		if added, err = s.fetchHistoryFrom(ctx, addr, after); added > 0 || (err == nil && s.historyComplete()) {
			return nil
		}
		if err == nil {
			err = workload.Errorf(workload.Unavailable, "the server at %s does not have the missing history either", addr)
		}
	}
	return err
}

func (s *Service) historyComplete() bool {
	_, complete := s.machine.history.Contiguous()
	return complete
}

func (s *Service) fetchHistoryFrom(ctx context.Context, addr string, after uint64) (added int, err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	conn, err := s.group.Dial(addr)
	if err != nil {
		return 0, err
	}
	stream, err := sluicev1.NewPeerClient(conn).FetchHistory(ctx, &sluicev1.FetchHistoryRequest{After: after})
	if err != nil {
		return 0, wire.FromStatus(err)
	}
	r, w := io.Pipe()
	go func() {
		for {
			chunk, err := stream.Recv()
			if err != nil {
				w.CloseWithError(err) // io.EOF ends the reader cleanly.
				return
			}
			if _, err := w.Write(chunk.Lines); err != nil {
				return
			}
		}
	}()
	added, err = s.machine.history.Import(r)
	r.CloseWithError(io.ErrClosedPipe)
	return added, err
}
