package planner

import (
	"cmp"
	"math"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// gangHolds are the devices that wait for gangs, and what that leaves to others.
type gangHolds struct {
	holds    []hold         // the strongest claim first
	admitted map[leeway]int // what they leave to weaker jobs; see backfill.go
}

// gangHoldBuilder works the holds out.
type gangHoldBuilder struct {
	*base
	budgets   *budgets
	excluded  *excluded
	inventory *inventory
	headroom  *headroom
	paces     *paces
	queue     *queue
	values    *values

	*gangHolds
}

func (rb *gangHoldBuilder) build() *gangHolds {
	rb.gangHolds = &gangHolds{}
	rb.addHolds()
	rb.admit()
	return rb.gangHolds
}

const (
	maxHolds = workload.MaxRoundHolds // holds at a time
	// maxLooks is how many waiting kinds are looked at for one.
	maxLooks = 64
	never    = workload.Instant(1) << 62
)

// hold is the devices on which a waiting gang will start first.
// It lasts one round and is worked out anew in the next. Nothing stands idle for
// it: what is free of it goes on mining, and only weaker jobs keep off.
type hold struct {
	by      member
	class   int
	width   int
	perNode int
	nodes   []int // of a gang that asks for whole shares of nodes, ascending
	free    int   // of its devices that no job holds now
	kept    int   // free devices of the class that weaker jobs keep off
	at      workload.Instant
}

// known reports whether it can be told when the gang will start: every job that
// it waits for has a time limit.
func (h hold) known() bool { return h.at < never }

// addHolds reserves devices for the strongest waiting gangs that do not fit what
// is free: where all the running jobs in their way end first. Jobs whose turn it
// is hold theirs even where they are free, or wider gangs, which bring more
// together, could pass over them for ever. Only a gang that
// could start there if they had ended holds any: one that its bid, its budget, a quota
// or a cap keeps waiting keeps nobody else off. Each tenant has a share of the holds.
func (rb *gangHoldBuilder) addHolds() {
	var r *releases
	candidates, wants := rb.holdCandidates()
	left := workload.ShareOut(maxHolds, wants)
	for _, k := range candidates {
		width := narrowest(k.spec.Gang)
		if left[rb.shareOf(k)] == 0 || !rb.withinLimit(k.key.tenant, width) {
			continue
		}
		if r == nil {
			r = rb.releases()
		}
		if h, ok := rb.holdFor(r, k, width); ok {
			r.take(h)
			h.kept = r.kept(h)
			rb.holds = append(rb.holds, h.hold)
			left[rb.shareOf(k)]--
		}
	}
}

// holdCandidates lists the kinds that may hold devices, the strongest first, and counts them by share.
func (rb *gangHoldBuilder) holdCandidates() (candidates []*kin, byShare map[workload.TenantName]int) {
	kinds := map[workload.TenantName]int{}
	for i := range rb.queue.kins {
		kinds[rb.shareOf(&rb.queue.kins[i])]++
	}
	looks, byShare := workload.ShareOut(maxLooks, kinds), map[workload.TenantName]int{}
	for i := range rb.queue.kins {
		k := &rb.queue.kins[i]
		share := rb.shareOf(k)
		if looks[share] == 0 {
			continue
		}
		looks[share]--
		if k.asked > 0 && (narrowest(k.spec.Gang) > 1 || rb.queue.claims[k.members[0].id].first()) {
			candidates = append(candidates, k)
			byShare[share]++
		}
	}
	return candidates, byShare
}

// withinLimit reports whether a tenant may have so many devices beside those of
// its running jobs.
func (b *base) withinLimit(name workload.TenantName, width int) bool {
	limit := b.limit(name)
	return limit == math.MaxInt || b.devicesOf(name)+width <= limit
}

// devicesOf counts the devices of a tenant's running jobs.
func (b *base) devicesOf(name workload.TenantName) int {
	used := 0
	for _, id := range b.active {
		if j, a, runs := b.attempt(id); runs && j.Spec.Tenant == name {
			used += len(a.Devices)
		}
	}
	return used
}

// releases says when each device of the inventory will be free of jobs.
type releases struct {
	inventory *inventory
	at        []workload.Instant // 0: now
	taken     []bool             // by a hold
	order     [][]int            // by class: devices, the earliest free first
}

func (rb *gangHoldBuilder) releases() *releases {
	r := &releases{inventory: rb.inventory, at: make([]workload.Instant, len(rb.inventory.devices)), taken: make([]bool, len(rb.inventory.devices)), order: make([][]int, len(rb.inventory.classes))}
	for _, id := range rb.active {
		j, a, runs := rb.attempt(id)
		if _, ends := rb.excluded.ends[id]; !runs || ends {
			continue
		}
		end := rb.endOfRun(j)
		for _, dev := range a.Devices {
			if i, inside := rb.inventory.place(dev); inside {
				r.at[i] = end
			}
		}
	}
	return r
}

// endOfRun is when a running job will have left its devices at the latest.
func (b *base) endOfRun(j *state.Job) workload.Instant {
	if j.Spec.Limits.Time == 0 {
		return never
	}
	return b.Now + runLeft(j, b.Wall) + workload.Instant(min(j.Spec.Checkpoint.Grace, b.Cluster.MaxGrace).Milliseconds())
}

func (r *releases) byRelease(ci int) []int {
	if r.order[ci] == nil {
		r.order[ci] = slices.Clone(r.inventory.classes[ci].devices)
		slices.SortStableFunc(r.order[ci], func(x, y int) int { return cmp.Compare(r.at[x], r.at[y]) })
	}
	return r.order[ci]
}

func (r *releases) take(h chosen) {
	for _, i := range h.devices {
		r.taken[i] = true
	}
}

// kept counts what a hold keeps from others: of a gang that asks for
// shares of nodes all that is free there, or the share might be broken.
func (r *releases) kept(h chosen) int {
	n := h.free
	if h.perNode > 0 {
		n = 0
		for _, i := range r.inventory.classes[h.class].devices {
			if r.at[i] == 0 && contains(h.nodes, r.inventory.units[i].node) {
				n++
			}
		}
	}
	return n
}

// chosen is a hold with its devices.
type chosen struct {
	hold
	devices []int
}

func (rb *gangHoldBuilder) holdFor(r *releases, k *kin, width int) (chosen, bool) {
	var best chosen
	found := false
	nodes := rb.boundTo(k)
	m := k.members[0]
	own := rb.queue.claims[m.id]
	for ci := range rb.inventory.classes {
		c := &rb.inventory.classes[ci]
		if len(c.devices) < width || !rb.inventory.trains(k.spec, *c) {
			continue
		}
		money, ok := rb.paces.training(ci, own.bid, rb.flexOf(k.spec))
		if !ok || money.Net() < rb.values.others[ci] && m.level != guaranteed || !rb.headroom.canPower(ci, int64(width), money.Watts) {
			continue
		}
		if !rb.budgets.pays(rb.View.Jobs.Ref(m.id), money, width) {
			continue
		}
		h := chosen{hold: hold{by: m, class: ci, width: width, perNode: min(k.spec.Gang.PerNode, width)}}
		if !r.choose(&h, nodes) {
			continue
		}
		h.at = max(h.at, rb.Now) // what is free is free from now on
		if h.free == width && !own.first() {
			return chosen{}, false // it can start now; the decision weighs it against the others
		}
		if !found || h.at < best.at || h.at == best.at && h.free > best.free {
			best, found = h, true
		}
	}
	return best, found
}

// boundTo lists the nodes a kind is bound to by its checkpoint; nil when any
// will do.
func (rb *gangHoldBuilder) boundTo(k *kin) []int {
	if k.key.bound == "" {
		return nil
	}
	local, _ := rb.localTo(rb.View.Jobs.At(k.members[0].id))
	return rb.inventory.positions(local)
}

// choose picks a gang's devices: those that are free first, by whole shares of
// nodes where it asks for them.
func (r *releases) choose(h *chosen, nodes []int) bool {
	share := max(h.perNode, 1)
	byNode := map[int][]int{}
	for _, i := range r.byRelease(h.class) {
		n := r.inventory.units[i].node
		if r.taken[i] || nodes != nil && !contains(nodes, n) {
			continue
		}
		if h.perNode == 0 {
			h.add(r, i)
		} else if byNode[n] = append(byNode[n], i); len(byNode[n]) == share {
			// A share is complete when its last device is free, and shares
			// complete in that order: the first to do so are the earliest.
			for _, i := range byNode[n] {
				h.add(r, i)
			}
			h.nodes = append(h.nodes, n)
		}
		if len(h.devices) >= h.width {
			slices.Sort(h.nodes)
			return true
		}
	}
	return false
}

func (h *chosen) add(r *releases, i int) {
	h.devices = append(h.devices, i)
	h.at = max(h.at, r.at[i])
	if r.at[i] == 0 {
		h.free++
	}
}

func contains(sorted []int, n int) bool {
	_, ok := slices.BinarySearch(sorted, n)
	return ok
}

// holdOf is the hold that a job holds.
func (rs *gangHolds) holdOf(id workload.JobID) (hold, bool) {
	for _, h := range rs.holds {
		if h.by.id == id {
			return h, true
		}
	}
	return hold{}, false
}

// why says what a gang with a hold waits for.
func (h hold) why() workload.Reason {
	figures := []workload.Figure{workload.FigNeeds.Of(int64(h.width)), workload.FigBestPlaceHas.Of(int64(h.free)), workload.FigReserved.Of(int64(h.free))}
	if h.known() {
		figures = append(figures, workload.FigStartsBy.Of(h.at))
	}
	return workload.Why(workload.CodeNoFit, figures...)
}

// whyReserved says for whom devices are kept that a weaker job could have had.
func (rs *gangHolds) whyReserved(id workload.JobID) (workload.Reason, bool) {
	for _, h := range rs.holds {
		if _, limited := rs.admitted[leeway{id, h.class}]; limited {
			figures := []workload.Figure{workload.FigForJob.Of(int64(h.by.id)), workload.FigGang.Of(int64(h.width)), workload.FigFreeOfIt.Of(int64(h.free))}
			if h.known() {
				figures = append(figures, workload.FigStartsBy.Of(h.at))
			}
			return workload.Why(workload.CodeReserved, figures...), true
		}
	}
	return workload.Reason{}, false
}
