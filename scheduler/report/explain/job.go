// Package explain answers people's questions about a finished round: why a device has its use, why a job waits, and
// which change would start it. It only reads the round, and takes its advice from trial rounds. No decision depends on it.
package explain

import (
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/planner"
	"github.com/sluice-project/sluice/workload"
)

// JobExplanation says what a job waits for, and what would start it.
type JobExplanation struct {
	Reasons []workload.Reason
	// BreakEvenBid is the advised bid per GPU-hour, or negative if there is none. Unless Tried is set, it is an estimate
	// from the round's prices.
	BreakEvenBid workload.Rate
	Tried        bool
	// BidHolds is how long that bid starts the job at present prices. It is 0 if no bid lasts, as just before a cap.
	BidHolds  time.Duration
	Evicts    []workload.JobID // A start at that bid stops these jobs.
	FewerGPUs int64            // The job would start with so many GPUs. It is 0 if no trial showed that.
}

// Job explains why a round keeps a job running or waiting. A waiting job's last reason is its place in the queue.
// A job that the round starts or stops has no reason.
func Job(r *planner.Round, id workload.JobID) JobExplanation {
	x := JobExplanation{BreakEvenBid: -1}
	if why, runs := r.WhyRuns(id); runs {
		x.Reasons = append(x.Reasons, why)
	}
	if r.Places(id) {
		return x
	}
	waiting := planner.Waiting{Round: r}
	if why, waits := waiting.Latest(id); waits {
		x = adviser{r, id}.explain(why)
	}
	if position, queued := r.Board.QueueReason(id); queued {
		x.Reasons = append(x.Reasons, position)
	}
	return x
}

// explain tries the changes that could start a waiting job, and keeps those that do.
func (a adviser) explain(why workload.Reason) JobExplanation {
	x := JobExplanation{Reasons: []workload.Reason{why}, BreakEvenBid: -1}
	if why.Code == workload.CodeTenant {
		return x
	}
	if !a.canTry() {
		x.Reasons[0], x.BreakEvenBid = a.estimate(why)
		return x
	}
	x.FewerGPUs = a.fewerGPUs(why)
	if a.round.Board.View.Unpriced(&a.job().Spec) { // A bid would turn own work into revenue that nobody pays.
		return x
	}
	advice, found := a.adviseBid()
	x.Reasons[0] = a.reasonWith(why, advice)
	x.Tried = found || !a.hasBudget() // On GPUs of several speeds, a budget may accept a bid between two that were tried.
	if found {
		x.BreakEvenBid, x.BidHolds, x.Evicts = advice.bid, advice.holds, advice.start.Stops
	}
	return x
}

// fewerGPUs returns the number of GPUs that fit under a job's cap, if the job would start with them.
func (a adviser) fewerGPUs(why workload.Reason) int64 {
	job := a.job()
	fit, _ := why.Value(workload.FigWouldFit)
	_, _, saved := job.Checkpoint() // Fewer GPUs would change a training that has begun.
	if fit == 0 || job.Spec.Gang.Elastic != nil || saved {
		return 0
	}
	if _, starts := settle(a.round.TryUpdate(a.id, 0, func(s *workload.Spec) { s.Gang.GPUs = int(fit) })); !starts {
		return 0
	}
	return fit
}

// reasonWith returns a job's reason with the advised bid, if any, in place of the round's price. An update lifts a
// dwell, so an empty update shows the reason behind one.
func (a adviser) reasonWith(why workload.Reason, advice bidAdvice) workload.Reason {
	if why.Code == workload.CodeDwell {
		if trial := a.round.TryUpdate(a.id, 0, func(*workload.Spec) {}); !trial.Starts() {
			why, _ = trial.WhyWaits()
		}
	}
	priced := dependsOnBid(why)
	why = planner.WithoutPrices(why)
	if priced && advice.bid > 0 {
		why.Figures = append(why.Figures, workload.FigWouldStartAt.Of(advice.bid))
	}
	return why
}

func dependsOnBid(why workload.Reason) bool {
	_, priced := why.Value(workload.FigPricesAsk)
	return priced || why.Code == workload.CodePrice
}
