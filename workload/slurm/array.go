package slurm

import (
	"strconv"

	"github.com/sluice-project/sluice/workload"
)

// ParseArray parses the value of --array: 0-15, 0-15:4 or 1,3,5, optionally with %8 to run at most
// eight at once.
func ParseArray(text string) (*Array, error) { return parseArray(text) }

// Vars returns the environment variables that all jobs of an array share.
func (a Array) Vars() map[string]string {
	return map[string]string{"SLURM_ARRAY_TASK_COUNT": strconv.Itoa(len(a.Indices)), "SLURM_ARRAY_TASK_MIN": strconv.Itoa(a.Indices[0]),
		"SLURM_ARRAY_TASK_MAX": strconv.Itoa(a.Indices[len(a.Indices)-1]), "SLURM_ARRAY_TASK_STEP": strconv.Itoa(a.Step)}
}

// TaskName returns the name of one index of an array.
func TaskName(array string, index int) string {
	suffix := "-" + strconv.Itoa(index)
	return array[:min(len(array), 63-len(suffix))] + suffix
}

// Task returns the spec for one index of an array, based on s. first is the id of the array's first
// job, and is empty for that job itself.
func Task(s workload.Spec, index int, first string) workload.Spec {
	s, task := SplitTask(s, index, first)
	return s.WithTask(task)
}

// SplitTask is like Task, but returns the task's own variables beside the spec, which shares the
// environment of s.
func SplitTask(s workload.Spec, index int, first string) (workload.Spec, workload.Task) {
	s.Name = TaskName(s.Name, index)
	group := workload.Group{First: first}
	if s.Group != nil {
		group.Parallel = s.Group.Parallel
	}
	s.Group = &group
	return s, workload.Task{Index: strconv.Itoa(index), Array: first}
}
