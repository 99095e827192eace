// Package session keeps the node connected to the leader, and carries its messages.
package session

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/agent/reconcile"
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload"
)

// Config has the part's settings, as in agent.Config.
type Config struct {
	Dialer
	Heartbeat, Silence time.Duration
	Trusts             func(wanted []byte) []byte
	Jitter             func(n int64) int64
	SessionChanged     func(error)
}

// Needs is all that the part asks of the rest of the agent.
type Needs struct {
	Controller    *reconcile.Controller
	Flush         func() // It applies the events that wait for the reconciler.
	Hello         func() *pb.Hello
	FillHeartbeat func(*pb.Heartbeat)
	Receive       func(*part.Session, *pb.ServerMessage)
	Ended         func()
}

// Client holds the session with the leader.
type Client struct {
	*part.Node
	Needs
	config Config

	Beat    *time.Timer // The loop calls Heartbeat when it fires.
	session *session
	servers atomic.Pointer[[]string] // configured and learned
	spread  atomic.Int64             // nanoseconds, of the newest welcome: see reconcile.BackOff
}

// New returns the part without its Needs.
func New(node *part.Node, config Config) *Client {
	return &Client{Node: node, config: config, Beat: time.NewTimer(config.Heartbeat)}
}

// session is one conversation with one server. The loop owns it; its two
// goroutines only carry messages.
type session struct {
	*part.Session
	cancel context.CancelFunc
	out    chan *pb.AgentMessage
	skewed bool
	pace   time.Duration // of heartbeats, as the leader wishes
	beaten time.Duration // CLOCK_BOOTTIME, of the newest heartbeat
	trusts []byte        // digest of the authorities that this node goes by, once it was asked
}

func (cl *Client) Run(ctx context.Context) {
	next, target, redirects := 0, "", 0
	var backOff reconcile.BackOff
	cl.servers.Store(new(cl.config.KnownServers()))
	for tried := 1; ctx.Err() == nil; tried++ {
		if servers := *cl.servers.Load(); target == "" && len(servers) > 0 {
			target = servers[next%len(servers)]
			next++
		}
		began := cl.Boottime()
		leader, welcomed, err := cl.converse(ctx, target)
		servers := *cl.servers.Load()
		if welcomed && target == servers[next%len(servers)] { // The lost leader is asked last.
			next++
		}
		target = leader
		// A redirect is followed at once, but two servers that point at each
		// other must not be chased without pause.
		if leader != "" && !welcomed && redirects < 3 {
			redirects++
			continue
		}
		if ctx.Err() != nil {
			return
		}
		redirects = 0
		if err != nil {
			cl.reportSession(err)
			cl.Log.Warn("server session ended", "error", err, "next", workload.NextOf(wire.FromStatus(err)))
		}
		// One server that does not answer says nothing of the others.
		if !welcomed && tried < len(servers) {
			continue
		}
		tried = 0
		var wait time.Duration
		if welcomed {
			wait = backOff.Lost(cl.Boottime()-began, time.Duration(cl.spread.Load()), cl.config.Jitter)
		} else {
			wait = backOff.Wait(cl.config.Jitter)
		}
		select {
		case <-ctx.Done():
		case <-time.After(wait):
		}
	}
}

func (cl *Client) reportSession(err error) {
	if cl.config.SessionChanged != nil {
		cl.config.SessionChanged(err)
	}
}

// maxSpread bounds how long a leader may ask its nodes to stay away after it.
const maxSpread = 30 * time.Second

// converse holds one session. It returns the leader it was redirected to, if
// any, and whether a leader welcomed it.
func (cl *Client) converse(ctx context.Context, target string) (leader string, welcomed bool, err error) {
	if target == "" {
		return "", false, errors.New("no server is configured")
	}
	var distrust atomic.Pointer[error]
	conn, err := cl.config.dial(target, &distrust)
	if err != nil {
		return "", false, err
	}
	defer conn.Close()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := pb.NewAgentServiceClient(conn).Session(ctx)
	if err != nil {
		if cause := distrust.Load(); cause != nil {
			err = cmp.Or(*cause, err)
		}
		return "", false, workload.Errorf(workload.Unavailable, "server %s: %w", target, err)
	}
	s := &session{cancel: cancel, out: make(chan *pb.AgentMessage, 256)}
	s.Session = &part.Session{Ctx: ctx, Conn: conn, Bulk: make(chan *pb.AgentMessage, 4)}
	cl.Call(ctx, func() { cl.openSession(s) })
	defer func() {
		cancel()
		last, done := context.WithTimeout(context.Background(), time.Second)
		defer done()
		cl.Call(last, func() { cl.closeSession(s) })
	}()
	sender := make(chan struct{})
	go func() {
		defer close(sender)
		for {
			m := s.next()
			if m == nil || stream.Send(m) != nil {
				return
			}
		}
	}()
	defer func() { cancel(); <-sender }()
	successor := make(chan string, 1)
	var watcher sync.WaitGroup
	defer func() { cancel(); watcher.Wait() }()
	server, watched := "", false
	for {
		m, err := stream.Recv()
		if err != nil {
			select {
			case addr := <-successor:
				return addr, true, workload.Errorf(workload.NotLeader, "the leader is now server %s, not %s", addr, target)
			default:
			}
			if errors.Is(err, io.EOF) {
				err = errors.New("closed by the server")
			}
			return "", welcomed, workload.Errorf(workload.Unavailable, "server %s: %w", target, err)
		}
		if r := m.GetRedirect(); r != nil {
			return r.GetLeader(), false, workload.Errorf(workload.NotLeader, "server %s is not the leader", target)
		}
		if w := m.GetWelcome(); w != nil {
			cl.spread.Store(int64(min(time.Duration(w.GetSpreadMs())*time.Millisecond, maxSpread)))
			server, welcomed = w.GetServer(), true
			cl.reportSession(nil)
		}
		cl.learnServers(m.GetHeartbeat().GetServers())
		if welcomed && !watched && len(*cl.servers.Load()) > 1 {
			watched = true
			known := server
			watcher.Go(func() {
				if addr := cl.awaitSuccessor(ctx, known); addr != "" {
					successor <- addr
					cancel()
				}
			})
		}
		cl.Call(ctx, func() { cl.deliver(s, m) })
	}
}

// next waits for the next message to send; logs come last.
func (s *session) next() *pb.AgentMessage {
	select {
	case m := <-s.out:
		return m
	default:
	}
	select {
	case m := <-s.out:
		return m
	case m := <-s.Bulk:
		return m
	case <-s.Ctx.Done():
		return nil
	}
}

// openSession says who we are. It runs in the loop, so that the inventory and
// what runs are of one moment.
func (cl *Client) openSession(s *session) {
	cl.Flush()
	cl.Drop()
	cl.session = s
	s.Opened = cl.Boottime()
	hello := cl.Hello()
	hello.HardwareId = hardwareID(os.DirFS("/sys"))
	cl.Controller.Open(cl.Boottime())
	cl.send(&pb.AgentMessage{Body: &pb.AgentMessage_Hello{Hello: hello}})
	cl.Heartbeat()
}

func (cl *Client) closeSession(s *session) {
	if cl.session == s {
		cl.Drop()
	}
}

func (cl *Client) Drop() {
	if cl.session == nil {
		return
	}
	cl.session.cancel()
	cl.session = nil
	cl.Controller.Close()
	cl.Ended()
}

// send queues a message. A queue that is full belongs to a server that does not
// read; the session is given up rather than the loop held.
func (cl *Client) send(m *pb.AgentMessage) {
	if cl.session == nil {
		return
	}
	select {
	case cl.session.out <- m:
	default:
		cl.Log.Warn("the server is not reading messages; reconnecting")
		cl.Drop()
	}
}

func (cl *Client) Heartbeat() {
	cl.Beat.Reset(cl.heartbeatDelay())
	if cl.session == nil {
		return
	}
	seq, ok := cl.Controller.Beat(cl.Boottime(), cl.config.Silence)
	if !ok {
		cl.Log.Warn("the server is not responding; reconnecting")
		cl.Drop()
		return
	}
	cl.session.beaten = cl.Boottime()
	m := &pb.Heartbeat{Seq: seq, WallMs: cl.Now().UnixMilli(), Trusts: cl.session.trusts}
	cl.FillHeartbeat(m)
	cl.send(&pb.AgentMessage{Body: &pb.AgentMessage_Heartbeat{Heartbeat: m}})
}

func (cl *Client) acknowledged(s *session, ack *pb.HeartbeatAck) {
	s.pace = time.Duration(ack.GetPaceMs()) * time.Millisecond
	if skew := time.Duration(cl.Now().UnixMilli()-ack.GetWallMs()) * time.Millisecond; ack.GetWallMs() != 0 && skew.Abs() > skewLimit && !s.skewed {
		s.skewed = true
		cl.Log.Warn("clocks differ", "leader", skew.String())
	}
	if wanted := ack.GetTrusts(); len(wanted) > 0 && cl.config.Trusts != nil {
		s.trusts = cl.config.Trusts(wanted)
	}
}

// SendEvents sends the reports that are due; half of the queue stays for the rest.
func (cl *Client) SendEvents() {
	s := cl.session
	if s == nil {
		return
	}
	for _, r := range cl.Controller.Post(cap(s.out)/2 - len(s.out)) {
		cl.send(&pb.AgentMessage{Body: &pb.AgentMessage_Event{Event: ReportToProto(r)}})
	}
}

// skewLimit is how far the leader's clock may be from ours without a warning.
const skewLimit = 2 * time.Second

// Session implements part.Leader.
func (cl *Client) Session() *part.Session {
	if cl.session == nil {
		return nil
	}
	return cl.session.Session
}

// Up implements part.Leader.
func (cl *Client) Up() bool { return cl.Controller.Up() }

// Report implements part.Leader.
func (cl *Client) Report(r *pb.Report) {
	cl.send(&pb.AgentMessage{Body: &pb.AgentMessage_Report{Report: r}})
}

// deliver passes on a message of the present session.
func (cl *Client) deliver(s *session, m *pb.ServerMessage) {
	if cl.session != s {
		return
	}
	cl.Flush()
	cl.Controller.Heard(cl.Boottime())
	if ack := m.GetHeartbeat(); ack != nil {
		cl.acknowledged(s, ack)
	}
	cl.Receive(s.Session, m)
}
