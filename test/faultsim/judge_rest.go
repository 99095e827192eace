package faultsim

import (
	"fmt"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

const (
	// minQuiet exceeds any job's lease with its grace.
	minQuiet = 100 * time.Second
	// settleTimeout is how long a calm cluster may take to come to rest.
	settleTimeout = 90 * time.Minute
)

// quiet returns how long nothing may move before a calm cluster is at rest. Rounds must have followed the last dwell.
func (w *world) quiet() time.Duration { return max(minQuiet, w.dwell+30*time.Second) }

func (w *world) atRest() bool {
	reports := func(n *node) bool { return len(n.control.Journal) > 0 }
	return w.calm && w.now-w.seen.lastChange > w.quiet() && len(w.doubts) == 0 && !slices.ContainsFunc(w.nodes, reports)
}

// settle plays until the cluster is at rest, and reports whether the run can go on.
func (w *world) settle() bool {
	w.run(max(w.now, w.unrest)+settleTimeout, w.atRest)
	if !w.atRest() {
		w.fail(ruleQuiet, "work still moves after %s without a fault", settleTimeout)
	}
	return w.failed == nil && w.atRest()
}

// checkPlan judges the plan of a cluster at rest. A worse plan gets some time, as a window may be about to begin.
func (w *world) checkPlan() {
	if w.betterPlan() == "" {
		return
	}
	w.cover["plan judged again"]++
	w.runUntil(max(w.now+progressTimeout, w.lastEdge()+time.Minute))
	if !w.settle() {
		return
	}
	if better := w.betterPlan(); better != "" {
		w.fail(rulePlan, "%s", better)
	}
}

// lastEdge returns the time by which every short window is over; see drawWindow.
func (w *world) lastEdge() time.Duration { return w.unrest*4/3 + 2*time.Minute }

// preemptions holds the attempts that plans have stopped since the last new input.
type preemptions struct {
	stopped map[workload.JobID]int
	// surroundings describes the prices and limits at the last stop.
	surroundings string
}

// isInput reports whether a command tells the planner something that its own plans have not caused.
func isInput(c state.Command) bool {
	if c.Data != nil && c.Data.Cache != nil { // A node that has fetched a job's inputs opens a place to it.
		return true
	}
	if s := c.Scaled; s != nil && s.Start > 0 && (s.Reason.Code == workload.CodeDemand || s.Reason.Code == workload.CodeReplaced) {
		return true // A service's load has risen, or one of its replicas is faulty.
	}
	return c.Request != "" || c.Policy != nil || c.Orders != nil || c.Node != nil || c.Devices != nil || c.Silent != nil || c.Lost != nil || c.Readings != nil
}

func (w *world) surroundings() (text string) {
	for _, l := range w.limits {
		text += fmt.Sprint(l.has(w.now), l.has(w.now+time.Minute))
	}
	for _, s := range w.sites {
		text += fmt.Sprint(s.price(w.now))
	}
	ended := slices.DeleteFunc(slices.Clone(w.state.JobIDs()), func(id workload.JobID) bool { return !w.state.Jobs.Ref(id).Phase.Final() })
	exits := 0
	for _, j := range w.state.Jobs.Refs() { // No plan makes a job exit by itself. The order does not matter for a sum.
		exits += j.Failures
	}
	monthEnds := w.restOfMonth() <= time.Minute // Jobs stop in time to save before the next month's demand charge begins.
	return text + fmt.Sprint(ended, exits, w.month(), monthEnds)
}

// checkPreemptions holds ruleCycles once the faults are over.
func (w *world) checkPreemptions(c state.Command) {
	p := &w.preemptions
	if !w.calm || w.o.Storm || w.leaping || isInput(c) {
		*p = preemptions{}
		return
	}
	if c.Plan == nil || len(c.Plan.Stops) == 0 {
		return
	}
	if now := w.surroundings(); now != p.surroundings {
		*p = preemptions{map[workload.JobID]int{}, now}
	}
	for _, stop := range c.Plan.Stops {
		if stop.Reason.Code == workload.CodeTimeLimit {
			continue
		}
		w.cover["preempted without a fault"]++
		if first, before := p.stopped[stop.Job]; before && first != stop.Attempt && !w.isFirstStopForDraw(stop) {
			w.fail(ruleCycles, "job %d loses its devices a second time, with %s", stop.Job, stop.Reason.Code)
		}
		p.stopped[stop.Job] = stop.Attempt
	}
}

// isFirstStopForDraw reports whether a cap stops a job for the first time, because jobs draw more than their orders. That
// measurement is a new input.
func (w *world) isFirstStopForDraw(stop state.Stop) bool {
	j := w.state.Jobs.At(stop.Job)
	again := slices.ContainsFunc(j.Attempts[:stop.Attempt-1], func(a state.Attempt) bool { return a.StopCause() == state.StopLimit })
	return stop.Cause == state.StopLimit && !again && w.atCap()
}
