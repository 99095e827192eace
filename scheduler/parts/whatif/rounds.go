package whatif

import (
	"context"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/planner"
	"github.com/sluice-project/sluice/scheduler/decision/preview"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// maxJobsToDecide is the most jobs for which a server runs the planner only to explain or forecast them.
const maxJobsToDecide = 500

// cachedRound is a scheduling round that was computed only to explain decisions, and is never carried out.
type cachedRound struct {
	index uint64
	at    workload.Instant
	round *planner.Round
}

// roundTTL is how long a cachedRound may be reused.
const roundTTL = time.Second

// Round returns the leader's newest scheduling round if usable accepts the state that it was based on.
// Otherwise it computes a round. The caller must have called Acquire.
func (w *Service) Round(v *state.View, usable func(decided *state.View) bool) *planner.Round {
	if r := w.source.Round().Round; r != nil && r.Board.View.Edition() == v.Edition() && usable(r.Board.View) {
		return r
	}
	if w.round.round == nil || w.round.index != v.Index || w.wall().Sub(w.round.at).Abs() > roundTTL {
		at := w.captureBaseState(v)
		r, _ := planner.Compose(v, v.Policy, at.now, at.wall).Decide(nil, decide.Budget{})
		w.round = cachedRound{index: v.Index, at: at.wall, round: r}
	}
	return w.round.round
}

// readRound locks the service while read looks at a usable round. A panic in the planner unlocks it too.
func readRound[T any](ctx context.Context, w *Service, v *state.View, usable func(*state.View) bool, read func(*planner.Round) T) (result T, err error) {
	release, err := w.Acquire(ctx)
	if err != nil {
		return result, err
	}
	defer release()
	return read(w.Round(v, usable)), nil
}

// cachedTrial caches what the policy's targets cost in one scheduling round.
type cachedTrial struct {
	round *planner.Round
	trial *preview.Trial
}

// Trial returns what the policy's targets cost in a scheduling round. The caller must have called Acquire.
func (w *Service) Trial(r *planner.Round) *preview.Trial {
	if w.trial.round != r {
		w.trial = cachedTrial{r, preview.TrialOf(r)}
	}
	return w.trial.trial
}

// Waiting returns the reasons why jobs wait in the newest scheduling round. It returns nil if there is no
// round and computing one would take too long. The caller must have called Acquire.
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
