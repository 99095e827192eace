package planner

import (
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// A gang could span the classes of a group in countless ways. The proposer offers the solver one or two for each
// width, with fixed nodes. It serves the strongest gangs first and gives each other devices, so all can start together.

// proposer finds placements in one group of several classes.
type proposer struct {
	filter    *startFilter
	values    *values
	group     placementGroup
	open      supply // open is what no job has and no dwell keeps.
	vacant    []int  // vacant includes the devices in their dwell.
	unclaimed *unclaimed
	running   []runningJob // running lists the jobs that may be stopped, in and around the group.
	// searched keeps the results by gangSearch.key, as a long queue has many like gangs.
	searched map[string][][]int
}

// supply is devices, those that mine worst first, and the power that is left if miners give way.
type supply struct {
	devices []int
	power   *powerLeft
	// free returns a node's memory and CPUs. It is nil if the board counts none.
	free func(node int) workload.Resources
}

// runningJob is what a stop would free, and what it would lose per hour.
type runningJob struct {
	id       workload.JobID
	devices  []int // They are those in the proposer's group.
	segments []segment
	width    int
	loss     workload.Rate
}

// gangSearch is one width of a gang, with the nodes that it may use. Nil allows all nodes.
type gangSearch struct {
	gangFit
	nodes []int
	flex  workload.PPM
	draw  workload.BoardWatts // draw is set if the job counts by its measurement.
	// request limits the devices of each node by what is free there. A nil free ignores it.
	request workload.Request
	free    func(node int) workload.Resources
}

func (s gangSearch) key() string {
	var key []byte
	for _, needs := range []workload.Resources{s.request.On(1), s.request.On(2)} { // These two tell all requests apart.
		key = binary.AppendVarint(binary.AppendVarint(key, needs.Memory), needs.CPUs)
	}
	for _, n := range slices.Concat([]int{s.width, s.perNode, int(s.flex), int(s.draw), len(s.maxWidths)}, s.maxWidths, s.nodes) {
		key = binary.AppendVarint(key, int64(n))
	}
	return string(key)
}

// allowed returns the devices that the gang's nodes and limits leave.
func (s gangSearch) allowed(devices []int) []int {
	return s.withinResources(slices.DeleteFunc(slices.Clone(devices), func(i int) bool {
		u := s.inventory.units[i]
		return (s.nodes != nil && !contains(s.nodes, u.node)) || (s.maxWidths != nil && s.maxWidths[s.inventory.cohorts[u.class].inGroup] == 0)
	}))
}

// withinResources keeps the first devices of each node, as many as its free memory and CPUs allow.
func (s gangSearch) withinResources(devices []int) []int {
	if s.free == nil || s.request.IsZero() {
		return devices
	}
	left := map[int]int{}
	return slices.DeleteFunc(devices, func(i int) bool {
		node := s.inventory.units[i].node
		gpus, known := left[node]
		if !known {
			gpus = s.request.MaxGPUs(s.free(node))
		}
		left[node] = gpus - 1
		return gpus <= 0
	})
}

// in returns the gang's devices in a supply, or nil.
func (s gangSearch) in(from supply) []int {
	s.free = from.free
	return s.under(from.power, s.watts).compact(s.allowed(from.devices))
}

// proposerFor returns the proposer of a group, which is built once a round.
func (ob *offerBuilder) proposerFor(group int) *proposer {
	if p := ob.proposers[group]; p != nil {
		return p
	}
	s := ob.inventory
	p := &proposer{filter: ob.filter, values: ob.values, group: s.groups[group], searched: map[string][][]int{}}
	p.open.power = ob.headroom.atRest()
	if rs := ob.filter.resources; rs != nil {
		free := rs.after(ob.exchanges)
		p.open.free = func(node int) workload.Resources { return free[node] }
	}
	busy, site := map[int]bool{}, s.classes[p.group.classes[0]].site
	occupy := func(j *state.Job, devices []int) []segment {
		for _, i := range devices {
			busy[i] = true
		}
		segments := ob.paces.segmentsOn(j, devices)
		p.draw(p.open.power, segments, 1)
		return segments
	}
	for _, x := range ob.exchanges {
		occupy(ob.View.Jobs.Ref(x.job), x.devices)
	}
	for _, e := range ob.activeJobs {
		j, a, runs := e.job, e.attempt, e.runs
		if !runs || ob.View.Devices.Ref(a.Devices[0]).Site != site {
			continue
		}
		devices := ob.decidedDevices(e, nil)
		if devices == nil {
			continue
		}
		job := runningJob{id: e.id, segments: occupy(j, devices), width: len(devices)}
		if ci := job.segments[0].class; !ob.dwell.protected(e, ci) {
			job.devices = slices.DeleteFunc(devices, func(i int) bool { return s.groupAt(i) != group })
			job.loss = ob.values.lossOf(ob.paces, j, a, ci)
			p.running = append(p.running, job)
		}
	}
	p.vacant = slices.DeleteFunc(slices.Clone(p.group.devices), func(i int) bool { return busy[i] })
	p.open.devices = slices.DeleteFunc(slices.Clone(p.vacant), func(i int) bool { return ob.dwell.locked[i] })
	slices.SortStableFunc(p.open.devices, func(x, y int) int {
		return cmp.Compare(ob.values.others[s.units[x].class], ob.values.others[s.units[y].class])
	})
	p.unclaimed = newUnclaimed(s, p.open)
	ob.proposers[group] = p
	return p
}

// draw takes the power of some segments, or gives it back if sign is -1.
func (p *proposer) draw(power *powerLeft, segments []segment, sign int64) {
	s := p.filter.inventory
	for n, part := range segments {
		power.draw(s.classes[part.class].key.zone, sign*s.wattsAboveIdle(segments[n:n+1]))
	}
}

// propose returns a gang's candidates, by ascending width, and claims the devices of the widest that is free.
func (p *proposer) propose(request startRequest, widths, nodes []int) (out []candidate) {
	f, j := p.filter, request.job
	search := gangSearch{nodes: nodes, flex: f.flexOf(j.Spec), request: f.requestOf(j)}
	if f.terms.measured {
		search.draw = f.measuredDraw(j, f.inventory.classes[p.group.classes[0]].key.model)
	}
	watts := f.paces.jobWatts(j)
	limits := f.maxWidths(request, p.group)
	paying := p.values.onlyPaying(f, request, p.group, limits)
	var claimed []int
	for _, width := range widths {
		search.gangFit = f.inventory.fitFor(j.Spec.Gang, width).under(nil, watts)
		search.maxWidths = paying
		if devices := p.findCoolest(search, j); devices != nil {
			c := f.candidateOn(request, devices)
			out = append(out, c)
			if f.refusing(c) == nil {
				claimed = devices
			}
			continue
		}
		search.maxWidths = limits
		for _, devices := range p.cached("contested", search, p.findContested) {
			out = append(out, f.candidateOn(request, devices))
		}
		if len(out) > 0 {
			continue
		}
		out = p.blockedCandidates(request, search)
		break
	}
	p.unclaimed.remove(claimed, search.request)
	p.draw(p.unclaimed.power, f.paces.segmentsOn(j, claimed), 1)
	return out
}

// blockedCandidates returns the candidate that explains the wait of a gang without a placement. If the nodes that holds
// and windows leave are too few, it lies on theirs, where their rule refuses it.
func (p *proposer) blockedCandidates(request startRequest, s gangSearch) []candidate {
	s.maxWidths = nil
	found := p.cached("blocked", s, p.findBlocked)
	trespasses := found == nil && !request.bound
	if trespasses {
		s.nodes = nil
		found = p.cached("blocked", s, p.findBlocked)
	}
	if found == nil {
		return nil
	}
	c := p.filter.candidateOn(request, found[0])
	c.blocked = true
	if trespasses && p.filter.refusing(c) == nil {
		return nil
	}
	return []candidate{c}
}

func (p *proposer) cached(name string, s gangSearch, find func(gangSearch) [][]int) [][]int {
	key := name + s.key()
	found, known := p.searched[key]
	if !known {
		found = find(s)
		p.searched[key] = found
	}
	return found
}

// findCoolest is findUnclaimed without hot GPUs, unless the gang would then need more nodes or find no room.
func (p *proposer) findCoolest(s gangSearch, j *state.Job) []int {
	isHot := func(ci int) bool { return s.inventory.classes[ci].key.hot }
	devices := p.findUnclaimed(s, j)
	if !slices.ContainsFunc(devices, func(i int) bool { return isHot(s.inventory.units[i].class) }) {
		return devices
	}
	s.maxWidths = slices.Clone(s.maxWidths)
	for n, ci := range p.group.classes {
		if isHot(ci) {
			s.maxWidths[n] = 0
		}
	}
	cool := p.findUnclaimed(s, j)
	if cool == nil || len(s.inventory.nodesOf(cool)) > len(s.inventory.nodesOf(devices)) {
		return devices
	}
	return cool
}

// findUnclaimed looks for devices that no other gang wants. A job that has lost a node returns to its other nodes.
func (p *proposer) findUnclaimed(s gangSearch, j *state.Job) []int {
	s.free = p.unclaimed.freeOn
	devices := p.unclaimed.find(s)
	if a, _ := j.Current(); devices != nil && a.Phase == workload.Lost {
		isOwn := func(i int) bool { return slices.Contains(a.Devices, s.inventory.devices[i]) }
		own := slices.DeleteFunc(s.allowed(slices.Concat(p.unclaimed.racks...)), func(i int) bool { return !isOwn(i) })
		others := slices.DeleteFunc(slices.Clone(devices), isOwn)
		if back := s.under(p.unclaimed.power, s.watts).first(s.allowed(slices.Concat(own, others))); len(back) == s.width {
			return back
		}
	}
	return devices
}

// findContested looks for devices that the gang must win from another gang, from miners that pay more, or from
// running jobs. Neither order of victims is always the cheaper one, so the solver gets both.
func (p *proposer) findContested(s gangSearch) (found [][]int) {
	if devices := s.in(p.open); devices != nil {
		return [][]int{devices}
	}
	perDevice := func(j runningJob) workload.Rate { return j.loss / workload.Rate(j.width) }
	inTotal := func(j runningJob) workload.Rate { return j.loss }
	for _, loss := range []func(runningJob) workload.Rate{perDevice, inTotal} {
		victims := slices.SortedStableFunc(slices.Values(p.running), func(a, b runningJob) int { return cmp.Compare(loss(a), loss(b)) })
		devices := p.preempt(s, victims)
		slices.Sort(devices)
		if devices != nil && (found == nil || !slices.Equal(found[0], devices)) {
			found = append(found, devices)
		}
	}
	if unpowered := s.in(supply{devices: p.open.devices, free: p.open.free}); found != nil && unpowered != nil { // A cap then explains the wait.
		found = append(found, unpowered)
	}
	return found
}

// maxReprieves bounds the victims that one search tries to spare.
const maxReprieves = 16

// preempt returns the gang's devices after the victims that it needs have stopped, or nil.
func (p *proposer) preempt(s gangSearch, candidates []runningJob) []int {
	victims, fits := neededVictims(candidates, maxReprieves, func(stopped []runningJob) bool {
		freed := p.without(stopped)
		s.free = freed.free
		return s.under(freed.power, s.watts).whole(s.allowed(freed.devices)) != nil
	})
	if !fits {
		return nil
	}
	return s.in(p.without(victims))
}

// without returns the supply after some jobs have stopped.
func (p *proposer) without(stopped []runningJob) supply {
	freed := supply{devices: slices.Clone(p.open.devices), power: p.open.power.clone(), free: p.freeWithout(stopped)}
	for _, j := range stopped {
		freed.devices = append(freed.devices, j.devices...)
		p.draw(freed.power, j.segments, -1)
	}
	return freed
}

// freeWithout returns the nodes' memory and CPUs after some jobs have stopped.
func (p *proposer) freeWithout(stopped []runningJob) func(node int) workload.Resources {
	if p.open.free == nil {
		return nil
	}
	gone := make(map[workload.JobID]bool, len(stopped))
	for _, j := range stopped {
		gone[j.id] = true
	}
	return func(node int) workload.Resources {
		free := p.open.free(node)
		for _, u := range p.filter.resources.users[node] {
			if gone[u.entry.id] {
				free = free.Plus(u.needs())
			}
		}
		return free
	}
}

// findBlocked returns the placement that comes nearest, so that the rule, the cap or the jobs in its way can explain
// the wait.
func (p *proposer) findBlocked(s gangSearch) [][]int {
	all, atRest := p.group.devices, p.filter.headroom.atRest()
	for _, from := range []supply{p.open, {devices: p.vacant, power: p.open.power, free: p.open.free}, {devices: p.vacant, power: p.open.power},
		{devices: p.vacant, power: atRest}, {devices: p.vacant}, {devices: all, power: atRest}, {devices: all}} {
		if devices := s.in(from); devices != nil {
			return [][]int{devices}
		}
	}
	return nil
}

// onlyPaying narrows some limits to the classes on which a job nets at least as much as mining.
func (v *values) onlyPaying(f *startFilter, request startRequest, g placementGroup, limits []int) []int {
	paying := slices.Clone(limits)
	for n, ci := range g.classes {
		if v.gain(f.candidate(request, ci).money, ci) < 0 {
			paying[n] = 0
		}
	}
	return paying
}

// proposeAll finds the candidates with fixed nodes of all queued gangs.
func (ob *offerBuilder) proposeAll() {
	ob.proposers = map[int]*proposer{}
	if len(ob.inventory.groups) == len(ob.inventory.classes) {
		return
	}
	ob.proposals = map[workload.JobID][]candidate{}
	for _, m := range ob.queue.byStrength {
		j := ob.View.Jobs.Ref(m.id)
		if widest(j.Spec.Gang) == 1 || ob.exchanges.of(j.ID) != nil {
			continue
		}
		request := ob.filter.request(j)
		if _, refused := ob.filter.checkJob(request); !refused {
			ob.proposals[j.ID] = ob.proposeFor(request)
		}
	}
}

func (ob *offerBuilder) proposeFor(request startRequest) (out []candidate) {
	j := request.job
	away, nodes := ob.nodesFor(request)
	if nodes != nil && len(nodes) == 0 {
		return nil
	}
	for gi, g := range ob.inventory.groups {
		isOpen := func(ci int) bool { return !away.avoidsClass(ci) }
		if len(g.classes) > 1 && ob.inventory.trainsOn(&j.Spec, g) && slices.ContainsFunc(g.classes, isOpen) {
			out = append(out, ob.proposerFor(gi).propose(request, ob.widthsOf(j, len(g.devices)), nodes)...)
		}
	}
	return slices.DeleteFunc(out, func(c candidate) bool { return len(c.pinned) == 1 && !ob.scatters(c) })
}

// scatters reports whether the solver might spread a gang of one class over more nodes than it needs, because other
// classes have the rest of those nodes. Such a gang gets only proposals.
func (ob *offerBuilder) scatters(c candidate) bool {
	return c.width > 1 && c.job.Spec.Gang.PerNode == 0 && ob.inventory.classes[c.class].sharesNodes
}
