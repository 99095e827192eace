// Package sessions is the part of a server that talks to nodes: it holds each agent's session
// with the leader, sends plans, commits reports, and concludes from silence.
package sessions

import (
	"context"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/identity"
	"github.com/sluice-project/sluice/scheduler/part"
	"github.com/sluice-project/sluice/scheduler/seal"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"

	"google.golang.org/grpc"
)

// Group is what the sessions need of the cluster.
type Group interface {
	part.Log
	Leads() bool
	FindLeader(ctx context.Context) (elsewhere string, here bool)
	AwaitLeader(ctx context.Context)
	AskLeader(context.Context, *sluicev1.DescribeRequest, ...grpc.CallOption) *sluicev1.DescribeResponse
	LeaderAddress() string
	Dial(addr string) (*grpc.ClientConn, error)
}

// Keys sign plans and open the secrets of jobs.
type Keys interface {
	PlanKey() *identity.PlanKey
	Trust() identity.Trust
	Seal() seal.Key
}

// Config joins the sessions to the rest of a server.
type Config struct {
	Keys    Keys
	Touched func() []workload.NodeID                          // the nodes whose plans have changed since the last call
	Count   func(before uint64, events []state.WorkloadEvent) // hears of events that were committed
}

// registrations is how many nodes register at once; their commands share entries of the log.
const registrations = 64

// Service holds the sessions, and what the leader knows by them alone.
type Service struct {
	part.Env
	conf     Config
	group    Group
	hub      *hub
	plans    plans
	visits   visits
	entry    chan struct{} // held by each node that registers
	progress progressBook
	usage    usageBook
	heard    heard // of the leader, while another server leads
}

// New makes the part.
func New(env part.Env, conf Config, group Group) *Service {
	return &Service{Env: env, conf: conf, group: group, hub: newHub(env.Clock.Steady), entry: make(chan struct{}, registrations)}
}

// Open lets agents in as a term begins. They tell a new leader all, so that older news goes.
func (s *Service) Open() {
	s.progress.forget()
	s.usage.forget()
	s.hub.lead()
}

// Close ends all sessions with the term.
func (s *Service) Close() { s.hub.depose() }

// Lead sends plans, and has the log know silence, checkpoints and measured draws.
func (s *Service) Lead(ctx context.Context) error {
	return part.Run(ctx, s.dispatch, s.watchLiveness, s.recordSaves, s.recordDraws, s.avoidFailures)
}

// Tell adds to a server's description.
func (s *Service) Tell(_ context.Context, r *sluicev1.DescribeRequest, d *sluicev1.DescribeResponse) {
	if r.GetLive() {
		d.Live = s.tellRuns(s.hub.live())
	}
}

// Connected counts the sessions.
func (s *Service) Connected() int { return s.hub.connected() }

// Clocks lists the nodes' wall clocks as differences from this server's.
func (s *Service) Clocks() map[workload.NodeID]time.Duration { return s.hub.clocks() }

// Sample is the newest measurement of a device.
func (s *Service) Sample(id workload.DeviceID) (workload.Sample, bool) {
	if !s.hub.leads() {
		return s.heard.sample(s.askLive, id)
	}
	return s.hub.sample(id)
}

// Benchmarks lists what a device was seen to do, the newest first.
func (s *Service) Benchmarks(id workload.DeviceID) []workload.Benchmark {
	return s.hub.deviceBenchmarks(id)
}

// LastSeen is when a node was last heard.
func (s *Service) LastSeen(id workload.NodeID) (time.Time, bool) {
	if !s.hub.leads() {
		return s.heard.lastHeard(s.askLive, id)
	}
	return s.hub.lastHeard(id)
}
