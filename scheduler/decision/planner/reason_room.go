package planner

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/workload"
)

// freeGPUs counts the GPUs of a class that a round's plan gives to no job.
type freeGPUs struct {
	vacancy
	total    int64
	dwelling int64 // So many of them keep their use for a dwell.
}

func (w *Waiting) freeIn(class int) freeGPUs {
	if free, cached := w.free[class]; cached {
		return free
	}
	b := w.Round.Board
	free := freeGPUs{vacancy: vacancy{byNode: map[int]int{}, nodes: map[int]int{}}}
	for _, i := range b.inventory.classes[class].devices {
		if w.Round.Placed.Uses[i].Kind == decide.UseJob {
			continue
		}
		free.total++
		free.byNode[b.inventory.units[i].node]++
		if b.dwell.locked[i] {
			free.dwelling++
		}
	}
	for _, n := range free.byNode { // Order does not matter for counts.
		free.nodes[n]++
	}
	w.free[class] = free
	return free
}

// freeCandidates lists a job's narrowest placements on GPUs that the plan gives to no job.
func (w *Waiting) freeCandidates(request startRequest) (free []candidate) {
	b, spec := w.Round.Board, request.job.Spec
	nodes, width := b.inventory.positions(request.nodes), narrowest(spec.Gang)
	for ci, class := range b.inventory.classes {
		if b.inventory.trains(&spec, class) && w.freeIn(ci).fitsGang(spec.Gang, width, nodes, request.bound, nil) {
			free = append(free, b.filter.candidate(request, ci))
		}
	}
	taken := func(i int) bool { return w.Round.Placed.Uses[i].Kind == decide.UseJob }
	for _, c := range b.offering.proposals[request.job.ID] {
		if c.width == width && !slices.ContainsFunc(c.devices, taken) {
			free = append(free, c)
		}
	}
	return free
}

// gangShape names the gangs that fit the same devices of a group.
type gangShape struct{ group, width, perNode int }

// freeAcrossClasses lists a gang's placement on the GPUs without a job, for each group of several classes.
func (w *Waiting) freeAcrossClasses(request startRequest) (free []candidate) {
	b, spec := w.Round.Board, request.job.Spec
	width := narrowest(spec.Gang)
	if width == 1 {
		return nil
	}
	nodes := b.inventory.positions(request.nodes)
	taken := func(i int) bool {
		return w.Round.Placed.Uses[i].Kind == decide.UseJob || request.bound && !contains(nodes, b.inventory.units[i].node)
	}
	for gi, g := range b.inventory.groups {
		if len(g.classes) == 1 || !b.inventory.trainsOn(&spec, g) {
			continue
		}
		shape := gangShape{gi, width, spec.Gang.PerNode}
		devices, known := w.acrossClasses[shape]
		if !known || request.bound {
			devices = b.inventory.fitFor(spec.Gang, width).compact(slices.DeleteFunc(slices.Clone(g.devices), taken))
		}
		if !request.bound {
			w.acrossClasses[shape] = devices
		}
		if devices != nil {
			free = append(free, b.filter.candidateOn(request, devices))
		}
	}
	return free
}

// hasRoom reports whether an offer fits beside the plan's jobs, on the nodes that its job may use.
func (w *Waiting) hasRoom(f int) bool {
	b := w.Round.Board
	o := b.Problem.Offers[f]
	var allowed []int
	if o.Job < len(b.Inventory.Local) {
		allowed = b.Inventory.Local[o.Job]
	}
	for _, s := range b.Problem.SegmentsOf(f) {
		free := w.freeIn(s.Class)
		if free.total < s.Width || !free.fitsGang(workload.Gang{PerNode: int(o.PerNode)}, int(s.Width), allowed, allowed != nil, nil) {
			return false
		}
		if slices.ContainsFunc(s.On, func(u decide.NodeUse) bool { return int64(free.byNode[u.Node]) < u.Devices }) {
			return false
		}
	}
	return b.resources == nil || b.resources.fitsWithoutStops(b.offering.entries[o.Job], &b.offering.offers[f])
}

// lacksOnlyNodes reports whether an offer without room has enough free GPUs, but needs them on several nodes. A count
// of GPUs cannot explain its wait.
func (w *Waiting) lacksOnlyNodes(f int) bool {
	o := w.Round.Board.Problem.Offers[f]
	return o.PerNode > 0 && o.PerNode < o.Width && w.freeIn(o.Class).total >= o.Width
}

// needsDwellingGPUs reports whether an offer has room only with GPUs that keep their dwell.
func (w *Waiting) needsDwellingGPUs(f int) bool {
	return slices.ContainsFunc(w.Round.Board.Problem.SegmentsOf(f), func(s decide.Segment) bool {
		free := w.freeIn(s.Class)
		return free.total-free.dwelling < s.Width
	})
}

// whyTooFewFree explains a job whose only offer is wider than the free GPUs of its class. Most of a long queue waits
// for that, and the solver would give the same answer at a far higher cost.
func (w *Waiting) whyTooFewFree(pos int) (workload.Reason, bool) {
	b := w.Round.Board
	first, end := b.offersOf(pos)
	if end-first != 1 || len(w.Round.Placed.Unplaced) > 0 {
		return workload.Reason{}, false
	}
	o := &b.offering.offers[first]
	free := w.freeIn(o.class)
	if o.pinned != nil || free.dwelling > 0 || free.total >= int64(o.width) {
		return workload.Reason{}, false
	}
	return workload.Why(workload.CodeNoFit, workload.FigNeeds.Of(int64(o.width)), workload.FigBestPlaceHas.Of(free.total)), true
}
