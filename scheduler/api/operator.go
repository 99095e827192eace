package api

import (
	"context"
	"log/slog"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/decide"
	"github.com/sluice-project/sluice/scheduler/incident"
	"github.com/sluice-project/sluice/scheduler/part"
	"github.com/sluice-project/sluice/scheduler/planner"
	"github.com/sluice-project/sluice/scheduler/policy/change"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// operator answers the Operator service.
type operator struct {
	sluicev1.UnimplementedOperatorServer
	core Core
	log  *slog.Logger

	policies change.Store

	// turn lets one question at a time solve the fleet anew: readers must not
	// take the processors from the leader's own decisions.
	turn  chan struct{}
	fresh cachedRound // under turn
	tried cachedTrial // likewise

	waiting planner.Waiting // likewise

	power   powerLog
	authors authors
	broken  broken

	capacity capacity
	previews previews
	indices  indices

	sums   lately[*sluicev1.Status]
	rows   lately[*sluicev1.Fleet]
	pasts  lately[*fleetPast]
	boards lately[*planner.Board]
}

// cachedRound is a decision made for an explanation alone.
type cachedRound struct {
	index uint64
	at    time.Time
	round *planner.Round
}

var _ Operator = (*operator)(nil)

// Operator is the service, and the record that some of its answers need.
type Operator interface {
	sluicev1.OperatorServer
	// Record notes what every site, hall and rack draws, until ctx ends.
	Record(ctx context.Context) error
	// Shadow decides the hours that are over under the second policy, until ctx ends. The leader runs it.
	Shadow(ctx context.Context) error
	// Incidents lists what is broken, as far as this server can see.
	Incidents(ctx context.Context) []incident.Incident
}

// NewOperator returns the service. Its errors are gRPC statuses that carry kind,
// text and next step.
func NewOperator(core Core, log *slog.Logger) Operator {
	return &operator{core: core, log: log, policies: change.Store{Cluster: core, Logger: log}, turn: make(chan struct{}, 1), pasts: lately[*fleetPast]{late: pastLate},
		sums: lately[*sluicev1.Status]{most: summaryLife}, rows: lately[*sluicev1.Fleet]{most: summaryLife}}
}

// solve waits for the turn to solve; done gives it back.
func (o *operator) solve(ctx context.Context) (done func(), err error) {
	select {
	case o.turn <- struct{}{}:
		return func() { <-o.turn }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// answer passes a result on, or its error in the form in which errors travel.
func answer[T any](o *operator, name string, m T, err error) (T, error) {
	if err == nil {
		return m, nil
	}
	sent := wire.ToStatus(err)
	code := status.Code(sent)
	gone := code == codes.Canceled || code == codes.DeadlineExceeded // the caller waits no more
	if workload.KindOf(err) == workload.Internal && !gone {
		o.log.Error("a request failed by a fault of ours", "method", name, "err", err)
	}
	var none T
	return none, sent
}

const maxRequestID = 128

// request is RequestID for ids that may be of any length.
func request(ctx context.Context, given, verb string) (string, error) {
	if len(given) > maxRequestID {
		return "", workload.Errorf(workload.Invalid, "request_id: is longer than %d bytes", maxRequestID)
	}
	return part.RequestID(ctx, given, verb), nil
}

// freshFor bounds how long a decision made for an explanation serves others.
const freshFor = time.Second

// roundFor returns the newest decision if it was made on what the view says of
// the part that usable looks at, and else one made now. The caller has the turn.
func (o *operator) roundFor(v *state.View, usable func(decided *state.View) bool) *planner.Round {
	if r := o.core.Round().Round; r != nil && r.Board.View.Edition() == v.Edition() && usable(r.Board.View) {
		return r
	}
	if o.fresh.round == nil || o.fresh.index != v.Index || time.Since(o.fresh.at) > freshFor {
		market, wall := o.clock(v)
		r, _ := planner.Compose(v, v.Policy, market, wall).Decide(nil, decide.Budget{})
		o.fresh = cachedRound{index: v.Index, at: time.Now(), round: r}
	}
	return o.fresh.round
}

func (o *operator) clock(v *state.View) (market, wall workload.Instant) { return part.Now(o.core, v) }

func (o *operator) commit(ctx context.Context, c state.Command) (uint64, state.Result, error) {
	return part.Commit(ctx, o.core, c)
}
