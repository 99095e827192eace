package record

import (
	"context"
	"time"

	"github.com/sluice-project/sluice/scheduler/audit"
	"github.com/sluice-project/sluice/scheduler/books"
	"github.com/sluice-project/sluice/scheduler/state"
)

// entering says what a journal takes of a command that was just applied.
type entering[T any] func(c state.Command, changes []audit.Entry) []T

// keepJournal writes what waits, and fills in from the history what the journal did not follow:
// all of it on the first start of a server that has the journal. begin is given the state into
// which the history is played.
func keepJournal[T any](ctx context.Context, s *Service, kept *books.Journal[T], name string, begin func(*state.State) entering[T]) error {
	if upTo := kept.Missing(); upTo > 0 && s.historyComplete() {
		s.Logger.Info("reading the history into "+name, "up to entry", upTo)
		if err := fillJournal(ctx, s, kept, upTo, begin); err != nil {
			return err
		}
	}
	if !kept.Pending() {
		return nil
	}
	return kept.Sync()
}

func fillJournal[T any](ctx context.Context, s *Service, kept *books.Journal[T], upTo uint64, begin func(*state.State) entering[T]) error {
	again, turns := state.New(), turns{time.Now()}
	take := begin(again)
	var found []T
	err := s.replay(ctx, again, upTo, func(_ uint64, c state.Command, changes []audit.Entry) error {
		if found = append(found, take(c, changes)...); len(found) >= fillRows {
			if err := kept.Fill(found); err != nil {
				return err
			}
			found = nil
		}
		turns.rest(ctx)
		return nil
	})
	if err != nil {
		return err
	}
	if err := kept.Fill(found); err != nil {
		return err
	}
	return kept.Filled(upTo)
}
