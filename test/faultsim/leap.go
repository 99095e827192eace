package faultsim

import (
	"github.com/sluice-project/sluice/workload"
)

// A leaping world skips the time in which nothing is expected to change, and so plays a year in seconds. Leader
// and agents are the same as in any run. Messages take no time, and periodic work runs once at each leap.

// roundsPerLeap bounds the rounds that one leap waits for.
const roundsPerLeap = 5

// leap moves to an instant, and decides until no device moves.
func (w *world) leap(to workload.Instant) {
	w.skip(to)
	for range roundsPerLeap {
		before := w.seen.changes
		w.leader.round()
		w.runUntil(w.now)
		if w.seen.changes == before {
			return
		}
	}
}

// skip moves to an instant, and does the periodic work without a round.
func (w *world) skip(to workload.Instant) {
	w.now = to.Sub(w.began)
	for _, n := range w.nodes {
		n.stayInTouch()
	}
	w.runUntil(w.now)
	timers := w.timers
	w.timers = nil
	for _, do := range timers {
		do()
		w.runUntil(w.now)
	}
}

// stayInTouch stands for the heartbeats that a leap has skipped.
func (n *node) stayInTouch() {
	if n.link == nil || !n.control.Up() {
		return
	}
	n.link.server.heardFrom(n.link)
	n.heard = n.w.now
	n.control.Heard(n.bootClock())
	beat, _ := n.control.Beat(n.bootClock(), silence)
	n.execute(n.control.Acked(beat, n.w.wall(), n.w.wall(), n.read()))
	n.pump()
}
