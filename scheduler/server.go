// Package scheduler assembles a server: the replicated state and its history,
// the leader's duties, the agents' sessions, the policy store and the API. It
// wires and decides nothing: what is decided is in planner and decide, what a
// leader makes of it in desk, what is true in state.
package scheduler

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/reflection"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/api"
	"github.com/sluice-project/sluice/scheduler/api/web"
	"github.com/sluice-project/sluice/scheduler/books"
	"github.com/sluice-project/sluice/scheduler/books/trail"
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/config/etcd"
	"github.com/sluice-project/sluice/scheduler/feed"
	"github.com/sluice-project/sluice/scheduler/history"
	"github.com/sluice-project/sluice/scheduler/identity"
	"github.com/sluice-project/sluice/scheduler/ledger"
	"github.com/sluice-project/sluice/scheduler/login"
	"github.com/sluice-project/sluice/scheduler/notify"
	"github.com/sluice-project/sluice/scheduler/replica"
	"github.com/sluice-project/sluice/scheduler/seal"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/scheduler/tracing"
	"github.com/sluice-project/sluice/workload"
)

// Config says how a server runs. Addresses may have port 0; Server tells which
// ports it got.
type Config struct {
	ID  string // server name, see workload.ValidName
	Dir string // data directory, 0700

	GRPC, HTTP, Raft string // listen addresses
	// HTTPCert and HTTPKey are files for the page; empty: beyond loopback a certificate of
	// the cluster's authority is shown.
	HTTPCert, HTTPKey string
	// Metrics is one more, for metrics and health over TLS; empty: they are had at HTTP alone.
	Metrics   string
	Path      string // below which a proxy offers the page, REST and metrics; empty: /
	Advertise string // host by which others reach this server; default that of GRPC

	// CADir holds the authority, shared by the servers of a cluster; default
	// <Dir>/ca, made where Bootstrap is set and there is none.
	CADir     string
	Bootstrap bool
	Join      []string // gRPC addresses of servers to join
	JoinToken string   // for which one of them gives the authority, where there is none yet

	Login login.Config // provider at which people log in

	// Etcd names an etcd to use. Without endpoints one is embedded, which a
	// server with peers must not do: each would have a policy of its own.
	Etcd     etcd.Options
	Volatile bool // the data directory goes when the process does: no fsync of policy

	Clock  *MarketClock // default: the real clock
	Replay bool         // recorded feeds are shifted onto the market clock
	Held   bool         // decide nothing before Begin: who brings a fleet and its work in wants one first plan for all of it
	Timers replica.Timers
	// WriteDeadline bounds a write to the log; 3 s when zero. Tests of other things
	// than disks are patient.
	WriteDeadline time.Duration
	// Snapshots says when the log is folded; tests use low thresholds.
	Snapshots replica.Snapshots

	Notify *notify.Config // who is told what happens; nil: nobody
	Backup BackupPlan     // where the leader puts backups by itself; zero: nowhere

	// Demo says that nobody will go back to an older program or miss a backup: the newest
	// commands are used without a person's word.
	Demo bool

	Traces string // OpenTelemetry collector that is told what this server does; empty: none

	Postgres, PostgresPassword string // database that gets a copy of the books; empty: none

	Version string
	Fatal   func(error) // called once when this server cannot go on
	Log     *slog.Logger
}

// Server is one server. New makes it listen, Run works until its context ends,
// Close undoes New.
type Server struct {
	conf     Config
	log      *slog.Logger
	clock    *MarketClock
	machine  *machine
	replica  *replica.Replica
	history  *history.Log
	source   *etcd.Source
	store    *etcd.Source // the same, nil where this server embeds it
	policy   *policyKeeper
	poller   *feed.Poller
	hub      *hub
	plans    plans
	arrivals arrivals
	visits   visits
	entry    chan struct{} // held by each node that registers
	progress progressBook
	copier   copier
	usage    usageBook
	heard    heard // of the leader, while another server leads
	guard    *identity.Guard
	trust    identity.Trust
	ca       *identity.CA
	cred     *identity.Credential
	planKey  atomic.Pointer[identity.PlanKey]
	leaving  atomic.Bool // the authority's key, to other servers
	seal     seal.Key
	login    *login.Provider // nil: none

	grpcListener, httpListener net.Listener
	page                       net.Listener // over httpListener: with TLS beyond loopback
	grpc                       *grpc.Server
	http                       *http.Server
	scrapeListener             net.Listener
	scrape                     *http.Server // nil where Config.Metrics is empty
	peers                      peerConns
	metrics                    *api.Metrics
	traces                     *tracing.Tracer // nil: nobody asked for them
	operator                   api.Operator
	restored                   chan struct{} // has room for one: a snapshot came from another server
	restores                   atomic.Uint64 // how many did

	schema  atomic.Int32 // newest version of commands that this server reads; a test makes it an older one
	joining sync.Mutex   // held while a server is taken in or the agreed version rises
	behind  []string     // servers that are not known to read as much; under mu

	caughtUp atomic.Bool // once since the start: see watchStart

	wall  wallWatch
	begun chan struct{} // closed when rounds may be decided

	mu     sync.Mutex
	feeds  feedFaults
	round_ api.RoundInfo

	backupMark  backupMark
	backupFault backupFault

	undo []func() error // in order of making; Close runs them in reverse
}

// New builds a server and makes it listen. When it fails, what it had made is
// undone.
func New(conf Config) (s *Server, err error) {
	if conf.Log == nil {
		conf.Log = slog.New(slog.DiscardHandler)
	}
	if conf.Fatal == nil {
		conf.Fatal = func(error) {}
	}
	if conf.Clock == nil {
		conf.Clock = NewMarketClock(Wall(), 1)
	}
	if len(conf.Join) > 0 && len(conf.Etcd.Endpoints) == 0 {
		return nil, workload.Errorf(workload.Invalid, "a server with peers needs an etcd that all of them use").
			Hint("give --etcd-endpoints; only a lone server may embed etcd")
	}
	s = &Server{
		conf:     conf,
		log:      conf.Log,
		clock:    conf.Clock,
		poller:   &feed.Poller{Replay: conf.Replay},
		hub:      newHub(),
		arrivals: arrivals{waiting: make(chan struct{}, 1)},
		entry:    make(chan struct{}, registrations),
		restored: make(chan struct{}, 1),
		wall:     wallWatch{read: readClocks},
		begun:    make(chan struct{}),
	}
	s.schema.Store(state.SchemaVersion)
	if !conf.Held {
		s.Begin()
	}
	made := s
	defer func() {
		if err != nil {
			err = errors.Join(err, made.Close())
			s = nil
		}
	}()
	if s.login, err = login.New(conf.Login); err != nil {
		return nil, err
	}
	if s.traces, err = tracing.New(context.Background(), conf.Traces, conf.ID, conf.Version, conf.Log); err != nil {
		return nil, err
	}
	s.onClose(s.traces.Close)
	if err := os.MkdirAll(conf.Dir, 0o700); err != nil {
		return nil, workload.Errorf(workload.Invalid, "data directory: %w", err)
	}
	if s.backupMark, err = readBackupMark(conf.Dir); err != nil {
		s.log.Warn("the date of the last backup cannot be read", "err", err)
	}
	if err := s.openIdentity(); err != nil {
		return nil, err
	}
	if err := s.copier.open(conf, s.trust.Cluster); err != nil {
		return nil, err
	}
	// etcd takes longest to start and nothing below needs it.
	store := make(chan error, 1)
	go func() { store <- s.openPolicy() }()
	err = s.openReplica()
	if err := errors.Join(err, <-store); err != nil {
		return nil, err
	}
	s.policy = newPolicyKeeper(s.source, s.machine, s.Propose, s.log)
	return s, s.openListeners()
}

func (s *Server) onClose(f func() error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.undo = append(s.undo, f)
}

// Close undoes New, last thing first.
func (s *Server) Close() error {
	s.mu.Lock()
	undo := s.undo
	s.undo = nil
	s.mu.Unlock()
	var errs []error
	for i := len(undo) - 1; i >= 0; i-- {
		errs = append(errs, undo[i]())
	}
	return errors.Join(errs...)
}

func entropy(n int) string {
	b := make([]byte, n)
	rand.Read(b) // never fails
	return hex.EncodeToString(b)
}

// storeTimeout bounds a call to etcd. A command line asks three servers in turn
// before it gives up, which shall not keep a person for more than five seconds;
// a write that was late all the same may be made again.
// An embedded etcd is the only one there is, on a disk that may be slow.
const (
	storeTimeout    = 1200 * time.Millisecond
	embeddedTimeout = 8 * time.Second
)

func (s *Server) openPolicy() error {
	opts := s.conf.Etcd
	if len(opts.Endpoints) == 0 {
		embedded, err := etcd.Embed(filepath.Join(s.conf.Dir, "etcd"), etcd.EmbedOptions{Volatile: s.conf.Volatile})
		if err != nil {
			return err
		}
		s.onClose(embedded.Close)
		opts.Endpoints = []string{embedded.Endpoint()}
		opts.Timeout = cmp.Or(opts.Timeout, embeddedTimeout)
	}
	opts.Timeout = cmp.Or(opts.Timeout, storeTimeout)
	opts.Logged = s.loggedPolicy
	source, err := etcd.Dial(opts)
	if err != nil {
		return err
	}
	s.onClose(source.Close)
	s.source = source
	if len(s.conf.Etcd.Endpoints) > 0 {
		s.store = source
	}
	return nil
}

func (s *Server) openReplica() error {
	var err error
	if s.history, err = history.Open(filepath.Join(s.conf.Dir, "history")); err != nil {
		return err
	}
	s.onClose(s.history.Close)
	s.machine = newMachine(s.conf.ID, s.history, s.conf.Fatal)
	if s.machine.books, err = books.Open(filepath.Join(s.conf.Dir, "books")); err != nil {
		return err
	}
	s.onClose(s.machine.books.Close)
	if s.machine.trail, err = trail.Open(filepath.Join(s.conf.Dir, "books")); err != nil {
		return err
	}
	s.onClose(s.machine.trail.Close)
	s.machine.enterBooks(ledger.Told{})
	s.guard = &identity.Guard{Trust: s.trust, Tokens: tokenStore{s.machine, &s.caughtUp}}
	if err := s.mayBootstrap(); err != nil {
		return err
	}
	listener, err := net.Listen("tcp", s.conf.Raft)
	if err != nil {
		return portError("raft", "--raft", s.conf.Raft, err)
	}
	s.replica, err = replica.Open(replica.Config{
		ID: s.conf.ID, Dir: s.raftDir(), Machine: s.machine, Listener: listener,
		Advertise: s.advertise(listener), TLS: identity.RaftTLS(s.cred), Timers: s.conf.Timers, WriteDeadline: s.conf.WriteDeadline, Bootstrap: s.conf.Bootstrap,
		Forwarder: (*forwarder)(s), Admit: s.admit, Fatal: s.conf.Fatal, OnRestore: s.onRestore, Snapshots: s.conf.Snapshots, AtLeast: s.history.Head().Index, Logger: s.log,
	})
	if err != nil {
		return err
	}
	s.onClose(s.replica.Close)
	if s.conf.Bootstrap {
		return s.noteBegun()
	}
	return nil
}

func (s *Server) onRestore(uint64) {
	s.restores.Add(1)
	select {
	case s.restored <- struct{}{}:
	default:
	}
}

// advertise is how others reach a listener.
func (s *Server) advertise(l net.Listener) string {
	host, port, err := net.SplitHostPort(l.Addr().String())
	if err != nil {
		return l.Addr().String()
	}
	if s.conf.Advertise != "" {
		host = s.conf.Advertise
	}
	return net.JoinHostPort(host, port)
}

func portError(what, flag, addr string, err error) error {
	return workload.Errorf(workload.Unavailable, "cannot listen for %s on %s: %w", what, addr, err).
		Hint("another process may use the port; choose another with %s", flag)
}

func (s *Server) openListeners() error {
	var err error
	if s.grpcListener, err = net.Listen("tcp", s.conf.GRPC); err != nil {
		return portError("gRPC", "--grpc", s.conf.GRPC, err)
	}
	s.onClose(closer(s.grpcListener))
	if err := s.openPage(); err != nil {
		return err
	}
	s.metrics = api.NewMetrics((*core)(s), s.hub.connected)
	s.metrics.Tell(s.host)
	s.operator = api.NewOperator((*core)(s), s.log)
	traced := s.traces.ServerOptions()
	s.grpc = grpc.NewServer(slices.Concat(api.ServerOptions(s.guard), traced, []grpc.ServerOption{grpc.Creds(newAdmission(credentials.NewTLS(identity.ListenTLS(s.cred)), &s.guard.Held))})...)
	sluicev1.RegisterOperatorServer(s.grpc, s.operator)
	sluicev1.RegisterAgentServiceServer(s.grpc, &agents{s: s})
	sluicev1.RegisterClusterServer(s.grpc, &clusterService{s: s})
	sluicev1.RegisterPeerServer(s.grpc, &peer{s: s})
	reflection.Register(s.grpc)
	path, err := api.CleanPath(s.conf.Path)
	if err != nil {
		return err
	}
	handler, err := api.NewHandler(api.Options{Operator: s.operator, Cluster: &clusterService{s: s}, Guard: s.guard, Core: (*core)(s), Dist: web.Dist(), Metrics: s.metrics, Log: s.log, Path: path, Server: traced})
	if err != nil {
		return err
	}
	s.onClose(handler.Close)
	s.http = api.NewServer(handler, s.log)
	return s.openScrapes(handler)
}

// closer closes a listener that a server may have closed already.
func closer(l net.Listener) func() error {
	return func() error {
		if err := l.Close(); !errors.Is(err, net.ErrClosed) {
			return err
		}
		return nil
	}
}

// Run serves until ctx ends or a part fails.
func (s *Server) Run(ctx context.Context) error {
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return s.grpc.Serve(s.grpcListener) })
	g.Go(s.servePage)
	g.Go(s.serveScrapes)
	g.Go(func() error { return s.follow(ctx) })
	g.Go(func() error { return s.enter(ctx) })
	g.Go(func() error { return s.keepHistory(ctx) })
	g.Go(func() error { return s.keepBooks(ctx) })
	g.Go(func() error { return s.copyBooks(ctx) })
	g.Go(func() error { return s.operator.Record(ctx) })
	g.Go(func() error { return s.compareStates(ctx) })
	g.Go(func() error { return s.watchWall(ctx) })
	g.Go(func() error { return s.watchStore(ctx) })
	g.Go(func() error { return s.watchStart(ctx) })
	g.Go(func() error { return s.keepCertificate(ctx) })
	g.Go(func() error { return s.guard.Watch(ctx) })
	g.Go(func() error { return s.keepAuthority(ctx) })
	g.Go(func() error {
		<-ctx.Done()
		s.grpc.Stop()
		return errors.Join(s.http.Close(), s.closeScrapes())
	})
	err := g.Wait()
	s.peers.close()
	if errors.Is(err, context.Canceled) {
		return nil
	}
	return err
}

// Ready waits until a leader is known and its policy and first state are here.
func (s *Server) Ready(ctx context.Context) error {
	for {
		changed := s.machine.Changed()
		if leader, ok := s.replica.Leader(); ok && s.machine.View().Servers[leader.ID].ID != "" {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("waiting for a leader: %w", ctx.Err())
		case <-changed:
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// GRPCAddr and HTTPAddr are where the server listens, CA its authority's file.
func (s *Server) GRPCAddr() string { return s.grpcListener.Addr().String() }
func (s *Server) HTTPAddr() string { return s.httpListener.Addr().String() }
func (s *Server) CAPEM() []byte    { return s.trust.PEM() }

func (s *Server) announcement() *state.ServerAnnounced {
	raft := ""
	for _, m := range s.replica.Servers() {
		if m.ID == s.conf.ID {
			raft = m.Address
		}
	}
	return &state.ServerAnnounced{ID: s.conf.ID, GRPC: s.advertise(s.grpcListener), HTTP: s.httpListener.Addr().String(), Raft: raft}
}

// leads reports whether this server leads and has taken up its duties.
func (s *Server) leads() bool { return s.hub.leads() && s.replica.IsLeader() }

// leaderGRPC is where the leader's gRPC listens, or "".
func (s *Server) leaderGRPC() string {
	leader, ok := s.replica.Leader()
	if !ok {
		return ""
	}
	return s.machine.View().Servers[leader.ID].GRPC
}

// tokenStore looks people's tokens up in the state.
type tokenStore struct {
	m        *machine
	caughtUp *atomic.Bool
}

// Waiting is why a token may not be known here yet.
func (t tokenStore) Waiting() error {
	if t.m.View().Index == 0 {
		return workload.Errorf(workload.Unavailable, "this server has no state yet: it is not in the group, or was not sent anything").
			Hint("ask another server")
	}
	if !t.caughtUp.Load() {
		return workload.Errorf(workload.Unavailable, "this server has just started and does not know the newest state yet").
			Hint("try again, or another server")
	}
	return nil
}

// Bearer returns the record of a token's id.
func (t tokenStore) Bearer(id string) (identity.BearerRecord, bool) {
	b, ok := t.m.View().Bearers[id]
	rec := identity.BearerRecord{ID: b.ID, HashSHA256: b.Hash, Name: b.Name, CreatedAt: int64(b.Created), ExpiresAt: int64(b.Expires), Tenant: b.Tenant, Login: b.Login, Groups: b.Groups}
	for _, r := range b.Roles {
		rec.Roles = append(rec.Roles, identity.Role(r))
	}
	return rec, ok
}

// Policy is the one in force, with its bindings of people to roles.
func (t tokenStore) Policy() *config.Set { return t.m.View().Acted() }

// WaitFor waits until the state satisfies a condition.
func (s *Server) WaitFor(ctx context.Context, ok func(*state.View) bool) error {
	for {
		changed := s.machine.Changed()
		if ok(s.machine.View()) {
			return nil
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-changed:
		}
	}
}

// PolicySource is where this server keeps the policy.
func (s *Server) PolicySource() config.Source { return s.source }

// MarketNow is the market clock.
func (s *Server) MarketNow() workload.Instant { return s.marketNow(s.machine.View()) }

// HasPeople reports whether anybody has a token, HasJobs whether any job was
// ever submitted.
func (s *Server) HasPeople() bool { return len(s.machine.View().Bearers) > 0 }
func (s *Server) HasJobs() bool   { return s.machine.View().NextJob > 1 }

// Begin lets a server that was made Held decide. It is called once.
func (s *Server) Begin() { close(s.begun) }
