package metering

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sluice-project/sluice/scheduler/audit"
	"github.com/sluice-project/sluice/scheduler/books/power"
	"github.com/sluice-project/sluice/scheduler/books/trail"
	"github.com/sluice-project/sluice/scheduler/part"
	"github.com/sluice-project/sluice/scheduler/proof"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

const (
	MaxCalls      = 20_000 // in one answer
	QuarterMillis = workload.HourMillis / 4
	// recordLags is how far, in real ms, the record may be behind a leader that measures.
	recordLags = 90_000
	// recordComes is how long a proof waits for the last span of its call.
	recordComes = 5 * time.Second
)

// ProofSource is what a proof reads of its server.
type ProofSource interface {
	part.Market
	Power() *power.Record
	// Changes returns the audit trail, or nil if the server keeps none.
	Changes() *trail.Trail
}

// Prove measures the call with an id or a name, in periods of some minutes. It also returns who gave its orders.
func Prove(ctx context.Context, source ProofSource, v *state.View, id string, minutes int64) (*proof.Report, proof.Origin, error) {
	kept := source.Power()
	q := kept.Read(ctx)
	call, err := oneCall(q, id)
	if err != nil {
		return nil, proof.Origin{}, err
	}
	first := call.Steps[0]
	for end := time.Now().Add(recordComes); onItsWay(source, v, call.Until) && lastSpan(q.Places(), first.Place) < call.Until && time.Now().Before(end); {
		select { // a call that has just ended is proven whole
		case <-ctx.Done():
			return nil, proof.Origin{}, ctx.Err()
		case <-time.After(recordComes / 25):
		}
		q = kept.Read(ctx)
	}
	r, err := proof.Plan(call, recordedUntil(source, v, q.Places(), first.Place), minutes)
	if err != nil {
		return nil, proof.Origin{}, err
	}
	if r.Measure(q.Spans(first.Place)); q.Err() != nil {
		return nil, proof.Origin{}, q.Err()
	}
	origin := proof.Origin{Partial: first.Index <= kept.Missing()}
	for _, step := range call.Steps {
		by, err := writtenBy(ctx, source, step)
		if err != nil {
			return nil, proof.Origin{}, err
		}
		origin.Orders = append(origin.Orders, by)
	}
	return r, origin, nil
}

func oneCall(q *power.Reading, id string) (proof.Call, error) {
	found := q.Find(id)
	switch {
	case q.Err() != nil:
		return proof.Call{}, q.Err()
	case len(found) == 0:
		return proof.Call{}, workload.Errorf(workload.NotFound, "no call has the ID or the name %.80q, or it has not begun", id).Hint("sluice report calls")
	case len(found) == 1:
		return found[0], nil
	}
	var choices []string
	for _, c := range found[:min(len(found), 8)] {
		e := c.Steps[0]
		choices = append(choices, fmt.Sprintf("%s (%s at %s)", e.ID(), e.Kind, strings.TrimSuffix(string(e.Site)+"/"+string(e.Hall), "/")))
	}
	return proof.Call{}, workload.Errorf(workload.Invalid, "%s has %d obligations", id, len(found)).Hint("name one by its ID: %s", strings.Join(choices, ", "))
}

// recordedUntil is where the present ends for a place: at its last span while the next is on
// its way, else now, so that a record that has stopped shows as a gap.
func recordedUntil(source ProofSource, v *state.View, places []power.Covered, p state.Place) workload.Instant {
	if last := lastSpan(places, p); onItsWay(source, v, last) {
		return last
	}
	now, _ := part.Now(source, v)
	return now
}

// onItsWay reports whether the record of an instant may still come.
func onItsWay(source ProofSource, v *state.View, at workload.Instant) bool {
	now, _ := part.Now(source, v)
	_, speed := source.Market()
	return int64(now-at) < recordLags*speed
}

// lastSpan is where the record of a place ends; 0 where it has none yet.
func lastSpan(places []power.Covered, p state.Place) workload.Instant {
	if i := slices.IndexFunc(places, func(c power.Covered) bool { return c.Place == p }); i >= 0 {
		return places[i].Until
	}
	return 0
}

// writtenBy is the change that gave a step's document its text; zero where the trail has none.
func writtenBy(ctx context.Context, source ProofSource, step proof.Edge) (audit.Entry, error) {
	kept := source.Changes()
	if kept == nil {
		return audit.Entry{}, nil
	}
	found, err := kept.Ask(ctx, trail.Question{Kind: string(step.Document.Kind), Name: step.Document.Name, Before: step.Index + 1, Most: 1})
	if len(found) == 0 {
		return audit.Entry{}, err
	}
	return found[0], err
}
