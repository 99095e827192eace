package agent

import "github.com/sluice-project/sluice/agent/reconcile"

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
