package slurmtools

import (
	"slices"
	"strconv"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"
)

// slurmJob is a job as Slurm's tools show it.
type slurmJob struct {
	*sluicev1.Job
	spec         workload.Spec
	nodes        []string // These are the nodes of the latest attempt.
	now          int64
	clock        slurmClock
	sizes        slurmUnits
	callerInside bool // The caller runs inside this job, so it runs even if the servers do not know yet.

	since, until int64 // Times are clamped to these; 0 means no limit.

	// An entry for several pending indices of an array lists them and their further reasons.
	tasks   []int
	reasons []string

	parts []slurm.Part // Only a heterogeneous job has parts.
	part  int          // part is the part that this entry shows, from 1; 0 means the whole job.
}

func newSlurmJob(j *sluicev1.Job, now time.Time) slurmJob {
	s := slurmJob{Job: j, now: now.UnixMilli()}
	s.spec = specOf(j)
	if n := len(j.GetAttempts()); n > 0 {
		var ids []workload.DeviceID
		for _, d := range j.GetAttempts()[n-1].GetDevices() {
			ids = append(ids, workload.DeviceID(d))
		}
		for _, id := range ids {
			if node := string(id.Node()); !slices.Contains(s.nodes, node) {
				s.nodes = append(s.nodes, node)
			}
		}
	}
	if text := s.env(slurm.VarParts, ""); text != "" {
		if p := s.spec.Gang.PerNode; p > 0 {
			s.parts, _ = slurm.Parts(text, s.spec.Gang.GPUs/p, p) // A malformed value yields no parts.
		}
	}
	for _, n := range j.GetTasks() {
		s.tasks = append(s.tasks, int(n))
	}
	return s
}

func (j slurmJob) env(name, otherwise string) string {
	if v := j.spec.Run.Env[name]; v != "" {
		return v
	}
	return otherwise
}

func (j slurmJob) name() string { return j.env("SLURM_JOB_NAME", j.GetName()) }
func (j slurmJob) user() string { return j.env("SLURM_JOB_USER", j.GetActor()) }

// array returns the id of the array's first job and this job's index. Both are empty outside an array.
func (j slurmJob) array() (first, index string) {
	if index = j.env("SLURM_ARRAY_TASK_ID", ""); index == "" {
		return "", ""
	}
	return j.env("SLURM_ARRAY_JOB_ID", j.GetId()), index
}

// id returns the id as squeue prints it: 12, or 12_3 for index 3 of an array.
func (j slurmJob) id() string {
	first, index := j.array()
	switch {
	case j.part > 0:
		return j.GetId() + "+" + strconv.Itoa(j.part-1)
	case index == "":
		return j.GetId()
	case len(j.tasks) > 1:
		return first + "_[" + j.pendingIndices() + "]"
	}
	return first + "_" + index
}

// belongsTo reports whether a job is a user's. The name may be the account that called sbatch, which
// squeue shows, or that of the token with which the job was submitted.
func (j slurmJob) belongsTo(user string) bool { return user == j.user() || user == j.GetActor() }

// matches reports whether a reference names this job.
func (j slurmJob) matches(typed slurm.JobRef) bool {
	first, index := j.array()
	part := typed.Part()
	return typed.Matches(j.GetId(), first, index) && (part < 0 || (part < len(j.parts) && (j.part == 0 || j.part == part+1)))
}

// everyJob returns a request that includes ended jobs.
func everyJob() *sluicev1.ListJobsRequest { return &sluicev1.ListJobsRequest{All: true} }
