package agent

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"
	"google.golang.org/grpc"

	"github.com/sluice-project/sluice/agent/runner/shim"
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// maxVisits bounds the commands and signals that one node serves at once.
const maxVisits = 64

// visits are what the agent serves beside its loop.
type visits struct {
	open chan struct{}

	mu      sync.Mutex
	signals map[string]*signalled // by request id
	order   []string
}

// signalled is a signal that was given once, and what came of it.
type signalled struct {
	done chan struct{}
	end  *pb.VisitEnd
}

// remembered is how many signals a node can tell the outcome of again.
const remembered = 1024

func newVisits() *visits {
	return &visits{open: make(chan struct{}, maxVisits), signals: map[string]*signalled{}}
}

// attend answers a visit that the leader has announced, on a stream of its own: neither
// heartbeats nor plans wait for what a command writes.
func (a *Agent) attend(s *session, ticket string) {
	a.wg.Go(func() {
		ctx, cancel := context.WithCancel(s.ctx)
		defer cancel()
		stream, err := pb.NewAgentServiceClient(s.conn).Attend(ctx)
		if err != nil || stream.Send(&pb.VisitReply{Body: &pb.VisitReply_Ticket{Ticket: ticket}}) != nil {
			return // who asked hears of it by the leader's patience
		}
		v := &visit{agent: a, ctx: ctx, stream: stream}
		select {
		case a.visits.open <- struct{}{}:
			defer func() { <-a.visits.open }()
			v.serve()
		default:
			v.end(&pb.VisitEnd{Error: "the node serves " + strconv.Itoa(maxVisits) + " commands and signals already"})
		}
		stream.CloseSend()
		// The server ends the stream once it has read all of it. Two that read a stream would keep
		// each other waiting for its end.
		if v.heard != nil {
			<-v.heard
			return
		}
		for err == nil {
			_, err = stream.Recv()
		}
	})
}

// visit is one command or signal.
type visit struct {
	agent  *Agent
	ctx    context.Context
	stream grpc.BidiStreamingClient[pb.VisitReply, pb.Visit]
	heard  chan struct{} // closed when listen has read all; nil where it does not read
	mu     sync.Mutex    // of sending
}

func (v *visit) send(m *pb.VisitReply) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.stream.Send(m)
}

func (v *visit) end(e *pb.VisitEnd) { v.send(&pb.VisitReply{Body: &pb.VisitReply_End{End: e}}) }

func (v *visit) serve() {
	first, err := v.stream.Recv()
	if err != nil {
		return
	}
	switch {
	case first.GetCommand() != nil:
		code, err := v.run(first.GetCommand())
		e := &pb.VisitEnd{Code: int32(code)}
		if err != nil {
			e.Error = faultOf(err)
		}
		v.end(e)
	case first.GetSignal() != nil:
		v.end(v.agent.signal(v.ctx, first.GetSignal()))
	case first.GetTend() != nil:
		v.end(v.agent.tend(v.ctx, first.GetTend()))
	default:
		v.end(&pb.VisitEnd{Error: "this agent knows no such visit"})
	}
}

// signal gives a signal once: who repeats the request hears what came of it.
func (a *Agent) signal(ctx context.Context, r *pb.JobSignal) *pb.VisitEnd {
	a.visits.mu.Lock()
	s, known := a.visits.signals[r.GetRequestId()]
	if !known {
		s = &signalled{done: make(chan struct{})}
		a.visits.signals[r.GetRequestId()] = s
		a.visits.order = append(a.visits.order, r.GetRequestId())
		if len(a.visits.order) > remembered {
			delete(a.visits.signals, a.visits.order[0])
			a.visits.order = a.visits.order[1:]
		}
	}
	a.visits.mu.Unlock()
	if !known {
		reached, err := a.giveSignal(r)
		s.end = &pb.VisitEnd{Reached: int32(reached)}
		if err != nil {
			s.end.Error, s.end.NotFound = faultOf(err), workload.KindOf(err) == workload.NotFound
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

func (a *Agent) giveSignal(r *pb.JobSignal) (reached int, err error) {
	id, err := a.liveRun(r.GetJob(), r.GetAttempt())
	if err != nil {
		return 0, err
	}
	to, err := a.runner.Signal(id, unix.Signal(r.GetSignal()), r.Step != nil)
	if err != nil || to.Ask == nil {
		return to.Reached, err
	}
	step := -1
	if r.Step != nil {
		step = int(r.GetStep())
	}
	argv := append(to.Ask, "--", cmp.Or(r.GetScope(), "steps"), strconv.Itoa(step), strconv.Itoa(int(r.GetSignal())))
	out, errOut, err := a.ask(id, argv)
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

// ask runs a short command of ours in a job's place and returns what it writes.
func (a *Agent) ask(id string, argv []string) (out, errOut string, err error) {
	null, err := os.Open(os.DevNull)
	if err != nil {
		return "", "", err
	}
	defer null.Close()
	var said [2]bytes.Buffer
	var read, write [2]*os.File
	for i := range said {
		if read[i], write[i], err = os.Pipe(); err != nil {
			return "", "", err
		}
		defer read[i].Close()
		defer write[i].Close()
	}
	v, err := a.runner.Visit(id, shim.Command{Argv: argv}, true, null, write[0], write[1])
	if err != nil {
		return "", "", err
	}
	defer v.Close()
	write[0].Close()
	write[1].Close()
	for i := range said {
		read[i].SetReadDeadline(time.Now().Add(orderLimit))
		if _, err := io.Copy(&said[i], io.LimitReader(read[i], 4096)); err != nil {
			return "", "", workload.Errorf(workload.Unavailable, "the job's keeper does not answer")
		}
	}
	return strings.TrimSpace(said[0].String()), strings.TrimSpace(said[1].String()), nil
}

// orderLimit is how long a keeper may take to answer.
const orderLimit = 15 * time.Second

// liveRun is the run of an attempt on this node.
func (a *Agent) liveRun(job uint64, attempt int32) (string, error) {
	dir, ok := a.runDir(job, attempt)
	if !ok {
		return "", workload.Errorf(workload.Conflict, "job %d does not run on this node yet", job)
	}
	if _, err := os.Stat(filepath.Join(dir, shim.ExitFile)); err == nil {
		return "", workload.Errorf(workload.Conflict, "job %d has ended on this node", job)
	}
	return filepath.Base(dir), nil
}

// run serves a command from its start to its end.
func (v *visit) run(c *pb.JobCommand) (int, error) {
	job, err := strconv.ParseUint(c.GetId(), 10, 64)
	if err != nil || len(c.GetArgv()) == 0 {
		return 0, workload.Errorf(workload.Invalid, "no command")
	}
	id, err := v.agent.liveRun(job, c.GetAttempt())
	if err != nil {
		return 0, err
	}
	command := shim.Command{Argv: c.GetArgv(), Env: c.GetEnv(), Dir: c.GetDir(), Terminal: c.GetTerminal() != nil}
	files, err := openStreams(c.GetTerminal())
	if err != nil {
		return 0, err
	}
	defer files.close()
	guest, err := v.agent.runner.Visit(id, command, false, files.theirs[0], files.theirs[1], files.theirs[2])
	if err != nil {
		return 0, err
	}
	defer guest.Close()
	files.started()
	v.agent.config.Log.Info("command in a job", "run", id, "command", c.GetArgv()[0])
	v.send(&pb.VisitReply{Body: &pb.VisitReply_Node{Node: string(v.agent.config.Node)}})
	// The caller's end ends the command, whoever waits for what.
	stop := context.AfterFunc(v.ctx, func() { guest.Close() })
	defer stop()
	v.heard = make(chan struct{})
	go func() {
		defer close(v.heard)
		v.listen(guest, files)
	}()
	var written sync.WaitGroup
	for i, from := range files.out {
		written.Go(func() { v.copyOut(from, i == 1) })
	}
	code, err := guest.Wait()
	for _, from := range files.out {
		from.SetReadDeadline(time.Now().Add(lastOutput))
	}
	written.Wait()
	return code, err
}

// lastOutput is how long output is awaited once a command has ended: what it has started
// elsewhere in the job may hold it open.
const lastOutput = time.Second

func (v *visit) copyOut(from *os.File, errors bool) {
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
			return // a terminal whose last program has ended gives EIO
		}
	}
}

// listen passes on what the caller sends.
func (v *visit) listen(guest *shim.Visit, files *streams) {
	input, ended := make(chan []byte, 16), false
	end := func() {
		if !ended {
			ended = true
			close(input)
		}
	}
	defer end()
	go func() {
		reads := true // as long as the command does; signals still come through after it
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
		if err != nil { // the caller has gone, and the command with them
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
