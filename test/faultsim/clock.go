package faultsim

import (
	"container/heap"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// clock is the virtual time of a run, with all that is yet to happen.
type clock struct {
	now    time.Duration
	queue  events
	serial uint64 // It keeps events of one instant in order.
	// timers holds the periodic work of a leaping world, which waits for the next leap.
	timers []func()
}

type event struct {
	at     time.Duration
	serial uint64
	do     func()
}

type events []event

func (q events) Len() int { return len(q) }
func (q events) Less(i, j int) bool {
	return q[i].at < q[j].at || q[i].at == q[j].at && q[i].serial < q[j].serial
}
func (q events) Swap(i, j int) { q[i], q[j] = q[j], q[i] }
func (q *events) Push(e any)   { *q = append(*q, e.(event)) }
func (q *events) Pop() any {
	old := *q
	e := old[len(old)-1]
	*q = old[:len(old)-1]
	return e
}

func (w *world) after(d time.Duration, do func()) {
	w.serial++
	heap.Push(&w.queue, event{w.now + max(d, 0), w.serial, do})
}

// pause is after for periodic work.
func (w *world) pause(d time.Duration, do func()) {
	if w.leaping {
		w.timers = append(w.timers, do)
		return
	}
	w.after(d, do)
}

// every repeats do for as long as it returns true.
func (w *world) every(d time.Duration, do func() bool) {
	var again func()
	again = func() {
		if do() {
			w.pause(d, again)
		}
	}
	w.pause(d, again)
}

// latency draws how long a message, a write or a process takes.
func (w *world) latency(lo, hi time.Duration) time.Duration {
	if w.leaping {
		return 0
	}
	return w.between(lo, hi)
}

// run plays up to a time, or until done reports true.
func (w *world) run(until time.Duration, done func() bool) {
	for len(w.queue) > 0 && w.queue[0].at <= until {
		if w.failed != nil || done() {
			return
		}
		e := heap.Pop(&w.queue).(event)
		w.now = max(w.now, e.at)
		e.do()
	}
	w.now = max(w.now, until)
}

func (w *world) runUntil(until time.Duration) { w.run(until, func() bool { return false }) }

// wall is the true time, and also that of the market.
func (w *world) wall() workload.Instant { return w.began.Add(w.now) }

// span is a part of a run.
type span struct{ from, until time.Duration }

const forever = time.Duration(1 << 60)

func (s span) has(at time.Duration) bool { return s.from <= at && at < s.until }

func (s span) widened(by time.Duration) span { return span{s.from - by, s.until + by} }
