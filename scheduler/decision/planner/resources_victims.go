package planner

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/workload"
)

// The solver stops jobs only for their devices and their power. A job that lacks memory or CPUs therefore gets its victims
// from an exchange, which chooses them node by node.

// maxVictimSearches bounds the kinds of jobs with a request for which one round seeks victims.
const maxVictimSearches = 16

// victimSearch finds the victims of one job with a request.
type victimSearch struct {
	*exchangeBuilder
	member  member
	request startRequest
	rank    stopRank
	gain    workload.Rate        // It is what the job counts for in the group at hand, per hour.
	free    []workload.Resources // by node, after the earlier exchanges
}

// victimChoice is a job's devices, and the victims that they need.
type victimChoice struct {
	devices []int
	victims []victim
	// gain is what the job counts for there, and loss what the victims lose, both per hour.
	gain, loss workload.Rate
}

// needsVictims reports whether a job with a request has no room, and the solver would not make any.
func (xb *exchangeBuilder) needsVictims(m member, request startRequest) bool {
	rs, j := xb.filter.resources, request.job
	if lackedPowerOrRoom(j.Reason.Code) {
		return true
	}
	search := rs.searchFor(j, narrowest(j.Spec.Gang)).on(request.usable)
	search.inDwell, search.beforeStarts = true, true
	search.displaces = func(replica workload.JobID) bool { return xb.filter.mayDisplace(j, replica) }
	if request.bound || !rs.leavesVictimsToSolver(m.id) {
		return !rs.hasRoomAnywhere(j, search)
	}
	return rs.lacksOnlyResources(j, search)
}

// lackedPowerOrRoom reports whether a round has found no place with both. A floor counts too, as it can close the
// only node with room. Only a solve can tell, so the search for victims begins in the round after it.
func lackedPowerOrRoom(code workload.Code) bool {
	return code == workload.CodeCap || code == workload.CodeFloor || code == workload.CodeNodeResources
}

// firstOfItsSize reports whether no like job has had its search yet. Jobs that differ only in their time limits would find
// the same victims.
func (xb *exchangeBuilder) firstOfItsSize(k *kin) bool {
	key := *k.key
	key.limit = 0
	if xb.searched[key] || len(xb.searched) == maxVictimSearches {
		return false
	}
	xb.searched[key] = true
	return true
}

// exchangeWithResources is exchangeFor for a job with a request. It takes the group in which the victims lose least.
func (xb *exchangeBuilder) exchangeWithResources(m member, request startRequest, earlier exchanges) (exchange, bool) {
	j := request.job
	search := victimSearch{exchangeBuilder: xb, member: m, request: request, rank: xb.waitingRank(m.entry, m.level == guaranteed),
		free: xb.filter.resources.after(earlier)}
	var choices []victimChoice
	for _, g := range xb.inventory.groups {
		if !xb.inventory.trainsOn(&j.Spec, g) {
			continue
		}
		if choice, found := search.inGroup(g); found {
			choices = append(choices, choice)
		}
	}
	slices.SortStableFunc(choices, func(x, y victimChoice) int { return cmp.Compare(x.loss, y.loss) })
	for _, choice := range choices {
		if xb.takePower(m, choice) {
			return newExchange(j.ID, choice.devices, choice.victims), true
		}
	}
	return exchange{}, false
}

// inGroup returns the cheapest placement in a group that needs victims, if the job may stop them.
func (s *victimSearch) inGroup(g placementGroup) (victimChoice, bool) {
	gang := s.request.job.Spec.Gang
	width := narrowest(gang)
	money := s.filter.candidate(s.request, g.classes[0]).money
	s.gain = workload.Rate(workload.MulDiv(int64(s.queue.claims[s.member.id].worth(money, s.values, g.classes[0])), int64(width), 1, workload.Down))
	if !slices.ContainsFunc(s.findHolders().cheapest, s.mayStop) {
		return victimChoice{}, false
	}
	all, found := s.cheapestNodes(s.openNodes(g), width, min(gang.PerNode, width))
	if !found || len(all.victims) == 0 {
		return victimChoice{}, false
	}
	all.gain = s.gain
	start := s.filter.candidateOn(s.request, all.devices)
	if s.filter.refusing(start) != nil {
		return victimChoice{}, false
	}
	return all, s.member.level == guaranteed || s.values.surplus(start.pinned) >= 0 && s.repays(s.member, all.victims, s.gain-all.loss)
}

// openNode is a node's vacant devices, and the jobs there that the search may stop, the cheapest first.
type openNode struct {
	node    int
	vacant  []int
	running []victim
	powered int // The caps could supply the job on so many of its devices.
}

// openNodes lists the nodes of a group that the job may use. A job on one node needs a victim there.
func (s *victimSearch) openNodes(g placementGroup) (nodes []openNode) {
	gang := s.request.job.Spec.Gang
	spansNodes := narrowest(gang) > max(gang.PerNode, 1)
	holds := s.filter.gangHolds
	closed := slices.Concat(holds.nodesOf(holds.inTheWay[s.member.id]), s.filter.reservations.closedTo(s.request.job))
	for rest := g.devices; len(rest) > 0; {
		node, size := s.inventory.units[rest[0]].node, 1
		for size < len(rest) && s.inventory.units[rest[size]].node == node {
			size++
		}
		if !slices.Contains(closed, node) && (s.request.usable == nil || contains(s.request.usable, node)) {
			if spansNodes || slices.ContainsFunc(rest[:size], s.hasVictim) {
				nodes = append(nodes, s.openNode(node, rest[:size]))
			}
		}
		rest = rest[size:]
	}
	return nodes
}

func (s *victimSearch) hasVictim(device int) bool {
	h := s.holders.byDevice[device]
	return h != nil && s.mayStop(h)
}

func (s *victimSearch) openNode(node int, devices []int) openNode {
	n := openNode{node: node, powered: len(devices)}
	if ci := s.inventory.units[devices[0]].class; s.headroom.capped(ci) {
		watts := s.filter.candidate(s.request, ci).money.Watts
		for n.powered > 0 && !s.headroom.canPower(ci, int64(n.powered), watts) {
			n.powered--
		}
	}
	for _, i := range devices {
		holder := s.holders.byDevice[i]
		switch {
		case s.used[i]:
		case holder == nil || s.gone[holder.entry.id]:
			if !s.dwell.locked[i] {
				n.vacant = append(n.vacant, i)
			}
		case s.mayStop(holder):
			at := slices.IndexFunc(n.running, func(v victim) bool { return v.id == holder.entry.id })
			if at < 0 {
				at = len(n.running)
				n.running = append(n.running, victim{id: holder.entry.id, loss: holder.loss})
			}
			n.running[at].frees = append(n.running[at].frees, i)
		}
	}
	slices.SortFunc(n.running, func(x, y victim) int { return cmp.Or(cmp.Compare(x.loss, y.loss), -cmp.Compare(x.id, y.id)) })
	return n
}

// holder is a running job as a possible victim.
type holder struct {
	entry     *jobEntry
	protected bool
	rank      stopRank
	loss      workload.Rate
}

// holders is the running jobs that go on.
type holders struct {
	byDevice []*holder
	cheapest []*holder // It has the unprotected job of each rank that loses least.
}

// findHolders prices the stops of all running jobs, once a round.
func (xb *exchangeBuilder) findHolders() *holders {
	if xb.holders != nil {
		return xb.holders
	}
	xb.holders = &holders{byDevice: make([]*holder, len(xb.inventory.devices))}
	all, ranks := make([]holder, len(xb.activeJobs)), map[stopRank]int{}
	for n, e := range xb.activeJobs {
		if !xb.excluded.goesOn(e) {
			continue
		}
		h := &all[n]
		for i := range xb.inventory.devicesOfJob(e) {
			if h.entry == nil {
				*h = xb.newHolder(e, xb.inventory.units[i].class)
			}
			xb.holders.byDevice[i] = h
		}
		if h.entry == nil || h.protected {
			continue
		}
		if at := numberOf(ranks, h.rank) - 1; at == len(xb.holders.cheapest) {
			xb.holders.cheapest = append(xb.holders.cheapest, h)
		} else if h.loss < xb.holders.cheapest[at].loss {
			xb.holders.cheapest[at] = h
		}
	}
	return xb.holders
}

func (xb *exchangeBuilder) newHolder(e *jobEntry, class int) holder {
	if xb.dwell.protected(e, class) {
		return holder{entry: e, protected: true}
	}
	return holder{entry: e, rank: xb.queue.runningRank(e), loss: xb.values.lossOf(xb.paces, e.job, e.attempt, class)}
}

// mayStop reports whether the job outranks a running one, and could repay its stop alone.
func (s *victimSearch) mayStop(h *holder) bool {
	return !h.protected && s.rank.outranks(h.rank) && (s.member.level == guaranteed || h.rank.unpriced || h.loss < s.gain)
}

// cheapestNodes fills a gang with the nodes whose victims lose least for each device.
func (s *victimSearch) cheapestNodes(nodes []openNode, width, perNode int) (all victimChoice, found bool) {
	type option struct {
		node    *openNode
		share   int
		victims int
		loss    workload.Rate // for each device
	}
	options := make([]option, 0, len(nodes))
	for i := range nodes {
		o := option{node: &nodes[i], share: cmp.Or(perNode, min(width, s.maxGPUs(&nodes[i], nodes[i].running)))}
		victims, fits := s.victimsOn(o.node, o.share)
		if !fits {
			continue
		}
		for _, v := range victims {
			o.victims++
			o.loss += v.loss / workload.Rate(o.share)
		}
		options = append(options, o)
	}
	slices.SortFunc(options, func(x, y option) int {
		return cmp.Or(cmp.Compare(x.loss, y.loss), x.victims-y.victims, x.node.node-y.node.node)
	})
	for _, o := range options {
		s.take(&all, o.node, min(o.share, width-len(all.devices)))
		if len(all.devices) == width {
			slices.Sort(all.devices)
			return all, true
		}
	}
	return victimChoice{}, false
}

// victimsOn returns the victims that so many of the job's devices need on a node.
func (s *victimSearch) victimsOn(n *openNode, share int) ([]victim, bool) {
	victims, fits := neededVictims(n.running, len(n.running), func(stopped []victim) bool { return s.maxGPUs(n, stopped) >= share })
	return victims, fits && share > 0
}

// take adds so many devices of a node to a choice, those of the victims first, so that miners stay. A victim on several
// nodes counts once.
func (s *victimSearch) take(c *victimChoice, n *openNode, share int) {
	victims, _ := s.victimsOn(n, share)
	var devices []int
	for _, v := range victims {
		devices = append(devices, v.frees...)
		if !slices.ContainsFunc(c.victims, func(known victim) bool { return known.id == v.id }) {
			c.victims = append(c.victims, v)
			c.loss = min(c.loss+v.loss, 1<<62)
		}
	}
	c.devices = append(c.devices, append(devices, n.vacant...)[:share]...)
}

// maxGPUs returns how many devices of a node the job could have once some jobs have stopped.
func (s *victimSearch) maxGPUs(n *openNode, stopped []victim) int {
	gpus, free := len(n.vacant), s.free[n.node]
	for _, v := range stopped {
		gpus += len(v.frees)
		for _, u := range s.filter.resources.users[n.node] {
			if u.entry.id == v.id {
				free = free.Plus(u.needs())
			}
		}
	}
	return min(gpus, n.powered, s.member.entry.request.MaxGPUs(free))
}
