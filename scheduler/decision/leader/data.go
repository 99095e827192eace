package leader

import (
	"cmp"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

const (
	// expireEvery is how often the leader looks for records of the store that nothing needs.
	expireEvery = 5 * time.Second
	// uploadsOfNode bounds a tenant's open copies on one node.
	uploadsOfNode = 4
)

// Data decides what moves between the nodes and the store.
type Data struct {
	fetches map[string]*fetch // The key is that of a demand.
	expired time.Duration     // It uses the steady clock.
}

// Due returns the commands that a view calls for.
func (d *Data) Due(v *state.View, now Now) (commands []state.Command) {
	if !v.Data.InUse() {
		return nil
	}
	add := func(c state.DataChanged) { commands = append(commands, state.Command{Actor: "scheduler", Data: &c}) }
	if wanted := d.changedWants(v, now); len(wanted) > 0 {
		add(state.DataChanged{Want: wanted})
	}
	if jobs := dueCopies(v, now); len(jobs) > 0 {
		add(state.DataChanged{Copy: jobs})
	}
	if now.Steady-d.expired >= expireEvery {
		d.expired = now.Steady
		if v.DataExpires(now.Market, now.Real) {
			add(state.DataChanged{Expire: true})
		}
	}
	return commands
}

// dueCopies lists the jobs whose nodes can begin a copy, the one that has waited longest first. Among checkpoints and
// stops, ended jobs that nobody waits for come last. The folders of running jobs follow these, as they are always due again.
// A folder that completes a restore point counts as its checkpoint.
func dueCopies(v *state.View, now Now) (ids []workload.JobID) {
	type sender struct {
		tenant workload.TenantName
		node   workload.NodeID
	}
	type dueCopy struct {
		sender
		job     workload.JobID
		last    workload.Instant
		running bool
	}
	var due []dueCopy
	for id, j := range v.Jobs.Refs() { // The list is sorted below.
		if c, is := v.DueCopy(j, now.Real); is {
			last, _ := j.Copies.Of(c.Kind)
			if j.Phase.Final() && !j.Awaited {
				last.At = now.Real
			}
			periodic := c.Running && !j.Copies.AwaitsFolder()
			if periodic {
				last.At = j.Copies.DueAt(c.Kind)
			}
			due = append(due, dueCopy{sender{j.Spec.Tenant, c.Parts[0].Node}, id, last.At, periodic})
		}
	}
	slices.SortFunc(due, func(a, b dueCopy) int {
		return cmp.Or(workload.CompareBool(a.running, b.running), cmp.Compare(a.last, b.last), cmp.Compare(a.job, b.job))
	})
	open := map[sender]int{}
	for _, u := range v.Data.Uploads { // The loop only counts.
		if u.Job != 0 && !u.Rewrites { // A rewrite has no sending node.
			open[sender{u.Tenant, u.Copy.Parts[0].Node}]++
		}
	}
	for _, c := range due {
		if open[c.sender] < uploadsOfNode {
			open[c.sender]++
			ids = append(ids, c.job)
		}
	}
	return ids
}
