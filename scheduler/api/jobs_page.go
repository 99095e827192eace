package api

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// jobPage is a page of the jobs that match a request, ordered by id. It visits each job once and copies
// none, because a web page asks for fifty of a hundred thousand every second.
type jobPage struct {
	req    *sluicev1.ListJobsRequest
	search string // in small letters, as names are
	after  workload.JobID

	page  []picked
	more  bool // there is another page
	total int64
	// phases and tenants count those that another choice of phase or tenant would show.
	phases, tenants map[string]int64
	counted         []phaseCount // Phases are few, and a map would take half of a page's time.
}

// picked points to a job in the view. It repeats the id, which is all that sorting reads.
type picked struct {
	id  workload.JobID
	job *state.Job
}

type phaseCount struct {
	phase workload.Phase
	n     int64
}

// selectJobs chooses the jobs of a request. refs takes the place of its ids.
func selectJobs(v *state.View, req *sluicev1.ListJobsRequest, refs []string, after workload.JobID) *jobPage {
	c := &jobPage{req: req, search: strings.ToLower(req.GetSearch()), after: after}
	if req.GetCounts() {
		c.phases, c.tenants = map[string]int64{}, map[string]int64{}
	}
	if len(refs) > 0 {
		for _, id := range jobsNamed(v, refs) {
			if j := v.Jobs.Ref(id); j != nil {
				c.consider(j)
			}
		}
	} else {
		for _, j := range v.Jobs.Refs() { // sorted, or counted: order does not matter
			c.consider(j)
		}
	}
	for _, p := range c.counted {
		c.phases[string(p.phase)] = p.n
	}
	limit := int(req.GetLimit())
	switch {
	case limit == 0:
		slices.SortFunc(c.page, c.order)
	case len(c.page) > limit:
		c.page, c.more = c.page[:limit], true
	}
	return c
}

// order is that of the pages.
func (c *jobPage) order(a, b picked) int {
	if c.req.GetNewest() {
		return cmp.Compare(b.id, a.id)
	}
	return cmp.Compare(a.id, b.id)
}

// consider adds a job if it matches. It keeps only the candidates for this page and for the first job
// of the next.
func (c *jobPage) consider(j *state.Job) {
	if !c.matchesUserAndName(j) {
		return
	}
	phase, tenant := wants(c.req.GetPhases(), string(j.Phase)), wants(c.req.GetTenants(), string(j.Spec.Tenant))
	current := c.req.GetAll() || !j.Phase.Final() || j.Completing() || len(c.req.GetPhases()) > 0 // who asks for failed jobs means finished ones
	if c.phases != nil {
		if tenant {
			c.tally(j.Phase)
		}
		if phase && current {
			c.tenants[string(j.Spec.Tenant)]++
		}
	}
	if !phase || !tenant || !current {
		return
	}
	c.total++
	it := picked{j.ID, j}
	if c.req.GetAfter() != "" && c.order(it, picked{id: c.after}) <= 0 { // on a page before
		return
	}
	most := int(c.req.GetLimit()) + 1
	if most == 1 {
		c.page = append(c.page, it)
		return
	}
	if len(c.page) == most {
		if c.order(it, c.page[most-1]) > 0 {
			return
		}
		c.page = c.page[:most-1]
	}
	at, _ := slices.BinarySearchFunc(c.page, it, c.order)
	c.page = slices.Insert(c.page, at, it)
}

func (c *jobPage) tally(p workload.Phase) {
	for i := range c.counted {
		if c.counted[i].phase == p {
			c.counted[i].n++
			return
		}
	}
	c.counted = append(c.counted, phaseCount{p, 1})
}

// wants reports whether a value is one of those that are asked for.
func wants(wanted []string, has string) bool { return len(wanted) == 0 || slices.Contains(wanted, has) }

// matchesUserAndName reports whether a job matches the requested users and name. It reads only the job's outline,
// which everybody may see.
func (c *jobPage) matchesUserAndName(j *state.Job) bool {
	if u := c.req.GetUsers(); len(u) > 0 && !slices.Contains(u, j.Actor) && !slices.Contains(u, j.Spec.Run.Env["SLURM_JOB_USER"]) {
		return false
	}
	return c.search == "" || strings.Contains(j.Spec.Name, c.search) || strings.Contains(j.Spec.Run.Env["SLURM_JOB_NAME"], c.req.GetSearch()) || j.ID.String() == c.search
}
