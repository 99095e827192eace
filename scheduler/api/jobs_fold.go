package api

import (
	"strconv"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// folds merges the jobs of an array that wait alike, so that a list shows thousands of them as one
// line.
type folds struct {
	first map[fold]*sluicev1.Job
	last  fold          // indices of an array follow each other: most are like the one before
	same  *sluicev1.Job // It is the line for last, or nil.
}

// fold is the key that jobs of an array share when they wait alike.
type fold struct {
	group           workload.JobID // It is the group of the job's array.
	array           string         // It identifies an older array, which has no group.
	name, partition string         // They are set only where siblings may differ.
	actor           string
	tenant          workload.TenantName
	phase           workload.Phase
	why             workload.Code
	begin           workload.Instant
	priority        workload.Priority
}

// foldOf returns a job's key and array index. It returns false unless the job is a waiting member of an
// array.
func foldOf(j *state.Job) (f fold, index int32, ok bool) {
	if j.Task.Index == "" || j.Phase.Final() || j.Phase == workload.Active {
		return fold{}, 0, false
	}
	n, err := strconv.ParseInt(j.Task.Index, 10, 32)
	if err != nil {
		return fold{}, 0, false
	}
	f = fold{group: j.Group, actor: j.Actor, tenant: j.Spec.Tenant, phase: j.Phase, why: j.Reason.Code, begin: j.Spec.NotBefore, priority: j.Spec.Value.Priority}
	env := j.Spec.Run.Env
	if j.Group == 0 {
		f.array = j.Array()
	}
	if j.Group == 0 || j.Changes > 0 {
		f.name, f.partition = env["SLURM_JOB_NAME"], env["SLURM_JOB_PARTITION"]
	}
	return f, int32(n), true
}

// merge adds a job to the line that represents it, and reports whether there is one.
func (a *folds) merge(j *state.Job) bool {
	if a == nil {
		return false
	}
	f, index, ok := foldOf(j)
	if ok && f != a.last {
		a.last, a.same = f, a.first[f]
	}
	if !ok || a.same == nil {
		return false
	}
	a.same.Tasks = append(a.same.Tasks, index)
	return true
}

// begin makes a job's line represent the similar jobs that follow.
func (a *folds) begin(j *state.Job, m *sluicev1.Job) {
	if a == nil {
		return
	}
	if f, index, ok := foldOf(j); ok {
		a.first[f], a.last, a.same, m.Tasks = m, f, m, []int32{index}
	}
}
