package record

import (
	"context"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/audit"
	"github.com/sluice-project/sluice/workload/pace"
)

const (
	// writeBooksEvery is how long bookings may stay unwritten. After a crash the log restores them.
	writeBooksEvery = 5 * time.Second
	// fillRows is how many rows are written at once during a backfill from the history. After working
	// for fillSlice, the backfill pauses as long as it worked, because the server has more urgent
	// tasks.
	fillRows  = 10_000
	fillSlice = 50 * time.Millisecond
)

// maintainBooks writes new bookings, and backfills from the history what the books missed. On a
// server's first start with books, that is everything.
func (s *Service) maintainBooks(ctx context.Context) error {
	logged := ""
	for range pace.Every(ctx, writeBooksEvery) {
		err := s.machine.books.Sync()
		if upTo := s.machine.books.Missing(); err == nil && upTo > 0 && s.historyReadable() {
			err = s.fillBooks(ctx, upTo)
		}
		if err == nil {
			err = s.syncTrail(ctx)
		}
		if err == nil {
			err = s.syncPower(ctx)
		}
		if err == nil {
			limiter := throttle{time.Now()}
			err = s.machine.books.Pack(ctx, func() { limiter.pause(ctx) })
		}
		switch {
		case err == nil:
			logged = ""
		case ctx.Err() == nil && err.Error() != logged:
			logged = err.Error()
			s.Logger.Error("the books are behind; trying again", "err", err)
		}
	}
	return ctx.Err()
}

// fillBooks replays the history up to an entry and stores the bookings.
func (s *Service) fillBooks(ctx context.Context, upTo uint64) error {
	store := s.machine.books
	if err := store.Refill(); err != nil {
		return err
	}
	s.Logger.Info("reading the history into the books", "up to entry", upTo)
	replayed, sheet, limiter := state.New(), &ledger.Sheet{}, throttle{time.Now()}
	replayed.KeepSheet()
	err := s.replay(ctx, replayed, upTo, func(uint64, state.Command, []audit.Entry) error {
		if more := replayed.TakeSheet(); more != nil {
			sheet.Join(more)
		}
		if len(sheet.Rows) >= fillRows {
			if err := store.Fill(sheet); err != nil {
				return err
			}
			sheet = &ledger.Sheet{}
		}
		limiter.pause(ctx)
		return nil
	})
	if err != nil {
		return err
	}
	if err := store.Fill(sheet); err != nil {
		return err
	}
	return store.Filled(upTo)
}

// throttle limits background work to half of the time.
type throttle struct{ begun time.Time }

func (t *throttle) pause(ctx context.Context) {
	if spent := time.Since(t.begun); spent > fillSlice {
		select {
		case <-ctx.Done():
		case <-time.After(spent):
		}
		t.begun = time.Now()
	}
}
