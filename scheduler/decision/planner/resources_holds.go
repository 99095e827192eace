package planner

import (
	"cmp"
	"slices"
	"sort"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/workload"
)

// A job with a request holds certain nodes, from the time at which they have both its devices and its memory and CPUs.

// afterNever is the end of what no hold may wait for, not even one without a known start.
const afterNever = never + 1

// heldResources is what a hold takes of a node, and until when.
type heldResources struct {
	needs workload.Resources
	until workload.Instant
}

// freeAt returns what a node has free at an instant, beside the holds so far.
func (r *releases) freeAt(node int, at workload.Instant) workload.Resources {
	free := r.resources.free[node]
	for _, u := range r.resources.users[node] {
		if r.leaves(u) <= at {
			free = free.Plus(u.needs())
		}
	}
	for _, h := range r.held[node] {
		if h.until > at {
			free = free.Minus(h.needs)
		}
	}
	return free
}

// leaves returns when a running job will have left a node.
func (r *releases) leaves(u nodeUser) workload.Instant {
	switch {
	case u.entry.replica: // A hold on its memory would close the node for good.
		return afterNever
	case u.device == decide.None:
		return never
	}
	return r.at[u.device]
}

// takeResources keeps a hold's request from later holds.
func (r *releases) takeResources(h chosen, until workload.Instant) {
	if request := h.by.entry.request; !request.IsZero() {
		for _, on := range r.inventory.usesOf(h.devices) {
			r.held[on.Node] = append(r.held[on.Node], heldResources{request.On(int(on.Devices)), until})
		}
	}
}

// withResourcesAt limits a search to what the nodes have free at an instant.
func (r *releases) withResourcesAt(search gangSearch, at workload.Instant) gangSearch {
	search.free = func(node int) workload.Resources { return r.freeAt(node, at) }
	return search
}

// earliestStart is earliest for any gang. It also returns the search that the gang's start allows, and the instant
// before which its request does not fit.
func (r *releases) earliestStart(search gangSearch, group int) ([]int, gangSearch, workload.Instant) {
	if search.request.IsZero() {
		return r.earliest(search, group), search, 0
	}
	eventually := r.withResourcesAt(search, never)
	devices := r.earliest(eventually, group)
	if len(devices) < search.width {
		return nil, search, 0
	}
	order := r.byRelease(group)
	until := func(at workload.Instant) int {
		return sort.Search(len(order), func(n int) bool { return r.at[order[n]] > at })
	}
	fitAt := func(at workload.Instant) []int {
		return r.firstOf(r.withResourcesAt(search, at), order[:until(at)])
	}
	at := r.at[slices.MaxFunc(devices, r.compare)]
	if at < never {
		if devices := fitAt(at); devices != nil {
			return devices, r.withResourcesAt(search, at), 0
		}
	}
	// A job on a node's other GPUs may have the memory, so the releases of all groups count.
	later := slices.DeleteFunc(slices.Clone(r.at), func(release workload.Instant) bool { return release <= at || release >= never })
	slices.Sort(later)
	if n := gallop(len(later), func(n int) bool { return fitAt(later[n]) != nil }); n < len(later) {
		at = later[n]
		return fitAt(at), r.withResourcesAt(search, at), at
	}
	return r.withoutKnownStart(search, group)
}

// withoutKnownStart is earliestStart for a gang that waits for a job without a time limit. It prefers the nodes that lack
// only devices, and then those that lack least. Weaker jobs keep off them, so the choice lasts from round to round.
func (r *releases) withoutKnownStart(search gangSearch, group int) ([]int, gangSearch, workload.Instant) {
	soon := r.withResourcesAt(search, never-1)
	if devices := r.earliest(soon, group); len(devices) == search.width {
		return devices, soon, 0
	}
	s, needs := r.inventory, search.request.On(max(search.perNode, 1))
	nodes := s.splitBy(s.groups[group].devices, func(u unit) int { return u.node })
	coverage := map[int]workload.PPM{}
	for _, devices := range nodes {
		node := s.units[devices[0]].node
		coverage[node] = needs.Coverage(r.freeAt(node, never-1))
		slices.SortStableFunc(devices, func(x, y int) int { return cmp.Compare(r.at[y], r.at[x]) }) // Free devices stay open to others.
	}
	slices.SortStableFunc(nodes, func(x, y []int) int { return cmp.Compare(coverage[s.units[y[0]].node], coverage[s.units[x[0]].node]) })
	eventually := r.withResourcesAt(search, never)
	return r.firstOf(eventually, slices.Concat(nodes...)), eventually, never
}

// firstOf picks a whole gang among the devices that no hold has, or returns nil.
func (r *releases) firstOf(search gangSearch, devices []int) []int {
	return search.whole(search.allowed(slices.DeleteFunc(slices.Clone(devices), func(i int) bool { return r.taken[i] })))
}

// gallop is sort.Search for a result that usually lies near the front.
func gallop(n int, found func(int) bool) int {
	from, to := 0, 1
	for to < n && !found(to-1) {
		from, to = to, to*4
	}
	return from + sort.Search(min(to, n)-from, func(i int) bool { return found(from + i) })
}

// waitForResources delays a hold until its nodes have its request free, and names the jobs that leave them then.
func (r *releases) waitForResources(h *chosen, at workload.Instant) {
	if at == 0 {
		return
	}
	h.at = max(h.at, at)
	h.free = min(h.free, h.width-1)
	for _, node := range h.nodes {
		for _, u := range r.resources.users[node] {
			if r.leaves(u) == at {
				h.blockers = append(h.blockers, u.entry.id)
			}
		}
	}
}

// spareResources returns what weaker jobs may take of the nodes that are held for a request. If a hold's start is unknown,
// no running job counts as gone, or new ones could replace them for ever.
func (r *releases) spareResources(holds []hold) map[int]workload.Resources {
	spare := map[int]workload.Resources{}
	for _, h := range holds {
		if h.by.entry.request.IsZero() {
			continue
		}
		for _, node := range h.nodes {
			free := r.seenBy(h.by).freeAt(node, min(h.at, never-1))
			if other, held := spare[node]; held {
				free = free.Min(other)
			}
			spare[node] = free
		}
	}
	return spare
}

// fitsBesideHolds reports whether a weaker job's share fits on a held node, now and at the start of its holds.
func (rb *gangHoldBuilder) fitsBesideHolds(m member, node, share int) bool {
	if m.entry.request.IsZero() {
		return true
	}
	needs := m.entry.request.On(share)
	spare, limited := rb.spareResources[node]
	return needs.FitsIn(rb.filter.resources.free[node]) && (!limited || needs.FitsIn(spare))
}

// openTo gives a weaker job its share of a held node.
func (rb *gangHoldBuilder) openTo(m member, node, share int) {
	rb.opened[m.id] = append(rb.opened[m.id], node)
	rb.spare[node] = rb.spare[node][share:]
	if spare, limited := rb.spareResources[node]; limited {
		rb.spareResources[node] = spare.Minus(m.entry.request.On(share))
	}
}

// findsResources reports whether a job's request fits in the group of a class, outside the held nodes that are closed to
// it. A job that cannot start must leave its devices to those behind it.
func (rb *gangHoldBuilder) findsResources(m member, class int) bool {
	rs, j := rb.filter.resources, m.entry.job
	if m.entry.request.IsZero() {
		return true
	}
	search := rs.searchFor(j, narrowest(j.Spec.Gang))
	search.inDwell = true
	return rs.hasRoom(search.beside(rb.gangHolds), rb.inventory.groupOf(class).classes...)
}

// beside keeps a search off the nodes that holds close to its job.
func (q roomSearch) beside(holds *gangHolds) roomSearch {
	held, opened, allows := holds.nodesOf(holds.inTheWay[q.job]), holds.opened[q.job], q.allows
	q.allows = func(node int) bool {
		return (!contains(held, node) || slices.Contains(opened, node)) && (allows == nil || allows(node))
	}
	return q
}

// lacksOnlyResources reports whether a job waits beside vacant devices. It needs a hold even for one device, or smaller
// jobs would take each bit of memory that comes free.
func (rb *gangHoldBuilder) lacksOnlyResources(m member) bool {
	if m.entry.request.IsZero() {
		return false
	}
	rs, j := rb.filter.resources, m.entry.job
	search := rs.searchFor(j, narrowest(j.Spec.Gang))
	search.inDwell = true
	return rs.lacksOnlyResources(j, search.on(rb.filter.request(j).usable))
}
