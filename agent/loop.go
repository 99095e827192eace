package agent

import (
	"context"
	"sync"
	"time"

	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/store"
	"github.com/sluice-project/sluice/workload"
)

// loop implements part.Loop. It holds the reconciler and the record, and knows no part.
type loop struct {
	node  *part.Node
	ctx   context.Context // of Run
	calls chan func()     // from other goroutines into the loop
	wg    sync.WaitGroup

	controller    *reconcile.Controller
	pendingEvents eventBatch
	execute       func([]reconcile.Effect)

	store   *store.Store
	faults  *store.FaultCopy // It is nil without Config.GPUStateDir.
	record  store.Record     // what the controller does not keep itself
	dirty   bool             // record differs from the disk in something that can wait
	failed  bool             // the newest save did not succeed
	saved   time.Duration    // CLOCK_BOOTTIME, of the newest save
	savedIn time.Duration    // how long it took
}

func (l *loop) Context() context.Context { return l.ctx }

func (l *loop) Go(f func()) { l.wg.Go(f) }

func (l *loop) State() *reconcile.State { return &l.controller.State }

func (l *loop) Clocks() reconcile.Now { return l.controller.Now(l.reading()) }

func (l *loop) SaveAfter(age time.Duration) { l.dirty = l.dirty || l.node.Boottime()-l.saved >= age }

// eventBatch holds the workload events that the reconciler has not received yet. When a hall of miners starts
// or stops, its events share one step and one disk write.
type eventBatch struct {
	events []reconcile.Event
	then   []func()
}

// queueEvent queues an event, which the reconciler gets before anything else. It calls then once the event's
// consequences are on disk.
func (l *loop) queueEvent(e reconcile.Event, then func()) {
	l.pendingEvents.events = append(l.pendingEvents.events, e)
	if then != nil {
		l.pendingEvents.then = append(l.pendingEvents.then, then)
	}
}

// flushEvents applies the queued events to the reconciler.
func (l *loop) flushEvents() {
	if len(l.pendingEvents.events) == 0 {
		return
	}
	now := l.pendingEvents
	l.pendingEvents = eventBatch{}
	l.execute(l.controller.Apply(reconcile.Together(now.events), l.reading()))
	for _, then := range now.then {
		then()
	}
}

// Call runs f in the loop, or drops it once the agent ends.
func (l *loop) Call(ctx context.Context, f func()) {
	select {
	case l.calls <- f:
	case <-ctx.Done():
	}
}

// Apply steps the reconciler and executes what it asks for, in order. When the
// disk refuses, what had to be on it first is not done: it fails as a start
// does and is tried again later. Stops and leases that are cut short wait for no
// disk.
func (l *loop) Apply(event reconcile.Event) {
	l.flushEvents()
	l.execute(l.controller.Apply(event, l.reading()))
}

// Save writes the record; failures are loud and harmless to what runs.
func (l *loop) Save() bool {
	l.record.Memory = l.controller.Memory
	began := l.node.Boottime()
	defer func() { l.saved = l.node.Boottime(); l.savedIn = l.saved - began }()
	if l.faults != nil {
		if err := l.faults.Save(l.record); err != nil {
			l.node.Log.Error("the copy of the devices' faults is not written", "error", err)
		}
	}
	if err := l.store.Save(l.record); err != nil {
		l.node.Log.Error("agent state not written", "error", err)
		l.dirty, l.failed = true, true
		return false
	}
	l.dirty, l.controller.Dirty, l.failed = false, false, false
	return true
}

// reading of the node's own clocks.
func (l *loop) reading() reconcile.Reading {
	return reconcile.Reading{BootID: l.node.Boot, Boot: l.node.Boottime(), Wall: workload.Instant(l.node.Now().UnixMilli())}
}

// saveEvery is how soon the disk has what can wait. A slow one has it later: patience keeps
// the loop, which writes it, free for nine tenths of its time.
const (
	saveEvery = time.Second
	patience  = 9
)
