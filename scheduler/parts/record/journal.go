package record

import (
	"context"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/audit"
	"github.com/sluice-project/sluice/scheduler/store/books"
)

// entryFunc returns the journal entries for a command that was just applied.
type entryFunc[T any] func(c state.Command, changes []audit.Entry) []T

// syncJournal writes pending entries, and backfills from the history what the journal missed. On a
// server's first start with the journal, that is everything. begin receives the state into which
// the history is replayed.
func syncJournal[T any](ctx context.Context, s *Service, store *books.Journal[T], name string, begin func(*state.State) entryFunc[T]) error {
	if upTo := store.Missing(); upTo > 0 && s.historyReadable() {
		s.Logger.Info("reading the history into "+name, "up to entry", upTo)
		if err := fillJournal(ctx, s, store, upTo, begin); err != nil {
			return err
		}
	}
	if !store.Pending() {
		return nil
	}
	return store.Sync()
}

func fillJournal[T any](ctx context.Context, s *Service, store *books.Journal[T], upTo uint64, begin func(*state.State) entryFunc[T]) error {
	replayed, limiter := state.New(), throttle{time.Now()}
	take := begin(replayed)
	var found []T
	err := s.replay(ctx, replayed, upTo, func(_ uint64, c state.Command, changes []audit.Entry) error {
		if found = append(found, take(c, changes)...); len(found) >= fillRows {
			if err := store.Fill(found); err != nil {
				return err
			}
			found = nil
		}
		limiter.pause(ctx)
		return nil
	})
	if err != nil {
		return err
	}
	if err := store.Fill(found); err != nil {
		return err
	}
	return store.Filled(upTo)
}
