package planner

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/decide"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// A job with a reservation has its GPUs for a window of time. Until then they mine, or run jobs
// that can leave in time. Three rules keep the promise: a job that could not leave in time gets
// only the GPUs that no window needs, jobs in the way are stopped early enough to save, and inside
// its window the job goes before all others. All times here are of the real clock.

const (
	// clearMargin is the time that a stop may take beyond the job's grace.
	clearMargin = time.Minute
	// windowLift is added to each device of a job that starts in its window, in micro-units an hour.
	// No price of a quota or of a highest draw comes near it.
	windowLift = 1_000_000_000
)

// windows are the reservations that are not over, with the devices that this round keeps for them.
type windows struct {
	*base
	stock *stock

	list    []window // by begin
	tenures []tenure // by device
	// keptFor is, by device, the first window that needs it; decide.None: none does.
	keptFor []int
	evicted map[workload.JobID]workload.Reason
}

// window is one reservation that has not started yet.
type window struct {
	job         *state.Job
	from, until workload.Instant
	class       int   // decide.None: no class has any room
	devices     []int // fewer than the gang where the promise cannot be kept
	nodes       []int // of a gang that asks for shares of nodes, ascending
}

func (w *window) whole() bool { return len(w.devices) == w.job.Spec.Gang.GPUs }

// tenure is how long a job has a device. The zero value is a device without a job.
type tenure struct {
	job   workload.JobID
	firm  workload.Instant // until then the job cannot be stopped
	clear workload.Instant // the device is free by then if the job is stopped as early as may be
	end   workload.Instant // the device is free by then without a stop
}

// inWindow reports whether a job's window is open.
func (b *base) inWindow(j *state.Job) bool {
	from, until := j.Spec.Window()
	return j.Reserved != nil && from <= b.Wall && b.Wall < until
}

// tenureOf is that of a running job, or of a queued one if it started now.
func (b *base) tenureOf(j *state.Job) tenure {
	t := tenure{job: j.ID, end: never}
	protected := b.Wall.Add(j.Spec.Limits.Protected)
	grace, begins := j.Grace(b.Cluster.MaxGrace), b.Wall.Add(startMargin)
	if a, ok := j.Current(); ok && j.Phase == workload.Active && a.Started != 0 {
		protected, grace, begins = protected-(b.Now-a.Started), j.StopGrace(a, b.Cluster.MaxGrace), b.Wall
	} else if j.Phase != workload.Active || j.Spec.Limits.Protected > 0 { // no job starts only to be stopped
		protected = protected.Add(startMargin)
	}
	if j.Spec.Limits.Time > 0 {
		t.end = (begins + runLeft(j, b.Wall)).Add(grace)
	}
	tenant, limit := b.Policy.Tenant(j.Spec.Tenant), j.Spec.Limits.Preemptions
	switch _, until := j.Spec.Window(); {
	case j.Reserved != nil && b.Wall < until: // the next window may begin where this one ends
		t.firm, t.clear = until, until
		return t
	case j.Reserved != nil:
		t.firm = b.Wall
	case tenant != nil && tenant.Guarantee > 0, limit > 0 && preemptions(j) >= limit:
		t.firm = never // a guarantee may come to cover any job of its tenant
	default:
		t.firm = max(protected, b.Wall)
	}
	t.firm, t.clear = min(t.firm, t.end), min(t.firm.Add(grace+clearMargin), t.end)
	return t
}

// newWindows seats the reservations of the view, and those of more jobs.
func newWindows(in *base, as *asides, s *stock, more ...*state.Job) *windows {
	ws := &windows{base: in, stock: s}
	var jobs []*state.Job
	for _, id := range in.reserved {
		if j, _, runs := in.attempt(id); !runs {
			jobs = append(jobs, &j)
		}
	}
	for _, j := range append(jobs, more...) {
		from, until := j.Spec.Window()
		ws.list = append(ws.list, window{job: j, from: from, until: until, class: decide.None})
	}
	if len(ws.list) == 0 {
		return ws
	}
	ws.tenures = make([]tenure, len(s.devices))
	for _, id := range in.active {
		j, a, runs := in.attempt(id)
		if _, ends := as.ends[id]; !runs || ends {
			continue
		}
		t := in.tenureOf(&j)
		for _, dev := range a.Devices {
			if i, inside := s.place[dev]; inside {
				ws.tenures[i] = t
			}
		}
	}
	slices.SortStableFunc(ws.list, func(x, y window) int { return cmp.Compare(x.from, y.from) })
	ws.seatAll()
	return ws
}

// seatAll gives each window its devices. Gangs that are bound to nodes choose first. The others
// follow by their begin, in which order like devices always suffice if their number does.
func (ws *windows) seatAll() {
	ws.keptFor = slices.Repeat([]int{decide.None}, len(ws.stock.devices))
	taken := make([][]int, len(ws.stock.devices)) // by device: the windows that have it
	for _, bound := range []bool{true, false} {
		for n := range ws.list {
			if w := &ws.list[n]; w.job.Spec.Gang.PerNode > 0 == bound {
				ws.seat(w, taken)
				for _, i := range ws.covered(w) {
					taken[i] = append(taken[i], n)
					if ws.keptFor[i] == decide.None || n < ws.keptFor[i] {
						ws.keptFor[i] = n
					}
				}
				ws.evict(w)
			}
		}
	}
}

// covered lists the devices that a window keeps from others: whole nodes where its gang asks for shares of nodes.
func (ws *windows) covered(w *window) []int {
	if len(w.nodes) == 0 {
		return w.devices
	}
	return slices.DeleteFunc(slices.Clone(ws.stock.classes[w.class].devices), func(i int) bool { return !contains(w.nodes, ws.stock.units[i].node) })
}

// seat keeps a window in the class where it was granted, as later windows count on that. It takes
// another class where devices have failed.
func (ws *windows) seat(w *window, taken [][]int) {
	var order []int
	granted := map[int]bool{} // nodes
	for _, dev := range w.job.Reserved {
		if i, inside := ws.stock.place[dev]; inside {
			granted[ws.stock.units[i].node] = true
			if !slices.Contains(order, ws.stock.units[i].class) {
				order = append(order, ws.stock.units[i].class)
			}
		}
	}
	for ci := range ws.stock.classes {
		if !slices.Contains(order, ci) {
			order = append(order, ci)
		}
	}
	for _, ci := range order {
		c := ws.stock.classes[ci]
		if p := ws.Policy.Profile(c.key.model); p == nil || p.Training == nil || !ws.stock.trains(w.job.Spec, c) {
			continue
		}
		if devices, nodes := ws.choose(w, c, taken, granted); len(devices) > len(w.devices) {
			w.class, w.devices, w.nodes = ci, devices, nodes
			if w.whole() {
				return
			}
		}
	}
}

// choose picks as many devices of a class as the window needs or finds.
func (ws *windows) choose(w *window, c class, taken [][]int, granted map[int]bool) (devices, nodes []int) {
	gang, from := w.job.Spec.Gang, max(w.from, ws.Wall)
	overlaps := func(n int) bool { return ws.list[n].from < w.until && w.from < ws.list[n].until }
	open := slices.DeleteFunc(slices.Clone(c.devices), func(i int) bool { return ws.tenures[i].firm > from || slices.ContainsFunc(taken[i], overlaps) })
	// Devices that others cannot have anyway come first, and those whose job would be stopped last.
	rank := func(i int) int {
		switch t := ws.tenures[i]; {
		case t.job != 0 && t.end > from:
			return 2
		case t.job == 0 && len(taken[i]) == 0:
			return 1
		}
		return 0
	}
	elsewhere := func(i int) int {
		if gang.PerNode > 0 && !granted[ws.stock.units[i].node] {
			return 1
		}
		return 0
	}
	// A device that a later window needs soonest is of least use to longer windows.
	needed := func(i int) workload.Instant {
		at := never
		for _, n := range taken[i] {
			if ws.list[n].from >= w.until && gang.PerNode == 0 {
				at = min(at, ws.list[n].from)
			}
		}
		return at
	}
	slices.SortStableFunc(open, func(x, y int) int {
		return cmp.Or(elsewhere(x)-elsewhere(y), cmp.Compare(needed(x), needed(y)), rank(x)-rank(y), cmp.Compare(ws.tenures[y].job, ws.tenures[x].job))
	})
	if gang.PerNode == 0 {
		return open[:min(len(open), gang.GPUs)], nil
	}
	byNode := map[int][]int{}
	for _, i := range open {
		n := ws.stock.units[i].node
		if byNode[n] = append(byNode[n], i); len(byNode[n]) == gang.PerNode && len(devices) < gang.GPUs {
			devices, nodes = append(devices, byNode[n]...), append(nodes, n)
		}
	}
	slices.Sort(nodes)
	return devices, nodes
}

// evict stops the jobs that have to save now to be gone when a window begins. No job is stopped
// for a gang that could not start.
func (ws *windows) evict(w *window) {
	if !w.whole() || w.job.Held {
		return
	}
	for _, i := range w.devices {
		if t := ws.tenures[i]; t.job != 0 && t.firm <= ws.Wall && t.end > w.from && max(t.clear, ws.Wall) >= w.from {
			if ws.evicted == nil {
				ws.evicted = map[workload.JobID]workload.Reason{}
			}
			ws.evicted[t.job] = workload.Why(workload.CodePreempted, workload.Count("for job", int64(w.job.ID)))
		}
	}
}

// room is how many devices of a class a queued job may have, and the first window that is in its
// way there. It is not bounded where w is nil.
func (ws *windows) room(j *state.Job, ci int) (n int, w *window) {
	if len(ws.list) == 0 {
		return 0, nil
	}
	if own := ws.own(j); own != nil {
		if own.whole() && own.class == ci {
			return 0, nil
		}
		return 0, own
	}
	clear := ws.tenureOf(j).clear
	at := slices.IndexFunc(ws.list, func(w window) bool { return w.class == ci && w.from < clear })
	if at < 0 {
		return 0, nil
	}
	// A device with a job counts if the window could take it in the place of a free one.
	w = &ws.list[at]
	for _, i := range ws.stock.classes[ci].devices {
		t, kept := ws.tenures[i], ws.keptFor[i]
		if (t.job == 0 || (t.firm <= ws.Wall && t.clear < w.from)) && (kept == decide.None || ws.list[kept].from >= clear) {
			n++
		}
	}
	return n, w
}

// own is the window of a job; nil where it has none.
func (ws *windows) own(j *state.Job) *window {
	if j.Reserved == nil {
		return nil
	}
	if at := slices.IndexFunc(ws.list, func(w window) bool { return w.job.ID == j.ID }); at >= 0 {
		return &ws.list[at]
	}
	return nil
}

// closedTo lists the nodes that a queued job must keep off, ascending.
func (ws *windows) closedTo(j *state.Job) (nodes []int) {
	if len(ws.list) == 0 {
		return nil
	}
	clear, own := ws.tenureOf(j).clear, ws.own(j)
	for n := range ws.list {
		if w := &ws.list[n]; w != own && w.from < clear {
			nodes = append(nodes, w.nodes...)
		}
	}
	if own != nil { // a later window may have its nodes too
		nodes = slices.DeleteFunc(nodes, func(n int) bool { return contains(own.nodes, n) })
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// why tells a job for which window it waits, or that its own has too few devices.
func (ws *windows) why(id workload.JobID, w *window) workload.Reason {
	if w.job.ID == id {
		return workload.Why(workload.CodeNoFit, workload.Count("needs", int64(w.job.Spec.Gang.GPUs)), workload.Count("best place has", int64(len(w.devices))))
	}
	return workload.Why(workload.CodeReserved, workload.Count("for job", int64(w.job.ID)), workload.Count("gang", int64(w.job.Spec.Gang.GPUs)),
		workload.When("from", w.from+ws.Now-ws.Wall), workload.When("until", w.until+ws.Now-ws.Wall))
}

// intruding finds the queued jobs that the round would start though together they take the GPUs of
// a window. The strongest start. Jobs that would take the place of the others are named too.
func (r *Round) intruding() map[workload.JobID]workload.Reason {
	b, ws := r.Board, r.Board.windows
	if len(ws.list) == 0 {
		return nil
	}
	out, taken := map[workload.JobID]workload.Reason{}, make([]int, len(b.stock.classes))
	trespasses := func(j *state.Job, on []int) bool {
		closed := ws.closedTo(j)
		return slices.ContainsFunc(on, func(i int) bool { return contains(closed, b.stock.units[i].node) })
	}
	for pos, id := range b.offering.jobs {
		if b.exchanges.of(id) == nil || len(r.Jobs[pos]) == 0 {
			continue
		}
		j, ci := b.View.Jobs.Ref(id), b.stock.units[r.Jobs[pos][0]].class
		if n, w := ws.room(j, ci); w != nil { // an exchange has passed no filter
			if taken[ci] += len(r.Jobs[pos]); taken[ci] > n || trespasses(j, r.Jobs[pos]) {
				return map[workload.JobID]workload.Reason{id: ws.why(id, w)}
			}
		}
	}
	for _, pos := range r.starting() {
		j, ci, width := b.View.Jobs.Ref(b.offering.jobs[pos]), b.stock.units[r.Jobs[pos][0]].class, len(r.Jobs[pos])
		switch n, w := ws.room(j, ci); {
		case w == nil:
		case taken[ci]+width > n || trespasses(j, r.Jobs[pos]):
			out[j.ID] = ws.why(j.ID, w)
		default:
			taken[ci] += width
		}
	}
	for _, o := range b.offering.offers {
		if j := b.View.Jobs.Ref(b.offering.jobs[o.job]); len(out) > 0 && j.Phase == workload.Queued && len(r.Jobs[o.job]) == 0 {
			if n, w := ws.room(j, o.class); w != nil && taken[o.class]+o.width > n {
				out[j.ID] = ws.why(j.ID, w)
			}
		}
	}
	if len(out) == 0 {
		return r.unseating()
	}
	return out
}

// addEvicted ends the jobs that an earlier look found in the way of a window.
func (as *asides) addEvicted() { maps.Copy(as.ends, as.terms.evicted) }
