// Package sessions is the part of a server that talks to nodes. It holds each agent's session with
// the leader, sends plans and commits reports.
package sessions

import (
	"context"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/auth/seal"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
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
	ServerAddresses() []string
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
	Touched func() []workload.NodeID                          // It lists the nodes whose plans changed since the last call.
	Count   func(before uint64, events []state.WorkloadEvent) // It receives the committed events.
}

// registrations is how many nodes register at once; their commands share entries of the log.
const registrations = 64

// Service holds the sessions, and the data that the leader gets only from them.
type Service struct {
	part.Env
	conf        Config
	group       Group
	hub         *hub
	plans       plans
	execs       execSessions
	streams     identity.Limits
	signals     identity.Turns
	registering chan struct{} // This semaphore bounds concurrent registrations.
	progress    progressStore
	usage       usageStore
	replicas    replicaStore
	liveCache   liveCache // Only a follower uses it.
}

// New returns a service without sessions.
func New(env part.Env, conf Config, group Group) *Service {
	return &Service{Env: env, conf: conf, group: group, hub: newHub(env.Clock.Steady), registering: make(chan struct{}, registrations)}
}

// Open admits agents at the start of a term. It drops older reports, as agents resend everything to a new leader.
func (s *Service) Open() {
	s.progress.reset()
	s.usage.reset()
	s.replicas.reset()
	s.hub.lead()
}

// Close ends all sessions at the end of a term.
func (s *Service) Close() { s.hub.depose() }

// Lead sends plans during a term.
func (s *Service) Lead(ctx context.Context) error { return s.dispatch(ctx) }

// AddStatus adds live data to the server's description, if the request asks for it.
func (s *Service) AddStatus(_ context.Context, r *sluicev1.DescribeRequest, d *sluicev1.DescribeResponse) {
	if r.GetLive() {
		d.Live = s.addRuns(s.hub.live())
	}
}

// Connected counts the sessions.
func (s *Service) Connected() int { return s.hub.connected() }

// Clocks lists the nodes' wall clocks as differences from this server's.
func (s *Service) Clocks() map[workload.NodeID]time.Duration { return s.hub.clocks() }

// Sample is the newest measurement of a device.
func (s *Service) Sample(id workload.DeviceID) (workload.Sample, bool) {
	if !s.hub.leads() {
		return s.liveCache.sample(s.fetchLive, id)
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
		return s.liveCache.lastHeard(s.fetchLive, id)
	}
	return s.hub.lastHeard(id)
}
