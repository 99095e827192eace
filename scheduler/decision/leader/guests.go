package leader

import (
	"cmp"
	"maps"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// GuestNeeds is what a guest asks of a service that lends.
type GuestNeeds struct {
	// GPUs are those of the nodes that it works on or waits for. It counts whole nodes, because two half-used
	// nodes have no room for a pod that needs a whole one.
	GPUs int64
	// Missing has an entry for each loan that it lacks. Any of the entry's nodes would do.
	Missing [][]workload.NodeID
	// Unused are the loans that have no work, and suit none that waits. On the Unusable ones the guest starts nothing.
	Unused, Unusable []workload.JobID
}

// guestNode is a node on which waiting work may be placed.
type guestNode struct {
	id   workload.NodeID
	loan workload.JobID // It is 0 unless the service lends the node.
	fits map[string]bool
	free int
	// open says that work starts there without a further loan, and used that work runs or is placed there.
	open, used bool
	// unavailable says that the guest itself keeps work off the node.
	unavailable bool
	// choices are the nodes that would serve the work on this one, if it needs a loan.
	choices []*guestNode
}

// GuestDemand joins the nodes' reports, and places the waiting work on nodes that it fits.
func GuestDemand(v *state.View, spec workload.ServiceSpec, reportOf func(workload.NodeID) (workload.GuestReport, bool)) (GuestNeeds, error) {
	to, size := spec.Lend.To, spec.Job.Gang.GPUs
	q := guestQueue{size: size, limit: spec.Replicas.Max, waiting: map[string]workload.GuestRequest{}, fitting: map[string]int{}}
	read := false
	fault := workload.Errorf(workload.Unavailable, "no agent with %d fitting GPUs reports the demand of %s", size, to).Hint("start the agents with --guest %s", to)
	for _, id := range v.NodeIDs() {
		node := v.Nodes.Ref(id)
		driver, _ := workload.GuestDriver(node.Drivers)
		if driver.Driver != string(to) {
			continue
		}
		report, heard := reportOf(id)
		known, offered := heard && report.Error == "", driver.Devices > 0
		if known {
			q.add(report, offered)
		}
		fits, loan, taken := lendable(v, node, spec)
		switch {
		case !fits:
		case known && (loan != 0 || offered || report.Open):
			q.addNode(&guestNode{id: id, loan: loan, open: loan != 0 || taken || report.Open, unavailable: driver.Text != ""}, report, offered)
		case !known && loan != 0:
			q.nodes = append(q.nodes, &guestNode{id: id, loan: loan, open: true, used: true}) // Unknown is not empty.
		}
		read = read || (fits && known)
		if fits && heard && !known {
			fault = workload.Errorf(workload.Unavailable, "node %s cannot read %s: %s", id, to, report.Error)
		}
	}
	if !read {
		return GuestNeeds{}, fault
	}
	for _, request := range q.requests() {
		q.place(request)
	}
	return q.needs(), nil
}

// lendable reports whether a node is of the kind that a service lends. It returns the service's loan of the node,
// or says that another service has taken it.
func lendable(v *state.View, node *state.Node, spec workload.ServiceSpec) (fits bool, loan workload.JobID, taken bool) {
	gpus := 0
	for _, id := range node.Devices {
		d := v.Devices.Ref(id)
		if d.Kind != workload.GPU {
			continue
		}
		if !state.Eligible(spec.Job, *d) {
			return false, 0, false
		}
		gpus++
		if j := v.Jobs.Ref(d.Assigned.Job); j != nil && j.Spec.Lending() != nil {
			if taken = j.Spec.Service() != spec.ID(); !taken {
				loan = j.ID
			}
		}
	}
	return gpus == spec.Job.Gang.GPUs, loan, taken
}

// guestQueue is the waiting work of one guest, and the nodes of one service.
type guestQueue struct {
	size, limit int
	nodes       []*guestNode
	waiting     map[string]workload.GuestRequest
	fitting     map[string]int // It counts the nodes that each request fits, whatever their size.
	running     []string
	// short says that some node cannot be lent, as after a drain by the guest's administrator.
	short bool
}

func (q *guestQueue) add(report workload.GuestReport, offered bool) {
	q.running = append(q.running, report.Running...)
	q.short = q.short || (!offered && len(report.Waiting) == 0)
	for _, request := range report.Waiting {
		q.fitting[request.ID]++
	}
}

func (q *guestQueue) addNode(n *guestNode, report workload.GuestReport, offered bool) {
	n.fits, n.free, n.used = map[string]bool{}, q.size, len(report.Running) > 0
	if n.used || (report.Open && n.loan == 0) {
		n.free = report.Free
	}
	if report.Occupied && offered && n.loan == 0 {
		n.choices = []*guestNode{n} // A loan adopts the work.
	}
	for _, request := range report.Waiting {
		n.fits[request.ID], q.waiting[request.ID] = true, request
	}
	q.nodes = append(q.nodes, n)
}

// requests returns the work that more loans could start. The choosiest and then the largest comes first.
func (q *guestQueue) requests() []workload.GuestRequest {
	// The nodes read at different moments, so one may still list work that runs on another.
	for _, id := range q.running {
		delete(q.waiting, id)
	}
	// Work that fits too few of Sluice's nodes may have others in the guest, unless a drain explains the lack.
	maps.DeleteFunc(q.waiting, func(id string, r workload.GuestRequest) bool {
		return r.Nodes > q.limit || r.GPUs > q.size || (q.short && r.Nodes > q.fitting[id])
	})
	return slices.SortedFunc(maps.Values(q.waiting), func(a, b workload.GuestRequest) int {
		return cmp.Or(cmp.Compare(q.fitting[a.ID], q.fitting[b.ID]), cmp.Compare(b.GPUs, a.GPUs), cmp.Compare(a.ID, b.ID))
	})
}

// place puts a request on nodes that are open or already asked for, and asks for further nodes as needed. Such a
// node stands for all closed ones that suit its work.
func (q *guestQueue) place(r workload.GuestRequest) {
	missing := r.Nodes
	var closed []*guestNode
	for _, n := range q.nodes {
		switch {
		case !n.fits[r.ID]:
		case !n.open && n.choices == nil:
			closed = append(closed, n)
		case missing > 0 && n.free >= max(r.GPUs, 1):
			n.free, n.used, missing = n.free-r.GPUs, true, missing-1
			n.choices = slices.DeleteFunc(n.choices, func(other *guestNode) bool { return !other.fits[r.ID] })
		}
	}
	for _, n := range closed[:min(missing, len(closed))] {
		n.free, n.used, n.choices = n.free-r.GPUs, true, slices.Clone(closed)
	}
}

func (q *guestQueue) needs() (needs GuestNeeds) {
	for _, n := range q.nodes {
		switch {
		case n.choices != nil:
			var ids []workload.NodeID
			for _, choice := range n.choices {
				ids = append(ids, choice.id)
			}
			needs.Missing = append(needs.Missing, ids)
		case n.loan == 0:
			continue
		case !n.used && n.unavailable:
			needs.Unusable = append(needs.Unusable, n.loan)
			continue
		case !n.used:
			needs.Unused = append(needs.Unused, n.loan)
			continue
		}
		needs.GPUs += int64(q.size)
	}
	return needs
}
