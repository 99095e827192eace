package agent

import (
	"context"
	"errors"
	"io"
	"os"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"

	"github.com/sluice-project/sluice/agent/reconcile"
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/checkpoint"
)

// session is one conversation with one server. The loop owns it; its two
// goroutines only carry messages.
type session struct {
	ctx    context.Context
	cancel context.CancelFunc
	conn   *grpc.ClientConn // on which visits have streams of their own
	out    chan *pb.AgentMessage
	logs   chan *pb.AgentMessage // log chunks wait for everything else
	tails  map[uint64]context.CancelFunc
	skewed bool
	pace   time.Duration // of heartbeats, as the leader wishes
	beaten time.Duration // CLOCK_BOOTTIME, of the newest heartbeat
	opened time.Duration // CLOCK_BOOTTIME
	trusts []byte        // digest of the authorities that this node goes by, once it was asked
	// progress is what this server has been told of each training run.
	progress map[reconcile.RunID]*checkpoint.Progress
	replicas map[reconcile.RunID]workload.ReplicaStatus
	service  maintenanceProgress // as this server has been told
	pulling  map[workload.AttemptID]workload.ImageProgress
}

func (a *Agent) connectLoop(ctx context.Context) {
	next, target, redirects := 0, "", 0
	var backOff reconcile.BackOff
	a.servers.Store(new(a.config.KnownServers()))
	for tried := 1; ctx.Err() == nil; tried++ {
		if servers := *a.servers.Load(); target == "" && len(servers) > 0 {
			target = servers[next%len(servers)]
			next++
		}
		began := a.config.Boottime()
		leader, welcomed, err := a.converse(ctx, target)
		servers := *a.servers.Load()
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
			a.reportSession(err)
			a.config.Log.Warn("server session ended", "error", err, "next", workload.NextOf(wire.FromStatus(err)))
		}
		// One server that does not answer says nothing of the others.
		if !welcomed && tried < len(servers) {
			continue
		}
		tried = 0
		var wait time.Duration
		if welcomed {
			wait = backOff.Lost(a.config.Boottime()-began, time.Duration(a.spread.Load()), a.config.Jitter)
		} else {
			wait = backOff.Wait(a.config.Jitter)
		}
		select {
		case <-ctx.Done():
		case <-time.After(wait):
		}
	}
}

func (a *Agent) reportSession(err error) {
	if a.config.SessionChanged != nil {
		a.config.SessionChanged(err)
	}
}

// maxSpread bounds how long a leader may ask its nodes to stay away after it.
const maxSpread = 30 * time.Second

// pingEvery is how long a server may be silent before its connection is tried. Servers
// close one that is tried more often than every 30 s.
const pingEvery = 35 * time.Second

// dial returns a connection to a server.
func (c *Config) dial(target string) (*grpc.ClientConn, error) {
	creds := insecure.NewCredentials()
	if c.TLS != nil {
		config, err := c.TLS()
		if err != nil {
			return nil, workload.Errorf(workload.Denied, "certificate: %w", err)
		}
		creds = credentials.NewTLS(config)
	}
	conn, err := grpc.NewClient("passthrough:///"+target, append(wire.SessionOptions(), wire.Route(target), grpc.WithTransportCredentials(creds),
		grpc.WithConnectParams(grpc.ConnectParams{Backoff: backoff.DefaultConfig, MinConnectTimeout: 10 * time.Second}),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: pingEvery, Timeout: 5 * time.Second}))...)
	if err != nil {
		return nil, workload.Errorf(workload.Unavailable, "server %s: %w", target, err)
	}
	return conn, nil
}

// converse holds one session. It returns the leader it was redirected to, if
// any, and whether a leader welcomed it.
func (a *Agent) converse(ctx context.Context, target string) (leader string, welcomed bool, err error) {
	if target == "" {
		return "", false, errors.New("no server is configured")
	}
	conn, err := a.config.dial(target)
	if err != nil {
		return "", false, err
	}
	defer conn.Close()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := pb.NewAgentServiceClient(conn).Session(ctx)
	if err != nil {
		return "", false, workload.Errorf(workload.Unavailable, "server %s: %w", target, err)
	}
	s := &session{ctx: ctx, cancel: cancel, conn: conn, out: make(chan *pb.AgentMessage, 256), logs: make(chan *pb.AgentMessage, 4), tails: map[uint64]context.CancelFunc{}}
	a.call(ctx, func() { a.openSession(s) })
	defer func() {
		cancel()
		// Not by call, which gives up with the context that is cancelled here.
		select {
		case a.calls <- func() { a.closeSession(s) }:
		case <-time.After(time.Second):
		}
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
			a.spread.Store(int64(min(time.Duration(w.GetSpreadMs())*time.Millisecond, maxSpread)))
			server, welcomed = w.GetServer(), true
			a.reportSession(nil)
		}
		a.learnServers(m.GetHeartbeat().GetServers())
		if welcomed && !watched && len(*a.servers.Load()) > 1 {
			watched = true
			known := server
			watcher.Go(func() {
				if addr := a.awaitSuccessor(ctx, known); addr != "" {
					successor <- addr
					cancel()
				}
			})
		}
		a.call(ctx, func() { a.receive(s, m) })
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
	case m := <-s.logs:
		return m
	case <-s.ctx.Done():
		return nil
	}
}

// openSession says who we are. It runs in the loop, so that the inventory and
// what runs are of one moment.
func (a *Agent) openSession(s *session) {
	a.flushEvents()
	a.dropSession()
	a.session = s
	s.opened = a.config.Boottime()
	a.applyRestOrders() // a new agent speaks of its devices under the plan of the last
	devices := a.inventory()
	hello := &pb.Hello{Node: string(a.config.Node), BootId: string(a.boot), Version: a.config.Version, Site: string(a.config.Site), Hall: string(a.config.Hall),
		Rack: string(a.config.Rack), Address: a.config.Address, Devices: wire.DevicesToProto(devices), Instance: a.instance, PacesJobs: true, Attends: true, Sim: len(devices) > 0,
		SealingKey: a.secretsKey.Public(), ReadsBulks: true, Schema: wire.AgentSchema, HardwareId: hardwareID(os.DirFS("/sys"))}
	hello.Hostname, _ = os.Hostname() // The leader then names the address.
	for _, d := range devices {
		hello.Sim = hello.Sim && d.Sim
	}
	for _, id := range a.controller.State.RunIDs() {
		if run := a.controller.State.Runs[id]; run.Phase != reconcile.RunStarting {
			hello.Running = append(hello.Running, runToProto(run))
		}
	}
	hello.Processors, hello.Memory = machine(hello.Sim, len(devices))
	a.health.toldDrivers = a.statuses()
	hello.Drivers = wire.DriversToProto(a.health.toldDrivers)
	a.health.remember(devices)
	a.controller.Open(a.config.Boottime())
	a.send(&pb.AgentMessage{Body: &pb.AgentMessage_Hello{Hello: hello}})
	a.heartbeat()
}

func (a *Agent) closeSession(s *session) {
	if a.session == s {
		a.dropSession()
	}
}

func (a *Agent) dropSession() {
	if a.session == nil {
		return
	}
	a.session.cancel()
	a.session = nil
	a.controller.Close()
	a.samples.sent, a.samples.waiting = nil, nil // the next leader has seen none of them
	a.usage.resendAll()
	a.runner.PauseExpiry()
}

// send queues a message. A queue that is full belongs to a server that does not
// read; the session is given up rather than the loop held.
func (a *Agent) send(m *pb.AgentMessage) {
	if a.session == nil {
		return
	}
	select {
	case a.session.out <- m:
	default:
		a.config.Log.Warn("the server is not reading messages; reconnecting")
		a.dropSession()
	}
}

// silence is after how many heartbeats without a word a session is given up.
const silence = 5

func (a *Agent) heartbeat() {
	a.beat.Reset(a.heartbeatDelay())
	if a.session == nil {
		return
	}
	seq, ok := a.controller.Beat(a.config.Boottime(), a.config.Silence)
	if !ok {
		a.config.Log.Warn("the server is not responding; reconnecting")
		a.dropSession()
		return
	}
	a.session.beaten = a.config.Boottime()
	a.send(&pb.AgentMessage{Body: &pb.AgentMessage_Heartbeat{Heartbeat: &pb.Heartbeat{Seq: seq, WallMs: a.config.Now().UnixMilli(), Samples: a.samples.due(), Usage: a.usage.takePending(), Trusts: a.session.trusts}}})
}

func (a *Agent) acknowledged(s *session, ack *pb.HeartbeatAck) {
	s.pace = time.Duration(ack.GetPaceMs()) * time.Millisecond
	if skew := time.Duration(a.config.Now().UnixMilli()-ack.GetWallMs()) * time.Millisecond; ack.GetWallMs() != 0 && skew.Abs() > skewLimit && !s.skewed {
		s.skewed = true
		a.config.Log.Warn("clocks differ", "leader", skew.String())
	}
	if wanted := ack.GetTrusts(); len(wanted) > 0 && a.config.Trusts != nil {
		s.trusts = a.config.Trusts(wanted)
	}
	a.execute(a.controller.Acked(ack.GetSeq(), workload.Instant(ack.GetMarketMs()), workload.Instant(ack.GetWallMs()), a.reading()))
}

// pump sends the reports that are due; half of the queue stays for the rest.
func (a *Agent) pump() {
	s := a.session
	if s == nil {
		return
	}
	for _, r := range a.controller.Post(cap(s.out)/2 - len(s.out)) {
		a.send(&pb.AgentMessage{Body: &pb.AgentMessage_Event{Event: reportToProto(r)}})
	}
}

// skewLimit is how far the leader's clock may be from ours without a warning.
const skewLimit = 2 * time.Second
