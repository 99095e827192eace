package record

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/sluice-project/sluice/scheduler/store/books/postgres"
	"github.com/sluice-project/sluice/workload"
)

// copyEvery is the interval between copies to the company's database. Only finished hours are
// copied, so a shorter interval would gain nothing.
const copyEvery = 20 * time.Second

// notBegun is the condition of the copy before the first attempt.
var notBegun = workload.Condition{State: workload.ConditionFailing, Text: "not begun yet"}

// copier keeps the copy of the books in a database that the company names.
type copier struct {
	to      *postgres.Copier // It is nil if no database is configured.
	waiting map[int]bool     // These days still have to be copied.

	mu    sync.Mutex
	state workload.Condition
}

// condition reports how the copy fares. It is the zero value where there is no copy.
func (c *copier) condition() workload.Condition {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.state
}

// copyBooks copies new bookings while the server runs. Nothing else waits for the database.
func (s *Service) copyBooks(ctx context.Context) error {
	c := &s.copier
	if c.to == nil {
		return nil
	}
	defer c.to.Close()
	for {
		state := workload.Condition{State: workload.ConditionOK}
		switch err := s.copyChangedDays(ctx); {
		case errors.Is(err, postgres.ErrLeaseHeld): // The server that copies reports the condition.
		case ctx.Err() != nil:
			return ctx.Err()
		case err != nil:
			state = workload.Failure(err)
			c.to.Close()
		}
		c.mu.Lock()
		changed := c.state != state
		c.state = state
		c.mu.Unlock()
		if changed && state.Fails() { // A lasting fault is logged once.
			s.Logger.Error("the books are not copied; trying again", "err", state.String())
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(copyEvery):
		}
	}
}

func (s *Service) copyChangedDays(ctx context.Context) error {
	c, store := &s.copier, s.machine.books
	coarse := store.Missing() > 0
	if coarse && s.historyComplete() {
		return nil // The books are being backfilled.
	}
	fresh, err := c.to.Open(ctx)
	if err != nil {
		return err
	}
	days := store.Touched()
	if fresh {
		if days, err = store.AllDays(ctx); err != nil {
			return err
		}
	}
	for _, day := range days {
		c.waiting[day] = true
	}
	limiter := throttle{time.Now()}
	for _, day := range slices.Backward(slices.Sorted(maps.Keys(c.waiting))) { // The newest days are queried most.
		d, err := store.Day(ctx, day)
		if err == nil {
			err = c.to.Copy(ctx, d, coarse)
		}
		if err != nil {
			return err
		}
		delete(c.waiting, day)
		limiter.pause(ctx)
	}
	return nil
}
