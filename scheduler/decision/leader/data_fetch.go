package leader

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/training"
)

const (
	// widenAfter is how long jobs wait beside their inputs before further nodes fetch them. Each next wait is
	// longer by as much, so a job that can start nowhere fills few disks.
	widenAfter = 20 * time.Second
	// demandsOfTenant bounds a tenant's groups of jobs for which nodes fetch at once.
	demandsOfTenant = 64
)

// demand is the queued jobs that need the same inputs on the same kind of nodes.
type demand struct {
	key    string
	first  *state.Job
	inputs []workload.Input
	gpus   int
	// homes are the nodes that the jobs prefer, for their files or their reservation.
	homes []workload.NodeID
}

// fetch is the leader's memory of one demand.
type fetch struct {
	nodes   []workload.NodeID
	widened int
	since   time.Duration // A chosen node was last seen fetching then, by the steady clock.
}

// demandsOf lists the demands, that of the highest bid first.
func demandsOf(v *state.View) (demands []*demand) {
	var jobs []*state.Job
	for _, j := range v.Jobs.Refs() { // The list is sorted below.
		if j.Phase == workload.Queued && j.Spec.Run.HasInputs() {
			jobs = append(jobs, j)
		}
	}
	slices.SortFunc(jobs, func(a, b *state.Job) int {
		return cmp.Or(cmp.Compare(b.Spec.Value.Bid, a.Spec.Value.Bid), cmp.Compare(a.ID, b.ID))
	})
	byKey, ofTenant := map[string]*demand{}, map[workload.TenantName]int{}
	for _, j := range jobs {
		spec, gang := &j.Spec, j.Spec.Gang
		key := fmt.Sprint(spec.Tenant, spec.Run.Data, spec.Run.Results, gang.GPUs, gang.PerNode, gang.Models, gang.Memory, gang.Site)
		if byKey[key] == nil {
			inputs, lack := v.InputsOf(spec)
			byKey[key] = &demand{key: key, first: j, inputs: inputs}
			if lack == "" && ofTenant[spec.Tenant] < demandsOfTenant {
				ofTenant[spec.Tenant]++
				demands = append(demands, byKey[key])
			}
		}
		d := byKey[key]
		d.gpus += gang.GPUs
		d.homes = append(append(d.homes, v.NeededHolders(j)...), training.Nodes(j.Reserved)...)
	}
	return demands
}

// changedWants returns the entries of state.Data.Wanted that must change.
func (d *Data) changedWants(v *state.View, now Now) (changes []state.Wanted) {
	wanted, fetches := map[workload.InputKey]state.Wanted{}, map[string]*fetch{}
	taken := map[workload.NodeID]int{}
	for _, demand := range demandsOf(v) {
		f := d.fetches[demand.key]
		if f == nil { // An earlier leader's choice stands.
			f = &fetch{nodes: v.Data.Wanted[demand.inputs[0].Key()].Nodes, since: now.Steady}
		}
		fetches[demand.key] = f
		f.choose(demand, hostsFor(v, demand, taken, now), taken, now)
		for _, in := range demand.inputs {
			in.Name = "" // Jobs may have different names for it.
			nodes := slices.Concat(wanted[in.Key()].Nodes, f.nodes)
			slices.Sort(nodes)
			wanted[in.Key()] = state.Wanted{Input: in, Nodes: slices.Compact(nodes)}
		}
	}
	d.fetches = fetches
	for key, old := range v.Data.Wanted { // The loop fills a map.
		if _, still := wanted[key]; !still {
			wanted[key] = state.Wanted{Input: old.Input}
		}
	}
	for _, key := range slices.Sorted(maps.Keys(wanted)) {
		w, old := wanted[key], v.Data.Wanted[key]
		if !slices.Equal(w.Nodes, old.Nodes) || (len(w.Nodes) > 0 && !reflect.DeepEqual(w.Input, old.Input)) {
			changes = append(changes, w)
		}
	}
	return changes
}

// host is a node on which a demand's jobs could run.
type host struct {
	id         workload.NodeID
	group      hostGroup
	gpus, free int
	pays       workload.Rate // Its running jobs pay this much.
	ready      bool          // It has all inputs.
	related    bool          // It has some version of one of the sets, and so fetches less.
	failing    bool
}

// hostGroup holds the nodes that one gang can span.
type hostGroup struct {
	site  workload.SiteName
	hall  workload.HallName
	model workload.ModelName
	size  int // It counts the devices of each node.
}

// hostsFor lists the nodes that suit a demand, the likeliest first. taken counts the free GPUs that earlier demands expect.
func hostsFor(v *state.View, d *demand, taken map[workload.NodeID]int, now Now) (hosts []host) {
	gang, ready := d.first.Spec.Gang, v.Data.NodesWith(d.inputs)
	related := nodesWithAnyVersion(v, &d.first.Spec)
	share, width := max(gang.PerNode, 1), gang.Widths()[0]
	size, free := map[hostGroup]int{}, map[hostGroup]int{}
	for id, n := range v.Nodes.Refs() { // The list is sorted below.
		_, closed := v.NodeClosed(*n, now.Real)
		if closed || n.Silent || !v.CanRun(n.Agent, d.first) || n.Share(d.first.Spec.Tenant).Full {
			continue
		}
		h := countGPUs(v, n, d.first.Spec)
		h.gpus, h.free = h.gpus/share*share, max(h.free-taken[id], 0)/share*share
		if gang.PerNode > 0 && gang.PerNode < gang.GPUs { // Each job takes one share of a node, however large that is.
			jobs := d.gpus / gang.GPUs
			h.gpus, h.free = min(h.gpus, share), min(h.free, jobs*share)
		}
		h.ready, h.related = state.HasNode(ready, id), related[id]
		h.failing = slices.ContainsFunc(d.inputs, func(in workload.Input) bool { return v.Data.FaultOn(id, state.IDOf(in.Tree)) != "" })
		size[h.group] += h.gpus
		free[h.group] += h.free
		hosts = append(hosts, h)
	}
	hosts = slices.DeleteFunc(hosts, func(h host) bool { return h.gpus == 0 || size[h.group] < width })
	slices.SortFunc(hosts, func(a, b host) int {
		return cmp.Or(workload.CompareBool(b.free > 0, a.free > 0), workload.CompareBool(b.ready, a.ready), cmp.Compare(free[b.group], free[a.group]),
			cmp.Compare(a.pays, b.pays), workload.CompareBool(b.related, a.related),
			cmp.Compare(a.group.hall, b.group.hall), cmp.Compare(b.free, a.free), cmp.Compare(a.group.size, b.group.size),
			cmp.Compare(a.id, b.id))
	})
	return hosts
}

func nodesWithAnyVersion(v *state.View, spec *workload.Spec) map[workload.NodeID]bool {
	nodes := map[workload.NodeID]bool{}
	for _, entry := range spec.Run.Data {
		name, _ := workload.SplitInput(entry)
		for _, version := range v.Data.Sets[state.SetName{Tenant: spec.Tenant, Name: name}.SetKey()].Versions {
			for _, node := range v.Data.Cached[workload.Input{Tenant: spec.Tenant, Tree: version.Tree}.Key()] {
				nodes[node] = true
			}
		}
	}
	return nodes
}

func countGPUs(v *state.View, n *state.Node, spec workload.Spec) host {
	h, size := host{id: n.ID}, v.NodeSize(n.ID, workload.GPU)
	for _, id := range n.Devices {
		d := v.Devices.Ref(id)
		if d.Kind == workload.ASIC || !d.Usable() || !state.Eligible(spec, *d) {
			continue
		}
		h.group = hostGroup{n.Site, n.Hall, d.Model, size}
		h.gpus++
		if d.Assigned.Kind == workload.Training {
			h.pays += d.Work.Rate
		} else {
			h.free++
		}
	}
	return h
}

// choose keeps the chosen nodes, and adds free ones until they could hold the demand. Without enough of those it adds
// busy ones for one gang. Only the planner knows where a job may start, so a longer wait adds another gang's nodes.
func (f *fetch) choose(d *demand, hosts []host, taken map[workload.NodeID]int, now Now) {
	var chosen []workload.NodeID
	unplaced, lacking := d.gpus, d.first.Spec.Gang.GPUs
	take := func(suits func(host) bool) {
		hosts = slices.DeleteFunc(hosts, func(h host) bool {
			if !suits(h) {
				return false
			}
			chosen = append(chosen, h.id)
			taken[h.id] += min(h.free, max(unplaced, 0))
			unplaced -= h.free
			lacking -= h.gpus
			if !h.ready && !h.failing {
				f.since = now.Steady
			}
			return true
		})
	}
	take(func(h host) bool { return state.HasNode(f.nodes, h.id) || slices.Contains(d.homes, h.id) })
	take(func(h host) bool { return lacking > 0 || (unplaced > 0 && h.free > 0) })
	if d.first.NotBefore <= now.Real && now.Steady-f.since >= time.Duration(f.widened+1)*widenAfter {
		f.widened++
		f.since, lacking = now.Steady, d.first.Spec.Gang.GPUs
		take(func(h host) bool { return lacking > 0 && !h.ready })
	}
	slices.Sort(chosen)
	f.nodes = chosen
}
