package api

import (
	"math"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// indices caches the array index of each job. The environments of a long queue do not fit the
// processor's cache, so reading the index from them would dominate the cost of a list.
type indices struct {
	mu    sync.Mutex
	pages map[workload.JobID]*indicesPage
}

// indicesPage holds the indices of consecutive jobs: 0 means not yet known, 1 means none, and any other
// value is the index plus two.
type indicesPage [1024]atomic.Int32

// indicesPages bounds the memory, to 4 MiB.
const indicesPages = 1024

// page returns the part that a job is in.
func (x *indices) page(id workload.JobID) *indicesPage {
	x.mu.Lock()
	defer x.mu.Unlock()
	n := id / workload.JobID(len(indicesPage{}))
	p := x.pages[n]
	if p == nil {
		if x.pages == nil || len(x.pages) >= indicesPages {
			x.pages = map[workload.JobID]*indicesPage{}
		}
		p = &indicesPage{}
		x.pages[n] = p
	}
	return p
}

// indexOf reads the index that a job's environment names; false where it names none.
func indexOf(j *state.Job) (int32, bool) {
	n, err := strconv.ParseInt(j.Spec.Run.Env["SLURM_ARRAY_TASK_ID"], 10, 32)
	return int32(n), err == nil
}

// of returns the index of a job on this page. It bypasses the cache for a job that was updated.
func (p *indicesPage) of(j *state.Job) (int32, bool) {
	if j.Changes > 0 {
		return indexOf(j)
	}
	known := &p[j.ID%workload.JobID(len(p))]
	if n := known.Load(); n > 0 {
		return n - 2, n > 1
	}
	n, ok := indexOf(j)
	switch {
	case !ok:
		known.Store(1)
	case n >= 0 && n <= math.MaxInt32-2:
		known.Store(n + 2)
	}
	return n, ok
}
