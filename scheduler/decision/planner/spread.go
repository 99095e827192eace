package planner

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// minSpread is the number of nodes over which a service spreads, unless its minimum is higher. Further replicas pack
// like jobs, so that whole nodes remain for gangs.
const minSpread = 3

// spreadPlace is a node with room for a replica.
type spreadPlace struct {
	candidate, node, siblings, free int
	gain                            workload.Rate
}

// spread binds a new replica to the node with room that has the fewest of its service's replicas, and returns the
// candidates that remain. It is only a preference: keepReplicas decides again without it if the replica gets nothing.
func (ob *offerBuilder) spread(pos int, j *state.Job, allowed []candidate) []candidate {
	svc := ob.View.Services[j.Spec.Service()]
	if j.Spec.Serving() == nil || len(svc.Replicas) < 2 || ob.terms.ageless || ob.terms.replicas != nil || !needed(j) || ob.minimums.keeps(j.ID) {
		return allowed
	}
	siblings := ob.siblingsOf(svc)
	places := ob.spreadPlaces(pos, allowed, siblings)
	if len(places) == 0 || len(siblings) >= max(svc.Spec.Replicas.Min, minSpread) {
		return allowed
	}
	best := slices.MinFunc(places, func(a, b spreadPlace) int {
		return cmp.Or(a.siblings-b.siblings, cmp.Compare(b.gain, a.gain), a.free-b.free, a.node-b.node, a.candidate-b.candidate)
	})
	chosen := allowed[best.candidate]
	if chosen.pinned != nil {
		free := slices.DeleteFunc(slices.Clone(ob.proposerFor(ob.inventory.classes[chosen.class].group).open.devices),
			func(i int) bool { return ob.inventory.units[i].node != best.node })
		if len(free) < ob.promised[best.node]+chosen.width {
			return allowed
		}
		chosen = ob.filter.candidateOn(chosen.startRequest, free[ob.promised[best.node]:][:chosen.width])
		if ob.filter.refusing(chosen) != nil {
			return allowed
		}
	}
	siblings[best.node]++
	ob.promised[best.node] += j.Spec.Gang.GPUs
	ob.setLocal(pos, []int{best.node})
	return []candidate{chosen}
}

// spreadPlaces lists, in no order, the nodes on which a replica pays, fits the caps and stops no job.
func (ob *offerBuilder) spreadPlaces(pos int, allowed []candidate, siblings map[int]int) (places []spreadPlace) {
	var local []int
	if pos < len(ob.numbers.local) {
		local = ob.numbers.local[pos]
	}
	for i, c := range allowed {
		class, watts := &ob.inventory.classes[c.class], int64(c.width)*ob.inventory.slowestWatts(c.class)
		if ob.headroom.capped(c.class) && !ob.proposerFor(class.group).open.power.clone().draw(class.key.zone, watts) {
			continue
		}
		gain := ob.values.gain(c.money, c.class)
		for node, vacant := range ob.vacancy(c.class, c.pinned != nil).byNode {
			if rs := ob.filter.resources; rs != nil && c.job.Spec.Request().MaxGPUs(rs.free[node]) < c.width {
				continue
			}
			if free := vacant - ob.promised[node]; gain > 0 && free >= c.width && (local == nil || contains(local, node)) {
				places = append(places, spreadPlace{candidate: i, node: node, siblings: siblings[node], free: free, gain: gain})
			}
		}
	}
	return places
}

// siblingsOf counts a service's replicas by node, once a round. It leaves out the nodes that take no jobs.
func (ob *offerBuilder) siblingsOf(svc state.Service) map[int]int {
	if ob.siblings == nil {
		ob.siblings, ob.promised = map[workload.ServiceID]map[int]int{}, map[int]int{}
	}
	id := svc.Spec.ID()
	if ob.siblings[id] != nil {
		return ob.siblings[id]
	}
	byNode := map[int]int{}
	for _, replica := range svc.Replicas {
		j, a, runs := ob.attempt(replica)
		if !runs || j.Spec.Replica.Revision < svc.Serving().Number { // An outdated replica is about to leave.
			continue
		}
		if i, inside := ob.inventory.place(a.Devices[0]); inside {
			byNode[ob.inventory.units[i].node]++
		}
	}
	ob.siblings[id] = byNode
	return byNode
}
