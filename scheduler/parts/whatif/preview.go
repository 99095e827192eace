package whatif

import (
	"context"
	"fmt"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/decision/preview"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/policy/change"
	"github.com/sluice-project/sluice/workload"
)

// readAhead reads the prices that a preview needs and the log lacks: those of new or edited feeds,
// and those of the days on which targets begin. The notes name feeds that could not be read.
func (w *Service) readAhead(v *state.View, caller identity.Caller, c change.Change, now workload.Instant) (preview.Ahead, []string) {
	readable, files, notes := c.ReadableFeeds(v, caller)
	ahead := preview.Ahead{}
	if len(files) > 0 {
		for _, r := range w.source.ReadAhead(readable, now) {
			switch {
			case !files[r.Feed]:
			case r.Err != nil:
				notes = append(notes, change.UnreadableNote(r.Feed, r.Err))
			default:
				ahead[now] = append(ahead[now], r.Observation)
				if f := c.After.Feed(r.Feed); (market.Quote{Observation: r.Observation}).Stale(f, now) {
					notes = append(notes, fmt.Sprintf("Feed/%s: its newest value is of %s, which is too old for its gate (stale): the price counts as not known",
						r.Feed, r.Observation.At.Time().UTC().Format("2006-01-02 15:04 UTC")))
				}
			}
		}
	}
	w.readFeedsAt(ahead, readable, preview.PricedAt(v, c.After, now))
	return ahead, notes
}

// readFeedsAt reads the feeds' values at the given future instants, and adds them to ahead.
func (w *Service) readFeedsAt(ahead preview.Ahead, set *config.Set, at []workload.Instant) {
	for _, at := range at {
		for _, r := range w.source.ReadAhead(set, at) {
			if r.Err == nil {
				ahead[at] = append(ahead[at], r.Observation)
			}
		}
	}
}

// Preview compares the planner's decisions with and without a policy change. The notes name unreadable feeds.
func (w *Service) Preview(ctx context.Context, v *state.View, c change.Change) (plan preview.Preview, notes []string, err error) {
	if plan, notes, err = w.awaitDecision(ctx, v, c); err != nil {
		return plan, nil, err
	}
	readable, _, _ := c.ReadableFeeds(v, identity.CallerFrom(ctx))
	return plan, notes, w.ReplayPeriodDates(untracked(ctx), v, c.After, readable, plan.Dates)
}

func (w *Service) awaitDecision(ctx context.Context, v *state.View, c change.Change) (plan preview.Preview, notes []string, err error) {
	release, err := w.Acquire(ctx)
	if err != nil {
		return plan, nil, err
	}
	defer release()
	plan, notes = w.decideChange(v, identity.CallerFrom(ctx), c)
	return plan, notes, nil
}

// decideChange plays the planner with and without a change. The caller must have called Acquire.
func (w *Service) decideChange(v *state.View, caller identity.Caller, c change.Change) (plan preview.Preview, notes []string) {
	at := w.captureBaseState(v)
	ahead, notes := w.readAhead(v, caller, c, at.now)
	plan = preview.PlanChange(v, c.After, ahead, at.now, at.wall)
	if !c.Inert {
		plan.CompareOrders(v, c.After, ahead, w.source.Round().Round)
	}
	return plan, notes
}

// TargetDates returns a target's cost on each day on which its share changes. The caller must have called Acquire.
func (w *Service) TargetDates(v *state.View, name string) []preview.TargetDate {
	at := w.captureBaseState(v)
	ahead := preview.Ahead{}
	w.readFeedsAt(ahead, v.Policy, preview.HoursAhead(v.Policy, name, at.now))
	return ahead.Price(v, v.Policy, name, at.now, at.wall)
}
