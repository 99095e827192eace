package api

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/api/metrics"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/auth/login"
	"github.com/sluice-project/sluice/scheduler/auth/seal"
	"github.com/sluice-project/sluice/scheduler/connect/feed"
	"github.com/sluice-project/sluice/scheduler/connect/notify"
	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/decide/verify"
	"github.com/sluice-project/sluice/scheduler/decision/planner"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/model/tariff"
	"github.com/sluice-project/sluice/scheduler/parts/alarms"
	"github.com/sluice-project/sluice/scheduler/parts/metering"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/parts/record"
	"github.com/sluice-project/sluice/scheduler/parts/rounds"
	"github.com/sluice-project/sluice/scheduler/parts/sessions"
	"github.com/sluice-project/sluice/scheduler/parts/trends"
	"github.com/sluice-project/sluice/scheduler/parts/whatif"
	"github.com/sluice-project/sluice/scheduler/report/audit"
	"github.com/sluice-project/sluice/scheduler/report/ranking"
	"github.com/sluice-project/sluice/scheduler/store/books"
	"github.com/sluice-project/sluice/scheduler/store/books/power"
	"github.com/sluice-project/sluice/scheduler/store/books/trail"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/checkpoint"
)

// policyText is a small hall. KAS nets most at first; RVN pays a little less.
const policyText = `kind: Cluster
name: default
currency: USD
---
kind: Site
name: hall-1
zone: UTC
power: {cap: 3kW, cooling: {pue: 1.04}}
tariff: flat
---
kind: Tariff
name: flat
currency: USD
bands: [{price: 0.1 USD/kWh}]
---
kind: Coin
name: KAS
algorithm: kheavyhash
hashprice: {feed: kas}
risk: {haircut: 4%}
---
kind: Coin
name: RVN
algorithm: kawpow
hashprice: {feed: rvn}
---
kind: Feed
name: kas
sources: [{value: "0.00287"}]
unit: USD/MH/day
---
kind: Feed
name: rvn
sources: [{value: "0.0250"}]
unit: USD/MH/day
---
kind: Pool
name: kas-pool
coin: KAS
endpoints: [stratum+tcp://a.example:3333]
scheme: PPS
wallet: kas
---
kind: Pool
name: rvn-pool
coin: RVN
endpoints: [stratum+tcp://a.example:3334]
scheme: PPS
wallet: rvn
---
kind: Wallet
name: kas
coin: KAS
address: kaspa-example
---
kind: Wallet
name: rvn
coin: RVN
address: rvn-example
---
kind: Miner
name: practice
algorithms: [kheavyhash, kawpow]
devices: [sim]
args: ["-o", "{pool.endpoint}"]
---
kind: DeviceProfile
model: RTX 3080
modes:
  - {algorithm: kheavyhash, hashrate: 612MH/s, power: 279W}
  - {algorithm: kawpow, hashrate: 46.4MH/s, power: 279W}
training: {speed: 1.0, power: 300W}
idle: 22W
switch: {warmup: 5m}
---
kind: Tenant
name: research
borrow: 8 GPU
users: [{name: alice, account: alice-hpc}]
`

const start = workload.Instant(1_790_000_000_000 - 1_790_000_000_000%workload.HourMillis)

// fake is a server of one: the real state, ledger, feeds and decision, without
// log and network.
type fake struct {
	listedCoins []ranking.Listed

	t testing.TB

	mu      sync.Mutex
	state   *state.State
	changed chan struct{}
	now     workload.Instant
	round   rounds.Info
	poller  feed.Poller
	source  *memorySource
	books   *books.Books
	trail   *trail.Trail
	power   *power.Record

	// Faults to be set by tests.
	proposeErr error
	leader     string
	logErr     error
	verifyErr  error
	newer      *state.State // what CaughtUp brings
	behind     error        // of CaughtUp
	samples    map[workload.DeviceID]workload.Sample
	benchmarks map[workload.DeviceID][]workload.Benchmark
	progress   map[workload.JobID]checkpoint.Progress
	usage      map[workload.JobID]workload.Usage
	pulls      map[workload.JobID][]workload.ImagePull
	issued     []string
	invalid    []config.Issue
	feedFaults []*sluicev1.FeedFault
	visits     []*sluicev1.Visit
	stopped    string
}

func newFake(t testing.TB) *fake {
	f := &fake{t: t, state: state.New(), changed: make(chan struct{}), now: start, leader: "s1", samples: map[workload.DeviceID]workload.Sample{}}
	docs, err := config.Parse("policy.yaml", []byte(policyText))
	if err != nil {
		t.Fatal(err)
	}
	if issues := config.Validate(config.NewSet(docs...)); len(issues) > 0 {
		t.Fatal(issues)
	}
	f.source = &memorySource{f: f, revision: 100, set: config.NewSet()}
	edits := make([]config.Edit, len(docs))
	for i := range docs {
		edits[i].Put = &docs[i]
	}
	for i := range 2 {
		f.register(fmt.Sprintf("n%02d", i+1))
	}
	if _, err := f.source.Apply(t.Context(), config.Batch{Edits: edits}, config.AnyRevision); err != nil {
		t.Fatal(err)
	}
	return f
}

func (f *fake) register(name string) {
	n := workload.NodeID(name)
	c := &state.NodeRegistered{Node: n, Site: "hall-1", Boot: "b1", Instance: "i1", Version: "test", Address: "192.0.2.1", Sim: true}
	for slot := range 4 {
		id := workload.NewDeviceID(n, slot)
		c.Devices = append(c.Devices, workload.Device{ID: id, UUID: "sim-" + string(id), Kind: workload.GPU, Model: "RTX 3080", Memory: 10 << 30, Driver: "sim", Sim: true, Health: workload.Healthy})
	}
	f.must(state.Command{Node: c})
}

func (f *fake) must(c state.Command) state.Result {
	f.t.Helper()
	_, r, err := f.Propose(context.Background(), c)
	if err != nil {
		f.t.Fatal(err)
	}
	return r
}

// observe reads the feeds and tariffs as the leader does.
func (f *fake) observe() {
	v := f.View()
	q := &state.QuotesObserved{Energy: map[workload.SiteName][]ledger.Step{}}
	for _, r := range f.poller.Poll(context.Background(), v.Policy, f.now) {
		if r.Err != nil {
			f.t.Fatal(r.Err)
		}
		q.Observations = append(q.Observations, r.Observation)
	}
	for d := range v.Policy.OfKind(config.KindSite) {
		site := workload.SiteName(d.Name)
		q.Energy[site] = tariff.Steps(v.Effective(), v.Quotes, site, f.now, f.now)
	}
	f.must(state.Command{Quotes: q})
}

// decide makes a round and commits what changes.
func (f *fake) decide() {
	v := f.View()
	r, _ := planner.Compose(v, v.Policy, f.now, workload.InstantOf(time.Now())).Decide(nil, decide.Budget{})
	if err := verify.Verify(&r.Board.Problem, &r.Result); err != nil {
		f.t.Fatal(err)
	}
	plan, some := r.Plan()
	plan.Micros = 1234
	f.mu.Lock()
	f.round = rounds.Info{Round: r, Micros: 1234}
	f.mu.Unlock()
	if some {
		f.must(state.Command{Plan: &plan})
	}
}

// settle lets the agents do what they were ordered to.
func (f *fake) settle() {
	for range 3 {
		v := f.View()
		for _, id := range v.DeviceIDs() {
			d := v.Devices.At(id)
			if d.Settled() || d.Use.Kind == workload.Unknown {
				continue
			}
			e := state.WorkloadEvent{Kind: state.EventStarted, Device: id, Epoch: d.Epoch, Pid: 4242}
			if d.Assigned.Kind == workload.Training {
				j := v.Jobs.At(d.Assigned.Job)
				a, _ := j.Current()
				e.Job, e.Attempt = j.ID, a.Number
				if a.Phase == workload.Reserved {
					e.Kind = state.EventFreed
				}
			} else if d.Assigned.Kind == workload.Parked {
				e.Kind = state.EventFreed
			}
			f.event(e)
		}
	}
}

func (f *fake) event(e state.WorkloadEvent) {
	node := e.Device.Node()
	e.Seq = f.View().Nodes.At(node).LastSeq + 1
	f.must(state.Command{Events: &state.WorkloadsReported{Node: node, Events: []state.WorkloadEvent{e}}})
}

// work is a whole turn: prices, decision, agents.
func (f *fake) work() {
	f.observe()
	f.decide()
	f.settle()
}

func (f *fake) advance(d time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.now = f.now.Add(d)
}

func (f *fake) bytes() []byte {
	f.mu.Lock()
	defer f.mu.Unlock()
	var b bytes.Buffer
	if err := f.state.Save(&b); err != nil {
		f.t.Fatal(err)
	}
	return b.Bytes()
}

func (f *fake) View() *state.View {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.state.View()
}

func (f *fake) Changed() <-chan struct{} {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.changed
}

func (f *fake) LoggedBook(use func(*ledger.Book)) { f.Book(use) }

func (f *fake) Book(use func(*ledger.Book)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	use(f.state.Book)
}

func (f *fake) Propose(_ context.Context, c state.Command) (uint64, state.Result, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.proposeErr != nil {
		return 0, state.Result{}, f.proposeErr
	}
	c.Version, c.At, c.Wall = state.SchemaVersion, f.now, workload.InstantOf(time.Now())
	data, err := state.Encode(c)
	if err != nil {
		return 0, state.Result{}, err
	}
	if c, err = state.Decode(data); err != nil {
		return 0, state.Result{}, err
	}
	tell := audit.Watch(f.state, c)
	r := f.state.Apply(f.state.Index+1, c)
	if f.trail != nil {
		f.trail.Applied(f.state.Index, tell(r))
	}
	close(f.changed)
	f.changed = make(chan struct{})
	return f.state.Index, r, r.Err()
}

func (f *fake) WaitApplied(context.Context, uint64) error { return nil }

func (f *fake) CaughtUp(context.Context) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.newer != nil {
		f.state = f.newer
	}
	return f.behind
}

func (f *fake) Wall() workload.Instant { return part.Wall() }

func (f *fake) Market() (workload.Instant, int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.now, 60
}

func (f *fake) Policy() config.Source { return f.source }

func (f *fake) PolicyState() (workload.Condition, time.Duration, []config.Issue) {
	return workload.Condition{State: workload.ConditionOK}, time.Second, f.invalid
}
func (f *fake) FeedFaults(context.Context) []*sluicev1.FeedFault { return f.feedFaults }
func (f *fake) ListCoins(context.Context, config.Prices, bool) ([]ranking.Listed, error) {
	return f.listedCoins, nil
}

func (f *fake) ReadFeed(context.Context, string) (*sluicev1.FeedSeries, error) {
	return &sluicev1.FeedSeries{}, nil
}
func (f *fake) ReadAhead(set *config.Set, at workload.Instant) []feed.Reading {
	return f.poller.Ahead(set, at)
}

func (f *fake) Group(context.Context) part.Group {
	return part.Group{Cluster: "test", Version: "v0", Self: "s1", Leader: f.leader, Term: 3, LogIndex: f.View().Index,
		Servers: []part.GroupServer{{ID: "s1", Address: "192.0.2.9:7070", State: "leader", Voter: true}}}
}

func (f *fake) Round() rounds.Info {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.round
}

func (f *fake) Benchmarks(id workload.DeviceID) []workload.Benchmark { return f.benchmarks[id] }

func (f *fake) Sample(id workload.DeviceID) (workload.Sample, bool) {
	s, ok := f.samples[id]
	return s, ok
}

func (f *fake) Progress(id workload.JobID) (*checkpoint.Progress, []workload.ImagePull) {
	if p, ok := f.progress[id]; ok {
		return &p, f.pulls[id]
	}
	return nil, f.pulls[id]
}

func (f *fake) Usage(id workload.JobID) (workload.Usage, bool) {
	u, ok := f.usage[id]
	return u, ok
}

func (f *fake) LastSeen(workload.NodeID) (time.Time, bool) { return time.UnixMilli(77), true }

func (f *fake) JobLog(_ context.Context, job workload.JobID, req *sluicev1.JobLogsRequest, send func([]byte, int64) error) error {
	if f.logErr != nil {
		return f.logErr
	}
	return send(bytes.Repeat([]byte("x"), 100<<10)[req.GetOffset():], req.GetOffset())
}

// Visit is answered by an agent that reaches a process with each signal, and gives a
// command its own input back.
func (f *fake) Visit(context.Context, workload.NodeID) (sessions.ExecStream, func(), error) {
	return &visited{f: f}, func() {}, nil
}

type visited struct {
	f     *fake
	first *sluicev1.Visit
}

func (v *visited) Send(m *sluicev1.Visit) error {
	if v.first == nil {
		v.first = m
		v.f.mu.Lock()
		v.f.visits = append(v.f.visits, m)
		v.f.mu.Unlock()
	}
	return nil
}

func (v *visited) Recv() (*sluicev1.VisitReply, error) {
	end := &sluicev1.VisitEnd{Reached: 1, Code: 7}
	for _, id := range v.first.GetTend().GetDevices() {
		end.Tended = append(end.Tended, &sluicev1.TendedDevice{Id: id})
	}
	return &sluicev1.VisitReply{Body: &sluicev1.VisitReply_End{End: end}}, nil
}

func (f *fake) Leader(ctx context.Context) (context.Context, sluicev1.OperatorClient, bool) {
	return ctx, nil, false
}

func (f *fake) AwaitLeader(context.Context) {}

func (f *fake) IssueToken(_ context.Context, r part.TokenRequest) (string, error) {
	f.issued = append(f.issued, fmt.Sprintf("%s %s %v %s by %s", r.Kind, r.Name, r.Roles, r.TTL, r.By))
	return "secret", nil
}

func (f *fake) Login() *login.Provider { return nil }
func (f *fake) IssueLogin(context.Context, login.Person) (string, workload.Instant, error) {
	return "", 0, nil
}

func (f *fake) RedeemLink(context.Context, string) (string, workload.Instant, error) {
	return "", 0, state.ErrLinkUsed()
}

func (f *fake) Seal() seal.Key { return seal.NewKey(bytes.Repeat([]byte{7}, 32)) }

func (f *fake) BackupsOf(context.Context, workload.TenantName) *sluicev1.TenantBackups { return nil }

func (f *fake) VerifyHistory(context.Context) (record.Verification, error) {
	return record.Verification{OK: true, Entries: 7, ToIndex: f.View().Index, Head: "abc", Text: "agrees", DeviceMillis: 5, Net: 6}, f.verifyErr
}

// memorySource stores policy as etcd would, and puts it in force at once.
type memorySource struct {
	f        *fake
	revision int64
	set      *config.Set
	down     bool
	frozen   bool // stored, but not put in force
	comment  string
	foreseen *config.Foreseen
	versions map[config.Key][]config.Version
}

func (s *memorySource) Load(context.Context) (config.Snapshot, error) { return config.Snapshot{}, nil }
func (s *memorySource) Watch(context.Context, int64) <-chan config.Snapshot {
	return nil
}
func (s *memorySource) History(_ context.Context, key config.Key) ([]config.Version, error) {
	return s.versions[key], nil
}

func (s *memorySource) Apply(_ context.Context, b config.Batch, check int64) (int64, error) {
	switch {
	case s.down:
		return 0, workload.Errorf(workload.Unavailable, "the policy store does not answer")
	case check != config.AnyRevision && check != s.revision:
		return 0, workload.Errorf(workload.Conflict, "the policy is at revision %d, not %d", s.revision, check)
	}
	set := s.set.With(b.Edits...)
	if issues := config.Validate(set); len(issues) > 0 {
		return 0, workload.Errorf(workload.Invalid, "%s", issues[0])
	}
	s.set, s.comment, s.foreseen = set, b.Actor+": "+b.Comment, b.Foreseen
	s.revision++
	if !s.frozen {
		s.f.must(state.Command{Policy: &state.PolicyChanged{Revision: s.revision, Documents: set}})
	}
	return s.revision, nil
}

func quiet() *slog.Logger { return slog.New(slog.DiscardHandler) }

// as is a context in which a person with roles calls.
func as(t testing.TB, name string, roles ...identity.Role) context.Context {
	return identity.WithCaller(t.Context(), identity.Caller{Name: name, Roles: roles, TokenID: "t"})
}

// working returns a fleet that mines, and its operator.
func working(t testing.TB) (*fake, sluicev1.OperatorServer) {
	f := newFake(t)
	f.work()
	f.advance(15 * time.Minute) // beyond the minimum dwell
	return f, NewOperator(f.core(), quiet())
}

// core has the fake stand in for every part.
func (f *fake) core() Core {
	page := func() string { return "https://sluice.example.org/" }
	receivers := alarms.NewReceivers("test", f, f, part.Fixed(&notify.Config{}), page, page)
	return Core{f, f, f, f, f, f, f, f, nil, whatif.New(f), metering.NewRecorder(f, quiet()), &trends.Recorder{}, reports{}, f, fakeStore{}, receivers, nil, page}
}

type fakeStore struct{ Data }

func (fakeStore) SaveSet(_ context.Context, set state.SetName, _ func(func(io.Reader) error) error) (*sluicev1.DataSet, error) {
	return &sluicev1.DataSet{Name: set.Name}, nil
}

func (f *fake) CheckCode(context.Context, *state.View, string, string, workload.TenantName) error {
	return nil
}

func newMetrics(core Core, conf metrics.Config) *metrics.Metrics {
	conf.Incidents = NewOperator(core, quiet()).Incidents
	conf.Summary, conf.Services = core.Draws.Summary, core.Services
	return metrics.New(core, conf)
}

func TestACallFailsIfItsServerIsBehindOrTheLogRefusesIt(t *testing.T) {
	synctest.Test(t, callWithoutTheLog) // A server that is behind waits for an election first.
}

func callWithoutTheLog(t *testing.T) {
	f, op := withNewBoard(t, "")
	f.must(state.Command{Bearer: &state.BearerIssued{ID: "ada-1", Name: "ada", Roles: []string{"admin"}}})
	f.must(state.Command{Bearer: &state.BearerIssued{ID: "kim-1", Name: "kim"}})
	f.apply("{kind: RoleBinding, name: ada, role: admin, subjects: [ada]}")
	ada := as(t, "ada", identity.Admin)
	_, err := op.ApplyService(ada, &sluicev1.ApplyServiceRequest{
		Document: "{kind: Service, name: chat, job: {gang: {gpus: 1}, run: {command: [x]}, value: {bid: 9 USD/GPU-h}}, serve: {}}"})
	expect.NoError(t, err)
	errorOf := func(_ any, err error) error { return err }
	calls := map[string]func() error{
		"a board": func() error {
			return errorOf(op.ReplaceBoard(ada, &sluicev1.ReplaceBoardRequest{Device: "rig/0", Board: "rig/1"}))
		},
		"a batch": func() error {
			return errorOf(op.ChangeJobs(ada, &sluicev1.ChangeJobsRequest{Changes: changesOf(1, holdChange)}))
		},
		"a removal":    func() error { return errorOf(op.RemoveUser(ada, &sluicev1.RemoveUserRequest{Name: "kim"})) },
		"a revocation": func() error { return errorOf(op.RevokeToken(ada, &sluicev1.RevokeTokenRequest{Name: "kim"})) },
		"a restart":    func() error { return errorOf(op.RestartService(ada, &sluicev1.RestartServiceRequest{Name: "chat"})) },
	}
	for _, fault := range []*error{&f.behind, &f.proposeErr} {
		*fault = workload.Errorf(workload.Exhausted, "the disk is full")
		for name, call := range calls {
			expect.Equal(t, name, kindOf(call()), workload.Exhausted)
		}
		*fault = nil
	}
	f.behind = workload.Errorf(workload.Unavailable, "behind: %w", workload.Errorf(workload.NotLeader, "no leader"))
	expect.Equal(t, "a batch during an election", kindOf(calls["a batch"]()), workload.NotLeader)
}
