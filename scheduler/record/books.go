package record

import (
	"context"
	"time"

	"github.com/sluice-project/sluice/scheduler/audit"
	"github.com/sluice-project/sluice/scheduler/ledger"
	"github.com/sluice-project/sluice/scheduler/state"
)

const (
	// writeBooksEvery is how long what was booked may wait for the disk. What a crash
	// takes comes again with the log.
	writeBooksEvery = 5 * time.Second
	// fillRows is how many rows are written at once while the history is read in, and
	// fillSlice how long that works before it rests for as long: a server has more
	// urgent things to do.
	fillRows  = 10_000
	fillSlice = 50 * time.Millisecond
)

// keepBooks writes what is booked, and fills in from the history what the books did not
// follow: all of it on the first start of a server that has them.
func (s *Service) keepBooks(ctx context.Context) error {
	tick := time.NewTicker(writeBooksEvery)
	defer tick.Stop()
	told := ""
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
		}
		err := s.machine.books.Sync()
		if upTo := s.machine.books.Missing(); err == nil && upTo > 0 && s.historyComplete() {
			err = s.fillBooks(ctx, upTo)
		}
		if err == nil {
			err = s.keepTrail(ctx)
		}
		if err == nil {
			err = s.keepPower(ctx)
		}
		if err == nil {
			half := turns{time.Now()}
			err = s.machine.books.Pack(ctx, func() { half.rest(ctx) })
		}
		switch {
		case err == nil:
			told = ""
		case ctx.Err() == nil && err.Error() != told: // a fault that lasts is told once
			told = err.Error()
			s.Logger.Error("the books are behind; trying again", "err", err)
		}
	}
}

// fillBooks plays the history up to an entry, and enters what it booked.
func (s *Service) fillBooks(ctx context.Context, upTo uint64) error {
	kept := s.machine.books
	if err := kept.Refill(); err != nil {
		return err
	}
	s.Logger.Info("reading the history into the books", "up to entry", upTo)
	again, sheet, turns := state.New(), &ledger.Sheet{}, turns{time.Now()}
	again.KeepSheet()
	err := s.replay(ctx, again, upTo, func(uint64, state.Command, []audit.Entry) error {
		if more := again.TakeSheet(); more != nil {
			sheet.Join(more)
		}
		if len(sheet.Rows) >= fillRows {
			if err := kept.Fill(sheet); err != nil {
				return err
			}
			sheet = &ledger.Sheet{}
		}
		turns.rest(ctx)
		return nil
	})
	if err != nil {
		return err
	}
	if err := kept.Fill(sheet); err != nil {
		return err
	}
	return kept.Filled(upTo)
}

// turns has long work take half of the time.
type turns struct{ begun time.Time }

func (t *turns) rest(ctx context.Context) {
	if spent := time.Since(t.begun); spent > fillSlice {
		select {
		case <-ctx.Done():
		case <-time.After(spent):
		}
		t.begun = time.Now()
	}
}
