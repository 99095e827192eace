package access

import (
	"bytes"
	"cmp"
	"context"
	"os"
	"strconv"
	"sync"
	"time"

	"golang.org/x/sys/unix"
	"google.golang.org/grpc"

	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/agent/runner/shim"
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// execSessions holds the signals that the agent serves outside its loop. The leader bounds how many
// commands and signals each tenant has open.
type execSessions struct {
	mu      sync.Mutex
	signals map[string]*signalOutcome // The key is the request id.
	order   []string
}

// signalOutcome holds the outcome of a signal, which is sent only once.
type signalOutcome struct {
	done chan struct{}
	end  *pb.VisitEnd
}

// maxSignalOutcomes is how many signal outcomes a node keeps for repeated requests.
const maxSignalOutcomes = 1024

// ServeVisit serves an exec session that the leader has announced. It uses its own stream, so neither
// heartbeats nor plans wait for a command's output.
func (srv *Server) ServeVisit(s *part.Session, ticket string) {
	srv.Go(func() {
		ctx, cancel := context.WithCancel(s.Ctx)
		defer cancel()
		stream, err := pb.NewAgentServiceClient(s.Conn).Attend(ctx)
		if err != nil || stream.Send(&pb.VisitReply{Body: &pb.VisitReply_Ticket{Ticket: ticket}}) != nil {
			return // The caller learns of it through the leader's timeout.
		}
		v := &execSession{server: srv, ctx: ctx, stream: stream}
		v.serve()
		stream.CloseSend()
		// The server ends the stream once it has read all of it. Two readers of one stream would block
		// each other while waiting for its end.
		if v.readDone != nil {
			<-v.readDone
			return
		}
		for err == nil {
			_, err = stream.Recv()
		}
	})
}

// execSession serves one command or signal.
type execSession struct {
	server   *Server
	ctx      context.Context
	stream   grpc.BidiStreamingClient[pb.VisitReply, pb.Visit]
	readDone chan struct{} // listen closes it after the last read; it is nil if listen does not run.
	mu       sync.Mutex    // mu serialises sends.
}

func (v *execSession) send(m *pb.VisitReply) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.stream.Send(m)
}

func (v *execSession) end(e *pb.VisitEnd) { v.send(&pb.VisitReply{Body: &pb.VisitReply_End{End: e}}) }

func (v *execSession) serve() {
	first, err := v.stream.Recv()
	if err != nil {
		return
	}
	switch {
	case first.GetCommand() != nil:
		code, err := v.run(first.GetCommand())
		e := &pb.VisitEnd{Code: int32(code)}
		if err != nil {
			e.Error = part.FaultOf(err)
		}
		v.end(e)
	case first.GetSignal() != nil:
		v.end(v.server.signal(v.ctx, first.GetSignal()))
	case first.GetCheckpoint() != nil:
		v.end(v.server.Files.SendCheckpoint(v.stream, first.GetCheckpoint()))
	case first.GetFiles() != nil:
		v.end(v.server.Files.ServeFiles(v.stream, first.GetFiles()))
	case first.GetTend() != nil:
		v.end(v.server.runDeviceAction(v.ctx, first.GetTend()))
	default:
		v.end(&pb.VisitEnd{Error: "this agent knows no such visit"})
	}
}

// signal sends a signal once. A repeated request gets the outcome of the first.
func (srv *Server) signal(ctx context.Context, r *pb.JobSignal) *pb.VisitEnd {
	srv.execSessions.mu.Lock()
	s, known := srv.execSessions.signals[r.GetRequestId()]
	if !known {
		s = &signalOutcome{done: make(chan struct{})}
		srv.execSessions.signals[r.GetRequestId()] = s
		srv.execSessions.order = append(srv.execSessions.order, r.GetRequestId())
		if len(srv.execSessions.order) > maxSignalOutcomes {
			delete(srv.execSessions.signals, srv.execSessions.order[0])
			srv.execSessions.order = srv.execSessions.order[1:]
		}
	}
	srv.execSessions.mu.Unlock()
	if !known {
		reached, err := srv.sendSignal(r)
		s.end = &pb.VisitEnd{Reached: int32(reached)}
		if err != nil {
			s.end.Error, s.end.NotFound = part.FaultOf(err), workload.KindOf(err) == workload.NotFound
		}
		close(s.done)
	}
	select {
	case <-s.done:
		return s.end
	case <-ctx.Done():
		return &pb.VisitEnd{Error: "the caller has gone"}
	}
}

func (srv *Server) sendSignal(r *pb.JobSignal) (reached int, err error) {
	id, err := srv.LiveRun(r.GetJob(), r.GetAttempt())
	if err != nil {
		return 0, err
	}
	to, err := srv.Runner.Signal(id, unix.Signal(r.GetSignal()), r.Step != nil)
	if err != nil || to.Ask == nil {
		return to.Reached, err
	}
	step := -1
	if r.Step != nil {
		step = int(r.GetStep())
	}
	argv := append(to.Ask, "--", cmp.Or(r.GetScope(), "steps"), strconv.Itoa(step), strconv.Itoa(int(r.GetSignal())))
	out, errOut, err := srv.RunInJob(id, argv)
	if err != nil {
		return 0, err
	}
	if errOut != "" {
		kind := workload.Conflict
		if r.Step != nil {
			kind = workload.NotFound
		}
		return 0, workload.Errorf(kind, "%s", errOut)
	}
	return strconv.Atoi(out)
}

// run serves a command from its start to its end.
func (v *execSession) run(c *pb.JobCommand) (int, error) {
	job, err := strconv.ParseUint(c.GetId(), 10, 64)
	if err != nil || len(c.GetArgv()) == 0 {
		return 0, workload.Errorf(workload.Invalid, "no command")
	}
	id, err := v.server.LiveRun(job, c.GetAttempt())
	if err != nil {
		return 0, err
	}
	command := shim.Command{Argv: c.GetArgv(), Env: c.GetEnv(), Dir: c.GetDir(), Terminal: c.GetTerminal() != nil}
	files, err := openStreams(c.GetTerminal())
	if err != nil {
		return 0, err
	}
	defer files.close()
	guest, err := v.server.Runner.Exec(id, command, false, files.child[0], files.child[1], files.child[2])
	if err != nil {
		return 0, err
	}
	defer guest.Close()
	files.closeChildEnds()
	v.server.Log.Info("command in a job", "run", id, "command", c.GetArgv()[0])
	v.send(&pb.VisitReply{Body: &pb.VisitReply_Node{Node: string(v.server.Name)}})
	// The command ends when the caller leaves, whatever is blocked at that time.
	stop := context.AfterFunc(v.ctx, func() { guest.Close() })
	defer stop()
	v.readDone = make(chan struct{})
	go func() {
		defer close(v.readDone)
		v.listen(guest, files)
	}()
	var written sync.WaitGroup
	for i, from := range files.out {
		written.Go(func() { v.copyOut(from, i == 1) })
	}
	code, err := guest.Wait()
	for _, from := range files.out {
		from.SetReadDeadline(time.Now().Add(outputDrainTimeout))
	}
	written.Wait()
	return code, err
}

// outputDrainTimeout is how long output is awaited after a command has ended. Processes that it started elsewhere
// in the job may hold the output open.
const outputDrainTimeout = time.Second

func (v *execSession) copyOut(from *os.File, errors bool) {
	buf := make([]byte, 32<<10)
	for {
		n, err := from.Read(buf)
		if n > 0 {
			m := &pb.VisitReply{Body: &pb.VisitReply_Output{Output: bytes.Clone(buf[:n])}}
			if errors {
				m.Body = &pb.VisitReply_ErrorOutput{ErrorOutput: bytes.Clone(buf[:n])}
			}
			if v.send(m) != nil {
				return
			}
		}
		if err != nil {
			return // A terminal returns EIO after its last program has ended.
		}
	}
}

// listen passes on what the caller sends.
func (v *execSession) listen(guest *shim.ExecSession, files *streams) {
	input, ended := make(chan []byte, 16), false
	end := func() {
		if !ended {
			ended = true
			close(input)
		}
	}
	defer end()
	go func() {
		reads := true // Input is dropped once the command stops reading, so that signals still arrive.
		for data := range input {
			if reads {
				_, err := files.in.Write(data)
				reads = err == nil
			}
		}
		files.endInput()
	}()
	for {
		m, err := v.stream.Recv()
		if err != nil { // The caller has gone, so the command ends too.
			guest.Close()
			return
		}
		switch body := m.GetBody().(type) {
		case *pb.Visit_Input:
			if ended {
				continue
			}
			select {
			case input <- body.Input:
			case <-v.ctx.Done():
				return
			}
		case *pb.Visit_InputEnded:
			end()
		case *pb.Visit_Size:
			files.resize(body.Size)
		case *pb.Visit_Kill:
			guest.Signal(int(body.Kill))
		}
	}
}
