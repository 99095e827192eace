package faultsim

import (
	"cmp"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// rampWindow is a little less than a minute, as a process starts a moment after its turn.
const rampWindow = 55 * time.Second

// commitment is the draw that a site's processes reach once they are warm.
type commitment struct {
	jobs, mining float64
	stopping     float64 // It is the part of mining that has its order to stop.
}

// checkRamps judges how fast mining raises each site's draw. A device above the whole ramp may start alone.
func (w *world) checkRamps() {
	for _, s := range w.sites {
		if s.ramp == 0 || w.drifting { // Nodes take turns by their clocks.
			continue
		}
		now, allowed := w.commitmentOf(s)
		// The highest of the oldest two looks counts, as a device may be between two uses.
		const looks = int(rampWindow/judgeEvery) + 1
		if s.committed == nil {
			s.committed = make([]commitment, looks)
		}
		rise := now.mining - now.stopping - max(s.committed[0].mining, s.committed[1].mining)
		mostJobs := slices.MaxFunc(s.committed, func(a, b commitment) int { return cmp.Compare(a.jobs, b.jobs) }).jobs
		rise -= max(mostJobs-now.jobs, 0) // A miner takes over an ended job's power at once.
		s.committed = append(s.committed[1:], now)
		w.cover["ramp checked"] = 1
		if rise > allowed*(1+figureError) {
			w.fail(ruleRamps, "miners raise the draw of %s by %.0f W in %s, want at most %.0f W", s.name, rise, rampWindow, allowed)
		}
	}
}

// commitmentOf also returns by how much the site's draw may rise in a minute.
func (w *world) commitmentOf(s *site) (now commitment, allowed float64) {
	allowed = s.ramp
	for _, m := range w.machines() {
		if m.n.site == s {
			watts := meterWatts(m, m.use()).value - meterWatts(m, use{}).value
			now.jobs += valueIf(m.trains(), watts, 0)
			now.mining += valueIf(m.trains(), 0, watts)
			now.stopping += valueIf(m.order() != nil && m.proc.stopping, watts, 0)
			allowed = max(allowed, mostWatts(m, use{}).value)
		}
	}
	return now, allowed
}

// sampleStoppedJobs adds the jobs that a plan is about to stop to the last look, as one may have run for only a moment.
func (w *world) sampleStoppedJobs(p *state.Plan) {
	for _, s := range w.sites {
		if last := len(s.committed) - 1; last >= 0 && len(p.Stops) > 0 {
			now, _ := w.commitmentOf(s)
			s.committed[last].jobs = max(s.committed[last].jobs, now.jobs)
		}
	}
}

// checkRampWait judges how long a machine waits for its turn.
func (w *world) checkRampWait(m *machine) {
	trains := m.record().Assigned.Kind == workload.Training
	key := doubtKey{ruleWorks, string(m.device.ID) + valueIf(trains, "'s job", "'s miner")}
	if !trains {
		w.pauseWhileJobsUseRamp(key, m.n.site)
	}
	w.doubt(key.rule, key.subject, rampTimeout, "waits for its turn on the ramp")
}

// pauseWhileJobsUseRamp stops the clock of a miner's wait, because jobs go first. Their use includes the rest of a job's minute
// if the miners must leave that to it.
func (w *world) pauseWhileJobsUseRamp(key doubtKey, s *site) {
	line := w.state.Lines[s.name]
	usedUntil := max(line.Paid, min(line.Rest, line.Paid.Add(time.Minute)))
	if wait, open := w.doubts[key]; open && (len(line.Waiting) > 0 || w.wall() < usedUntil) {
		wait.from += judgeEvery
		w.doubts[key] = wait
	}
}

// gridNotice lies between the shortest and the longest grace of drawn jobs.
const gridNotice = 4 * time.Second

// isSlow reports whether a use may still run at the grid's call, and could not stop within the notice.
func (u use) isSlow() bool {
	return u.job != nil && u.job.Spec.Limits.Time == 0 && (u.job.Spec.Checkpoint.Grace > gridNotice || u.job.Spec.Replica != nil)
}

// slowDraw is what a site would still draw at the end of the grid's notice.
func (l *limit) slowDraw() amount {
	return func(m *machine, u use) figure { return l.draw()(m, valueIf(u.isSlow(), u, use{})) }
}

// checkNotices judges the promises to the grid.
func (w *world) checkNotices() {
	for _, l := range w.limits {
		slow := func(m *machine) bool { return l.covers(m.n) && m.use().isSlow() }
		if l.kind != noticeLimit || !slices.ContainsFunc(w.machines(), slow) {
			continue
		}
		w.cover["notice checked"] = 1
		var granted workload.Instant
		for _, m := range w.machines() {
			if slow(m) {
				attempt, _ := m.use().job.Current()
				granted = max(granted, attempt.Created)
			}
		}
		// Hours before the window, a notice limits only starts. No start can allow for a node that joins later.
		foreseen := func(m *machine, u use) figure {
			hadJoined := w.state.Nodes.Ref(m.n.id) != nil && w.began.Add(m.n.joined) <= granted
			return valueIf(hadJoined, l.slowDraw()(m, u), figure{})
		}
		if draw := w.sumOf(foreseen); draw.value-draw.margin > float64(l.watts) {
			w.doubt(ruleNotice, l.name, capTimeout, "would leave %.0f W, want at most %d W", draw.value, l.watts)
		}
	}
}

// keepsPromise reports whether a site could clearly keep its promise with one more job on a node.
func (w *world) keepsPromise(j *state.Job, n *node) bool {
	return !slices.ContainsFunc(w.limits, func(l *limit) bool {
		if l.kind != noticeLimit || !l.covers(n) || !(use{job: j}).isSlow() {
			return false
		}
		draw := w.sumOf(l.slowDraw()).plus(meterWatts(n.machines[0], use{job: j}).times(float64(j.Spec.Gang.GPUs)))
		return draw.value+draw.margin > float64(l.watts) || w.recent(nodeFault, judgeEvery)
	})
}
