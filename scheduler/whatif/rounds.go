package whatif

import (
	"time"

	"github.com/sluice-project/sluice/scheduler/decide"
	"github.com/sluice-project/sluice/scheduler/part"
	"github.com/sluice-project/sluice/scheduler/planner"
	"github.com/sluice-project/sluice/scheduler/state"
)

// fewJobs is the most jobs for which a server without the leader's round decides for a list.
const fewJobs = 500

// cachedRound is a decision made for an explanation alone.
type cachedRound struct {
	index uint64
	at    time.Time
	round *planner.Round
}

// freshFor bounds how long a decision made for an explanation serves others.
const freshFor = time.Second

// Round returns the newest decision if it was made on what the view says of
// the part that usable looks at, and else one made now. The caller has the turn.
func (w *Service) Round(v *state.View, usable func(decided *state.View) bool) *planner.Round {
	if r := w.source.Round().Round; r != nil && r.Board.View.Edition() == v.Edition() && usable(r.Board.View) {
		return r
	}
	if w.fresh.round == nil || w.fresh.index != v.Index || time.Since(w.fresh.at) > freshFor {
		market, wall := part.Now(w.source, v)
		r, _ := planner.Compose(v, v.Policy, market, wall).Decide(nil, decide.Budget{})
		w.fresh = cachedRound{index: v.Index, at: time.Now(), round: r}
	}
	return w.fresh.round
}

// cachedTrial is what the targets of a round cost, as long as questions are about
// that round.
type cachedTrial struct {
	of    *planner.Round
	trial *planner.Trial
}

// Trial prices the targets of a round. The caller has the turn.
func (w *Service) Trial(r *planner.Round) *planner.Trial {
	if w.tried.of != r {
		w.tried = cachedTrial{r, r.Trial()}
	}
	return w.tried.trial
}

// Waiting is nil where no round is at hand. The caller has the turn.
func (w *Service) Waiting(v *state.View) *planner.Waiting {
	r := w.source.Round().Round
	if r == nil && v.Devices.Len() <= planner.QuickFleet && v.Jobs.Len() <= fewJobs {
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
