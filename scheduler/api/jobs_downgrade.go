package api

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// downgradeSpec rewrites an array's spec for a cluster whose oldest server does not know groups. It uses one
// chain for each parallel slot, and conditions on individual jobs.
func downgradeSpec(v *state.View, s workload.Spec) workload.Spec {
	if v.Has(state.FeatureJobDependencies) {
		return s
	}
	var after []workload.After
	for _, a := range s.After {
		if !a.Whole {
			after = append(after, a)
			continue
		}
		for _, id := range arrayOf(v, a.Job) {
			after = append(after, workload.After{Job: id.String(), On: a.On, Delay: a.Delay, Way: a.Way})
		}
	}
	if g := s.Group; g != nil && g.Parallel > 0 && g.First != "" {
		if before := arrayOf(v, g.First); len(before) >= g.Parallel {
			after = append(after, workload.After{Job: before[len(before)-g.Parallel].String(), On: workload.OnEnd})
		}
	}
	s.After, s.Group, s.Unmet = after, nil, ""
	return s
}

// arrayOf lists the jobs of a batch script's array in ascending order. For a job outside an array it
// lists that job.
func arrayOf(v *state.View, first string) []workload.JobID {
	var out []workload.JobID
	for id, j := range v.Jobs.Refs() { // sorted below
		if id.String() == first || j.Task.Array == first {
			out = append(out, id)
		}
	}
	slices.Sort(out)
	return out
}
