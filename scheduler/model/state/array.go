package state

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"
)

// olderMaxArray is the largest array that servers before command version 11 accept.
const olderMaxArray = 1000

func (s *State) maxArray() int {
	if s.supportsJobControl() {
		return slurm.MaxArray
	}
	return olderMaxArray
}

// taskSeed is what one index of an array gets from the job that it continues.
type taskSeed struct {
	from     string
	seed     *Seed
	origin   *Attempt
	inherits *Inheritance
}

// taskSeeds returns a seed for each index of an array that continues another, and otherwise none.
func (s *State) taskSeeds(spec workload.Spec, c JobSubmitted) (seeds []taskSeed, _ *workload.Error) {
	if len(c.Continues) > 0 && len(c.Continues) != len(c.Indices) {
		return nil, workload.Errorf(workload.Invalid, "checkpoint.from: got %d jobs for %d indices", len(c.Continues), len(c.Indices))
	}
	for _, earlier := range c.Continues {
		spec.Checkpoint.From = earlier.String()
		seed, origin, err := s.SeedOf(spec)
		if err != nil {
			return nil, err
		}
		seeds = append(seeds, taskSeed{spec.Checkpoint.From, seed, origin, s.inheritanceOf(spec)})
	}
	return seeds, nil
}

// queueArray queues a job for each index. The tasks share one bulk, and one verdict on their dependencies. Once
// one has to wait for the group, all later ones do. They join the group's list in one step, because each change
// copies it.
func (s *State) queueArray(job Job, indices []int32, seeds []taskSeed) {
	first, like, whole := "", job, job.WholeSpec()
	dependencies := s.checkDependencies(&job, groupMemo{})
	var behind []workload.JobID
	var shared workload.Bulk
	for i, index := range indices {
		task := like
		task.ID, task.Key = s.NextJob, taskKey(job.Key, index)
		task.Spec, task.Task = slurm.SplitTask(whole, int(index), first)
		if i < 2 { // The first task keeps a SLURM_ARRAY_JOB_ID of the document, and all others replace it.
			task.setSpec(task.WholeSpec(), &job)
			shared = task.Spec.Bulk()
		}
		task.Spec = task.Spec.WithBulk(shared)
		if len(seeds) > 0 {
			task.Spec.Checkpoint.From = seeds[i].from
			task.inherit(seeds[i].inherits)
			task.Seed, task.Origin = seeds[i].seed, seeds[i].origin
		}
		first = job.ID.String()
		if like.Reason.Code == workload.CodeGroup {
			s.addJob(task)
			behind = append(behind, task.ID)
			continue
		}
		s.addJob(task)
		s.followDependencies(task.ID, dependencies)
		if entered := s.Jobs.Ref(task.ID); entered.Reason.Code == workload.CodeGroup {
			like = *entered
		}
	}
	if len(behind) > 0 {
		g := s.Groups.At(job.ID)
		g.Behind = slices.Concat(g.Behind, behind)
		s.putGroup(job.ID, g)
	}
}

// waitsAlike reports whether two waiting jobs have the same conditions and the same reason.
func waitsAlike(a, b *Job) bool {
	return a.Spec.Unmet == b.Spec.Unmet && a.Reason.Code == b.Reason.Code && slices.Equal(a.Reason.Figures, b.Reason.Figures) && slices.Equal(a.Spec.After, b.Spec.After)
}

// findIndex resolves an index of an array as squeue prints it: 437_1.
func (s *State) findIndex(text string) (workload.JobID, *workload.Error) {
	first, index, _ := strings.Cut(text, "_")
	if strings.ContainsAny(index, "[*") {
		return 0, workload.Errorf(workload.Invalid, "%q matches several jobs", text).Hint("name one index, as %s_1; scancel and scontrol take several", first)
	}
	array, err := workload.ParseJobID(first)
	found := workload.JobID(0)
	for id, j := range s.Jobs.Refs() { // The loop finds a minimum, so order does not matter.
		if err != nil || id < array || (j.Group != 0 && j.Group != array) || (found != 0 && id > found) {
			continue
		}
		if index != "" && j.Task.Index == index && j.Array() == first {
			found = id
		}
	}
	if found == 0 {
		return 0, workload.Errorf(workload.NotFound, "there is no job %s", text).Hint("sacct --array -X lists the indices of arrays")
	}
	return found, nil
}

// setWaiting adds a job to its group's waiting list, or removes it. The list is sorted by claim, then by
// age. It is copied, because views share it.
func (s *State) setWaiting(list []workload.JobID, id workload.JobID, in bool) []workload.JobID {
	at := slices.Index(list, id)
	switch {
	case in && at < 0:
		at, _ = slices.BinarySearchFunc(list, id, func(a, b workload.JobID) int { return cmp.Or(s.compareClaims(a, b), cmp.Compare(a, b)) })
		return slices.Insert(slices.Clip(list), at, id) // Clip forces Insert to copy.
	case !in && at == len(list)-1 && at >= 0:
		return list[:at:at]
	case !in && at >= 0:
		return slices.Concat(list[:at], list[at+1:])
	}
	return list
}

// compareClaims compares two jobs of a group by bid and priority. It is negative if a goes first.
func (s *State) compareClaims(a, b workload.JobID) int {
	x, y := s.Jobs.Ref(a), s.Jobs.Ref(b)
	if !s.supportsJobControl() || x == nil || y == nil || x.Spec.Value == y.Spec.Value {
		return 0
	}
	worth := func(j *Job) int64 {
		return workload.MulDiv(int64(s.Bid(j.Spec)), j.Spec.Value.Priority.Weight(), workload.High.Weight(), workload.Down)
	}
	return cmp.Or(cmp.Compare(worth(y), worth(x)), cmp.Compare(y.Spec.Value.Priority.Weight(), x.Spec.Value.Priority.Weight()))
}
