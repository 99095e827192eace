package planner

import (
	"slices"

	"github.com/sluice-project/sluice/workload"
)

const (
	// highestBid is the highest bid that is tried, per GPU and hour.
	highestBid = workload.Rate(1_000_000_000)
	// bidPrecision ends the search once the bid is known to within this part of itself.
	bidPrecision = 200
	// shownBid is the step in which bids are shown. Only its multiples are named.
	shownBid  workload.Rate = 100
	tieMargin workload.Rate = 1
	// bidLimit is the largest fleet, in devices, for which bids are tried.
	bidLimit = 2_000
)

// tryStart changes a queued job. It reports true if the next round starts the job,
// and the rounds after that let it run.
func (r *Round) tryStart(id workload.JobID, change func(*workload.Spec)) (Outcome, bool) {
	s := r.tryUpdate(id, change)
	if !s.Starts() {
		return Outcome{}, false
	}
	out := s.Settle()
	return out, len(out.Devices) > 0
}

// startingBid finds the lowest bid, from the job's own upward, at which a queued job would start after
// an update. It decides anew at each bid, because the prices of a decision move with
// the bid. The bids double, as a budget or a ceiling on revenue may refuse the highest one and
// accept a lower one.
func (r *Round) startingBid(id workload.JobID) (bid workload.Rate, start Outcome, found bool) {
	b := r.Board
	try := func(steps workload.Rate) (Outcome, bool) {
		// A bid that only ties with another use may win or lose, so the trial bids a little less.
		return r.tryStart(id, func(s *workload.Spec) { s.Value.Bid = steps*shownBid - tieMargin })
	}
	// The search counts in steps of shownBid. The job waits at low, and starts at high.
	high := max((b.Policy.Bid(b.View.Jobs.At(id).Spec)+shownBid-1)/shownBid, 1)
	low := high - 1
	for start, found = try(high); !found; start, found = try(high) {
		if high*shownBid >= highestBid {
			return 0, Outcome{}, false
		}
		low, high = high, min(2*high, highestBid/shownBid)
	}
	for high-low > max(high/bidPrecision, 1) {
		middle := low + (high-low)/2
		if s, starts := try(middle); starts {
			high, start = middle, s
		} else {
			low = middle
		}
	}
	return high * shownBid, start, true
}

// withStartingBid puts a bid that was tried in the place of what a reason's prices ask.
func withStartingBid(why workload.Reason, bid workload.Rate) workload.Reason {
	why.Figures = slices.Clone(why.Figures)
	for i, f := range why.Figures {
		if workload.FigPricesAsk.Is(f) {
			why.Figures[i] = workload.FigWouldStartAt.Of(bid)
		}
	}
	return why
}

// advise tries the changes that could start a waiting job, and keeps those that do.
func (r *Round) advise(x *JobExplanation, id workload.JobID) {
	b, why := r.Board, x.Reasons[0]
	if b.View.Devices.Len() > bidLimit {
		if posted, asked := why.Value(workload.FigPricesAsk); asked {
			x.BreakEvenBid = workload.Rate(posted)
		}
		return
	}
	spec := b.View.Jobs.At(id).Spec
	_, _, saved := b.View.Jobs.At(id).Checkpoint() // Fewer GPUs would change a training that has begun.
	if n, _ := why.Value(workload.FigWouldFit); n > 0 && spec.Gang.Elastic == nil && !saved {
		if _, starts := r.tryStart(id, func(s *workload.Spec) { s.Gang.GPUs = int(n) }); starts {
			x.FewerGPUs = n
		}
	}
	bid, start, found := r.startingBid(id)
	if !found {
		// A budget may accept a bid between two that were tried.
		_, budgeted := b.budgets.byTenant[spec.Tenant]
		x.Tried, x.Reasons[0] = !budgeted, WithoutPrices(why)
		return
	}
	x.BreakEvenBid, x.Tried, x.Evicts = bid, true, start.Stops
	x.Reasons[0] = r.reasonAt(id, why, bid)
}

// reasonAt returns the reason of a waiting job that would start at a bid. A dwell holds only against
// a job that has had its answer. If a new job with the same bid would wait too, the dwell hides the
// true reason.
func (r *Round) reasonAt(id workload.JobID, why workload.Reason, bid workload.Rate) workload.Reason {
	b := r.Board
	if spec := b.View.Jobs.At(id).Spec; b.dwell.hides(why, spec) && bid > b.Policy.Bid(spec)+shownBid {
		why, _ = r.tryUpdate(id, func(*workload.Spec) {}).Wait()
	}
	return withStartingBid(why, bid)
}

// maxBidsTried limits the waiting jobs for which the explanation of a device searches a bid.
const maxBidsTried = 3

// adviseOnDevice tries the bid at which a waiting job would start, and finds whether the job would
// then get this device.
func (r *Round) adviseOnDevice(alt *Alternative, device workload.DeviceID) {
	bid, start, found := r.startingBid(alt.Use.Job)
	if !found {
		alt.Reason = WithoutPrices(alt.Reason)
		return
	}
	alt.Reason = r.reasonAt(alt.Use.Job, alt.Reason, bid)
	if slices.Contains(start.Devices, device) {
		f := workload.FigBid.Of(bid)
		alt.WouldWinAt = &f
	} else if _, named := alt.Reason.Value(workload.FigWouldStartAt); named {
		alt.Reason.Figures = append(alt.Reason.Figures, workload.FigButOn.Of("another GPU"))
	}
}
