package record

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/sluice-project/sluice/scheduler/books/postgres"
	"github.com/sluice-project/sluice/workload"
)

// copyEvery is how long news of the books waits for the company's own database. An hour is
// copied once it is over, so that nothing is gained by more haste.
const copyEvery = 20 * time.Second

// notBegun is the condition of the copy before the first attempt.
var notBegun = workload.Condition{State: workload.ConditionFailing, Text: "not begun yet"}

// copier keeps the copy of the books in a database that the company names.
type copier struct {
	to      *postgres.Copier // nil: there is none
	waiting map[int]bool     // days

	mu    sync.Mutex
	state workload.Condition
}

// condition reports how the copy fares. It is the zero value where there is no copy.
func (c *copier) condition() workload.Condition {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.state
}

// copyBooks copies what is new for as long as the server runs. Whatever becomes of the
// database, nothing else waits for it.
func (s *Service) copyBooks(ctx context.Context) error {
	c := &s.copier
	if c.to == nil {
		return nil
	}
	defer c.to.Close()
	for {
		state := workload.Condition{State: workload.ConditionOK}
		switch err := s.copyNews(ctx); {
		case errors.Is(err, postgres.ErrOther): // which tells how it fares
		case ctx.Err() != nil:
			return ctx.Err()
		case err != nil:
			state = workload.Failure(err)
			c.to.Close()
		}
		c.mu.Lock()
		news := c.state != state
		c.state = state
		c.mu.Unlock()
		if news && state.Fails() { // a fault that lasts is told once
			s.Logger.Error("the books are not copied; trying again", "err", state.String())
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(copyEvery):
		}
	}
}

func (s *Service) copyNews(ctx context.Context) error {
	c, kept := &s.copier, s.machine.books
	coarse := kept.Missing() > 0
	if coarse && s.historyComplete() {
		return nil // they are being filled in
	}
	fresh, err := c.to.Open(ctx)
	if err != nil {
		return err
	}
	days := kept.Touched()
	if fresh {
		if days, err = kept.AllDays(ctx); err != nil {
			return err
		}
	}
	for _, day := range days {
		c.waiting[day] = true
	}
	half := turns{time.Now()}
	for _, day := range slices.Backward(slices.Sorted(maps.Keys(c.waiting))) { // the newest are asked for most
		d, err := kept.Day(ctx, day)
		if err == nil {
			err = c.to.Copy(ctx, d, coarse)
		}
		if err != nil {
			return err
		}
		delete(c.waiting, day)
		half.rest(ctx)
	}
	return nil
}
