package planner

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// avoidance is what a queued job avoids while it has room elsewhere: the nodes that have just failed it, and slow
// or hot GPUs. The zero value avoids nothing.
type avoidance struct {
	open  map[int]bool // These classes remain; nil means all.
	nodes []int        // These nodes are avoided, in ascending order.
}

func (s avoidance) avoidsClass(ci int) bool { return s.open != nil && !s.open[ci] }

// shunned reports whether jobs prefer other classes.
func (c class) shunned() bool { return c.key.slow || c.key.hot || c.key.keptFor != 0 }

// avoidanceOf finds what a job avoids. A price or a cap may still keep the job from the room elsewhere. It
// therefore avoids a node only for state.StrikeLife, and slow or hot GPUs only until a round has made it wait.
func (ob *offerBuilder) avoidanceOf(j *state.Job, local []workload.NodeID, bound bool) avoidance {
	if ob.minimums.keeps(j.ID) && (answered(j.Reason.Code) || ob.restartsInPlace(j)) { // Its own GPUs are certain.
		return avoidance{}
	}
	failed := ob.failedOn(j)
	picky := !answered(j.Reason.Code) && slices.ContainsFunc(ob.inventory.classes, func(c class) bool { return c.shunned() && ob.inventory.trains(&j.Spec, c) })
	if len(failed) == 0 && !picky {
		return avoidance{}
	}
	only := ob.inventory.positions(local)
	for { // If all nodes have failed it, the oldest failure is forgotten first.
		s, off := avoidance{open: map[int]bool{}}, ob.inventory.positions(failed)
		width := max(narrowest(j.Spec.Gang), 1)
		powered := map[int]bool{} // The keys are groups.
		for ci, c := range ob.inventory.classes {
			if !ob.inventory.trains(&j.Spec, c) || (picky && c.shunned()) || c.key.keptFor != 0 {
				continue
			}
			oneClass := width == 1 || len(ob.inventory.groupOf(ci).classes) == 1
			if money, _ := ob.paces.training(ci, config.Payer{}, 0); oneClass && !ob.headroom.canPower(ci, int64(width), money.Watts) {
				continue
			}
			if !oneClass && len(off) > 0 && ob.headroom.capped(ci) {
				if _, known := powered[c.group]; !known {
					powered[c.group] = ob.hasPowerElsewhere(j, ci, off)
				}
				if !powered[c.group] {
					continue
				}
			}
			if ob.vacancy(ci, width > 1).fitsGang(j.Spec.Gang, width, only, bound, off) && ob.hasResourcesElsewhere(j, ci, off) {
				s.open[ci] = true
			}
		}
		switch {
		case len(s.open) > 0 && len(failed) == 0: // It may preempt wherever it could if nothing were shunned.
			for ci, c := range ob.inventory.classes {
				s.open[ci] = !c.shunned()
			}
			return s
		case len(s.open) > 0:
			s.nodes = off
			return s
		case len(failed) == 0:
			return avoidance{}
		case picky:
			picky = false
		default:
			failed = failed[1:]
		}
	}
}

// hasResourcesElsewhere reports whether a job's request fits in the group of a class, outside some nodes and kept GPUs.
func (ob *offerBuilder) hasResourcesElsewhere(j *state.Job, ci int, off []int) bool {
	if ob.requestOf(j).IsZero() {
		return true
	}
	search := ob.filter.resources.searchFor(j, narrowest(j.Spec.Gang))
	search.inDwell = true
	search.allows = func(node int) bool { return !contains(off, node) }
	isKept := func(class int) bool { return ob.inventory.classes[class].key.keptFor != 0 }
	return ob.filter.resources.hasRoom(search, slices.DeleteFunc(slices.Clone(ob.inventory.groupOf(ci).classes), isKept)...)
}

// hasPowerElsewhere reports whether the caps could supply a gang beside the running jobs, on the free devices of a class's group
// outside some nodes.
func (ob *offerBuilder) hasPowerElsewhere(j *state.Job, ci int, off []int) bool {
	s, width := ob.inventory, narrowest(j.Spec.Gang)
	free := slices.DeleteFunc(slices.Clone(s.groupOf(ci).devices), func(i int) bool {
		return s.states[i].Assigned.Kind == workload.Training || contains(off, s.units[i].node)
	})
	fit := s.fitFor(j.Spec.Gang, width).under(ob.proposerFor(s.classes[ci].group).open.power, ob.paces.jobWatts(j))
	return len(fit.first(free)) == width
}

// needsAvoided reports whether a width of an elastic gang fits only with an avoided node. The solver would choose
// that width in every round, and the job would never find its nodes.
func (ob *offerBuilder) needsAvoided(c candidate, away avoidance) bool {
	if len(away.nodes) == 0 {
		return false
	}
	return !ob.vacancy(c.class, false).fitsGang(c.job.Spec.Gang, c.width, ob.inventory.positions(c.nodes), c.bound, away.nodes)
}

// failedOn lists the nodes that have just failed a job, the oldest failure first.
func (b *base) failedOn(j *state.Job) (nodes []workload.NodeID) {
	if b.Wall >= j.NotBefore.Add(state.StrikeTTL) {
		return nil
	}
	for _, a := range slices.Backward(j.Attempts) {
		n := a.FailedOn()
		if n == "" {
			break
		}
		if !slices.Contains(nodes, n) {
			nodes = append(nodes, n)
		}
	}
	slices.Reverse(nodes)
	return nodes
}

// vacancy counts the devices of a class that no job holds.
type vacancy struct {
	byNode map[int]int
	nodes  map[int]int // nodes[n] is the number of nodes with n free devices.
}

// vacancyKey names a class or a group.
type vacancyKey struct {
	index   int
	isGroup bool
}

// vacancy counts a class, or its whole group, once a round.
func (ob *offerBuilder) vacancy(ci int, wholeGroup bool) vacancy {
	key, devices := vacancyKey{ci, false}, ob.inventory.classes[ci].devices
	if wholeGroup {
		key, devices = vacancyKey{ob.inventory.classes[ci].group, true}, ob.inventory.groupOf(ci).devices
	}
	if v, counted := ob.vacancies[key]; counted {
		return v
	}
	v := vacancy{byNode: map[int]int{}, nodes: map[int]int{}}
	for _, i := range devices {
		kept := wholeGroup && ob.inventory.classes[ob.inventory.units[i].class].key.keptFor != 0
		if ob.inventory.states[i].Assigned.Kind != workload.Training && !kept {
			v.byNode[ob.inventory.units[i].node]++
		}
	}
	for _, n := range v.byNode { // Order does not matter for counts.
		v.nodes[n]++
	}
	if ob.vacancies == nil {
		ob.vacancies = map[vacancyKey]vacancy{}
	}
	ob.vacancies[key] = v
	return v
}

// fitsGang reports whether a gang fits outside the nodes in off. A bound gang may use only the nodes in only.
func (v vacancy) fitsGang(g workload.Gang, width int, only []int, bound bool, off []int) bool {
	share := func(vacant int) int {
		switch perNode := min(g.PerNode, width); {
		case perNode == 0:
			return vacant
		case vacant >= perNode:
			return perNode
		}
		return 0
	}
	room := 0
	if bound {
		for _, node := range only {
			room += share(v.byNode[node])
		}
	} else {
		for vacant, nodes := range v.nodes { // Order does not matter for a sum.
			room += nodes * share(vacant)
		}
	}
	for _, node := range off {
		if !bound || contains(only, node) {
			room -= share(v.byNode[node])
		}
	}
	return room >= width
}

// nodesExcept removes some nodes from a list, unless none would remain. A nil list stands for all nodes.
func (s *inventory) nodesExcept(nodes, off []int) []int {
	if len(off) == 0 {
		return nodes
	}
	left := slices.Clone(nodes)
	if nodes == nil {
		for node := range s.nodes {
			left = append(left, node)
		}
	}
	left = slices.DeleteFunc(left, func(node int) bool { return contains(off, node) })
	if len(left) == 0 {
		return nodes
	}
	return left
}
