package part

import (
	"context"
	"time"
)

// Setting returns the present value of a setting of the whole cluster. The version changes with the value.
type Setting[T any] func() (value T, version uint64)

// Fixed returns a setting that never changes.
func Fixed[T any](value T) Setting[T] { return func() (T, uint64) { return value, 0 } }

// Get returns the present value.
func (s Setting[T]) Get() T {
	value, _ := s()
	return value
}

// settingPoll is how soon a loop notices a new value.
const settingPoll = 2 * time.Second

// Follow runs a loop with the present value, and starts it again whenever the value changes.
func (s Setting[T]) Follow(ctx context.Context, loop func(context.Context, T) error) error {
	for ctx.Err() == nil {
		value, version := s()
		current, cancel := context.WithCancel(ctx)
		err := Run(current, func(ctx context.Context) error { return loop(ctx, value) }, func(ctx context.Context) error {
			for Wait(ctx, nil, settingPoll) {
				if _, now := s(); now != version {
					cancel()
				}
			}
			return nil
		})
		failed := current.Err() == nil
		cancel()
		if failed {
			return err
		}
	}
	return ctx.Err()
}
