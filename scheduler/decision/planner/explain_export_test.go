package planner

import (
	"time"

	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// The planner's tests check explanations too, but cannot import package explain, which imports the planner.
// explain_import_test.go sets these functions, and the types repeat the fields that the tests read.
var (
	ExplainJob      func(*Round, workload.JobID) JobExplanation
	ExplainDevice   func(*Round, workload.DeviceID) (DeviceExplanation, error)
	ExplainForecast func(*Round) map[workload.JobID]Expected
	ExplainWait     func(Submission) (workload.Reason, Expected)
	ExplainPlace    func(*Round, *state.View, workload.Spec, workload.Instant, workload.Instant, ...string) (JobPlace, error)
)

type Expected struct {
	Start, End workload.Instant
	Before     int
}

type JobExplanation struct {
	Reasons      []workload.Reason
	BreakEvenBid workload.Rate
	Tried        bool
	BidHolds     time.Duration
	Evicts       []workload.JobID
	FewerGPUs    int64
}

type Alternative struct {
	DeviceUse
	Origin     market.Origin
	Now        bool
	WouldWinAt *workload.Figure
}

type DeviceExplanation struct {
	Now          Alternative
	Alternatives []Alternative
	ParksBelow   workload.Rate
	ParksAbove   int64
	Micro        int64
	QuoteAt      workload.Instant
	DecidedBy    func(target string)
}

func (r *Round) ExplainJob(id workload.JobID) JobExplanation { return ExplainJob(r, id) }

func (r *Round) ExplainDevice(id workload.DeviceID) (DeviceExplanation, error) {
	return ExplainDevice(r, id)
}

func (r *Round) Forecast() map[workload.JobID]Expected { return ExplainForecast(r) }

func (s Submission) Wait() (workload.Reason, Expected) { return ExplainWait(s) }

func (r *Round) PlaceJob(v *state.View, spec workload.Spec, now, wall workload.Instant) (JobPlace, error) {
	return ExplainPlace(r, v, spec, now, wall)
}
