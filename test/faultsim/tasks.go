package faultsim

import (
	"context"
	"iter"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
)

// task runs one of the leader's duties as a coroutine. It sleeps while its command is committed, so the product's
// blocking code runs unchanged, and yet only one thing happens at a time.
type task struct {
	// sleep returns false if the term has ended instead.
	sleep func() bool
	wake  func()
}

type taskKey struct{}

// shortestPause spares the simulation the passes that a small cluster does several times a second.
const shortestPause = time.Second

// repeat runs a duty until the term ends.
func (s *server) repeat(name string, pass part.Pass) {
	w, t := s.w, new(task)
	if w.only != nil && !slices.Contains(w.only, name) {
		return
	}
	ctx, cancel := context.WithCancel(context.WithValue(context.Background(), taskKey{}, t))
	next, stop := iter.Pull(func(yield func(struct{}) bool) {
		defer w.catch()
		t.sleep = func() bool { return yield(struct{}{}) }
		for awake := true; awake; awake = t.sleep() {
			w.pause(max(pass(ctx), shortestPause, w.slow[name]), t.wake)
		}
	})
	t.wake = func() { next() }
	s.stops = append(s.stops, cancel, stop)
	w.pause(0, t.wake)
}

func (s *server) stopTasks() {
	for _, stop := range s.stops {
		stop()
	}
	s.stops = nil
}

// Propose implements part.Log. A duty waits for its command. A person's command goes to the client, which repeats
// it until its fate is known.
func (s *server) Propose(ctx context.Context, c state.Command) (index uint64, r state.Result, err error) {
	if ctx.Err() != nil {
		return 0, r, ctx.Err()
	}
	t, isDuty := ctx.Value(taskKey{}).(*task)
	if !isDuty {
		s.w.client.send(c)
		return 0, r, errUnknown
	}
	s.w.propose(s, c, func(result state.Result, failure error) {
		index, r, err = s.w.state.Index, result, failure
		t.wake()
	})
	if !t.sleep() {
		return 0, state.Result{}, errUnknown
	}
	return index, r, err
}
