package faultsim

import (
	"fmt"
	"slices"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/api"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// A campaign must have followed each of these to its end.
const (
	followedBid     = "followed: a starting bid"
	followedLateBid = "followed: a starting bid, minutes later"
	followedNoBid   = "followed: no bid helps"
	followedStart   = "followed: a promised start"
	followedWait    = "followed: a promised wait"
	followedQuote   = "followed: a quote to its bill"
	followedPreview = "followed: a preview to its bill"
)

var adviceCases = []string{followedBid, followedNoBid, followedStart, followedWait, followedQuote, followedPreview}

const (
	// atOnce covers a round, the grace of what it stops, and the round after that.
	atOnce = 15 * time.Second
	// firstRound is how long a promised wait must last. A later round may find that a target or a dwell has moved on.
	firstRound = 2 * time.Second
	// adviceLasts is how long a person may take to follow an advised bid.
	adviceLasts = 5 * time.Minute
	// lavishBid is far above every drawn bid.
	lavishBid = 50 * payingBid
)

// followAdvice asks a cluster at rest one question, does what the answer says, and compares.
func (w *world) followAdvice() {
	if w.failed != nil || !w.settle() {
		return
	}
	switch waiting := w.waitingJobs(); {
	case len(waiting) > 0 && w.chance(60):
		w.followBid(pick(w, waiting), oneOf(w, 0, adviceLasts/5, adviceLasts/2, adviceLasts, adviceLasts))
	case w.chance(60) && w.affordsPrice():
		w.followQuote()
	default:
		w.followPreview()
	}
}

func (w *world) waitingJobs() []workload.JobID {
	return slices.DeleteFunc(slices.Clone(w.state.JobIDs()), func(id workload.JobID) bool {
		j := w.state.Jobs.Ref(id)
		return j.Phase != workload.Queued || j.Spec.Replica != nil
	})
}

// followBid bids what a waiting job's explanation asks after a pause, or far more if it says that no bid helps.
func (w *world) followBid(id workload.JobID, pause time.Duration) {
	advice, ok := inquire(w, api.Operator.ExplainJob, &sluicev1.ExplainJobRequest{Id: id.String()})
	if !ok || advice.BidUnknown {
		return
	}
	w.logEvent("job %d gets the advice to bid %d: %s", id, advice.BreakEvenBid, advice.Verdict)
	if advice.BreakEvenBid < 0 {
		w.followNoBid(id)
		return
	}
	switch {
	case pause == 0 || advice.BidHoldsMs == 0 && w.mayLackLastingBid(id):
		w.checkAdvisedBid(id, advice.BreakEvenBid)
	case w.waitsWithoutNews(id, pause):
		w.cover[followedLateBid]++
		w.checkAdvisedBid(id, advice.BreakEvenBid)
	case w.settle() && w.state.Jobs.Ref(id).Phase == workload.Queued:
		w.followBid(id, 0)
	}
}

// mayLackLastingBid reports whether a rule exists that could soon refuse every bid that starts a job now.
func (w *world) mayLackLastingBid(id workload.JobID) bool {
	tenant := w.state.Policy.Tenant(w.state.Jobs.Ref(id).Spec.Tenant)
	return w.target != nil || tenant != nil && (tenant.Budget != nil || tenant.Limits != nil)
}

// waitsWithoutNews plays for a while, and reports whether a job still waits among the same jobs and prices.
func (w *world) waitsWithoutNews(id workload.JobID, pause time.Duration) bool {
	market := func() string {
		text := fmt.Sprint(w.state.NextJob)
		for _, name := range sorted(w.coins) {
			text += fmt.Sprint(" ", w.coins[name].price(w.now))
		}
		return text
	}
	before := market()
	return w.runUndisturbed(pause) && market() == before && w.state.Jobs.Ref(id).Phase == workload.Queued
}

func (w *world) checkAdvisedBid(id workload.JobID, bid int64) {
	switch started, undisturbed := w.tryBid(id, bid); {
	case started:
		w.cover[followedBid]++
	case undisturbed:
		why := w.state.Jobs.At(id).Reason
		w.fail(ruleAdvice, "at the advised bid of %d, job %d waits (%s, %s), want it to start", bid, id, why.Code, why.Sentence("USD"))
	}
}

func (w *world) followNoBid(id workload.JobID) {
	asked := w.wall()
	if _, undisturbed := w.tryBid(id, lavishBid); !undisturbed || !w.finishStart(id) {
		return
	}
	w.cover[followedNoBid]++
	if w.runsSince(id, asked.Add(firstRound)) {
		w.fail(ruleAdvice, "at a bid of %d, job %d runs, want it to wait at any bid", lavishBid, id)
	}
}

// finishStart plays until a round has seen a job that is still starting, as the job that it has stopped may only then
// take the devices back. It reports false if the planner got news, or the start does not end.
func (w *world) finishStart(id workload.JobID) bool {
	starting := func() bool {
		j := w.state.Jobs.Ref(id)
		a, _ := j.Current()
		return j.Phase == workload.Active && a.Started == 0
	}
	for deadline := w.now + adviceLasts; starting(); {
		if w.now >= deadline || !w.runUndisturbed(atOnce) {
			return false
		}
		if !starting() {
			return w.runUndisturbed(atOnce)
		}
	}
	return true
}

// runsSince reports whether a job has held its devices from an instant on.
func (w *world) runsSince(id workload.JobID, at workload.Instant) bool {
	j := w.state.Jobs.At(id)
	a, _ := j.Current()
	return j.Phase == workload.Active && a.Created <= at
}

// tryBid changes the bid of a waiting job, and reports whether that starts it at once.
func (w *world) tryBid(id workload.JobID, bid int64) (started, undisturbed bool) {
	before := len(w.state.Jobs.At(id).Attempts)
	w.setBid(id.String(), bid)
	undisturbed = w.runUndisturbed(atOnce)
	return len(w.state.Jobs.At(id).Attempts) > before, undisturbed
}

// runUndisturbed plays for a while. It reports false if the planner got news that no advice could foresee.
func (w *world) runUndisturbed(d time.Duration) bool {
	hear, undisturbed, before := w.onCommand, true, w.surroundings()
	w.onCommand = func(c state.Command) {
		hear(c)
		undisturbed = undisturbed && c.Readings == nil && c.Avoided == nil && c.Orders == nil
	}
	w.runUntil(w.now + d)
	w.onCommand = hear
	return undisturbed && w.failed == nil && w.surroundings() == before
}
