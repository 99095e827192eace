package agent

import (
	"context"
	"time"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/workload"
)

// eventBatch holds the workload events that the reconciler has not received yet. When a hall of miners starts
// or stops, its events share one step and one disk write.
type eventBatch struct {
	events []reconcile.Event
	then   []func()
}

// maxBatch bounds a batch, because heartbeats and orders must not wait long.
const maxBatch = 1024

// batchEvents handles the calls and exits that are already waiting, and applies their events as one batch.
func (a *Agent) batchEvents() {
	for range maxBatch {
		select {
		case call := <-a.calls:
			call()
		case end := <-a.runner.Ends():
			a.runEnded(end)
		default:
			a.flushEvents()
			return
		}
	}
	a.flushEvents()
}

// queueEvent queues an event, which the reconciler gets before anything else. It calls then once the event's
// consequences are on disk.
func (a *Agent) queueEvent(e reconcile.Event, then func()) {
	a.pendingEvents.events = append(a.pendingEvents.events, e)
	if then != nil {
		a.pendingEvents.then = append(a.pendingEvents.then, then)
	}
}

// flushEvents applies the queued events to the reconciler.
func (a *Agent) flushEvents() {
	if len(a.pendingEvents.events) == 0 {
		return
	}
	now := a.pendingEvents
	a.pendingEvents = eventBatch{}
	a.execute(a.controller.Apply(reconcile.Together(now.events), a.reading()))
	for _, then := range now.then {
		then()
	}
}

// call runs f in the loop, or drops it once the agent ends.
func (a *Agent) call(ctx context.Context, f func()) {
	select {
	case a.calls <- f:
	case <-ctx.Done():
	}
}

// apply steps the reconciler and executes what it asks for, in order. When the
// disk refuses, what had to be on it first is not done: it fails as a start
// does and is tried again later. Stops and leases that are cut short wait for no
// disk.
func (a *Agent) apply(event reconcile.Event) {
	a.flushEvents()
	a.execute(a.controller.Apply(event, a.reading()))
}

// save writes the record; failures are loud and harmless to what runs.
func (a *Agent) save() bool {
	a.record.Memory = a.controller.Memory
	began := a.config.Boottime()
	defer func() { a.saved = a.config.Boottime(); a.savedIn = a.saved - began }()
	if err := a.store.save(a.record); err != nil {
		a.config.Log.Error("agent state not written", "error", err)
		a.dirty, a.failed = true, true
		return false
	}
	a.dirty, a.controller.Dirty, a.failed = false, false, false
	return true
}

// reading of the node's own clocks.
func (a *Agent) reading() reconcile.Reading {
	return reconcile.Reading{BootID: a.boot, Boot: a.config.Boottime(), Wall: workload.Instant(a.config.Now().UnixMilli())}
}

// saveEvery is how soon the disk has what can wait. A slow one has it later: patience keeps
// the loop, which writes it, free for nine tenths of its time.
const (
	saveEvery = time.Second
	patience  = 9
)
