package whatif

import (
	"time"

	"github.com/sluice-project/sluice/scheduler/decide"
	"github.com/sluice-project/sluice/scheduler/planner"
	"github.com/sluice-project/sluice/scheduler/state"
)

// maxJobsToDecide limits the queue that a follower decides by itself, to explain a list of jobs.
const maxJobsToDecide = 500

// cachedRound is a decision that was made only for explanations.
type cachedRound struct {
	index uint64
	at    time.Time
	round *planner.Round
}

// roundTTL is how long such a decision serves other explanations.
const roundTTL = time.Second

// Round returns the leader's newest decision if usable accepts its view, and else decides now. The
// caller holds the slot.
func (w *Service) Round(v *state.View, usable func(decided *state.View) bool) *planner.Round {
	if r := w.source.Round().Round; r != nil && r.Board.View.Edition() == v.Edition() && usable(r.Board.View) {
		return r
	}
	if w.round.round == nil || w.round.index != v.Index || time.Since(w.round.at) > roundTTL {
		at := w.presentOf(v)
		r, _ := planner.Compose(v, v.Policy, at.now, at.wall).Decide(nil, decide.Budget{})
		w.round = cachedRound{index: v.Index, at: time.Now(), round: r}
	}
	return w.round.round
}

// cachedTrial holds the costs of one round's targets.
type cachedTrial struct {
	of    *planner.Round
	trial *planner.Trial
}

// Trial prices the targets of a round. The caller holds the slot.
func (w *Service) Trial(r *planner.Round) *planner.Trial {
	if w.trial.of != r {
		w.trial = cachedTrial{r, r.Trial()}
	}
	return w.trial.trial
}

// Waiting explains the waiting jobs of the newest round. It returns nil if a round would take too
// long. The caller holds the slot.
func (w *Service) Waiting(v *state.View) *planner.Waiting {
	r := w.source.Round().Round
	if r == nil && v.Devices.Len() <= planner.QuickFleet && v.Jobs.Len() <= maxJobsToDecide {
		r = w.Round(v, func(*state.View) bool { return true })
	}
	if r == nil {
		return nil
	}
	if w.waiting.Round != r {
		w.waiting = planner.Waiting{Round: r}
	}
	return &w.waiting
}
