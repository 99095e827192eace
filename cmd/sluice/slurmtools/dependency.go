package slurmtools

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"
)

// sameIndexPrefix marks a condition under which each index of an array waits for the same index of
// another array. resolveSameIndex replaces the mark with that job.
const sameIndexPrefix = "like "

// fetchDependencies fetches the jobs that the conditions name and, for singleton, the user's
// unfinished jobs. It fetches no others, as there may be a hundred thousand.
func (a *app) fetchDependencies(ctx context.Context, after []workload.After, singleton bool, user string) (jobs []slurmJob, err error) {
	var refs []slurm.JobRef
	for _, x := range after {
		refs = append(refs, slurm.JobRefs(x.Job)...)
	}
	if len(refs) > 0 {
		if jobs, err = a.fetchJobs(ctx, everyJob(), refs...); err != nil {
			return nil, err
		}
	}
	if !singleton {
		return jobs, nil
	}
	known := map[string]bool{}
	for _, j := range jobs {
		known[j.GetId()] = true
	}
	own, err := a.fetchJobs(ctx, &sluicev1.ListJobsRequest{Users: []string{user}})
	for _, j := range own {
		if !known[j.GetId()] {
			jobs = append(jobs, j)
		}
	}
	return jobs, err
}

// trimSameIndex returns a copy of the conditions without sameIndexPrefix.
func trimSameIndex(after []workload.After) []workload.After {
	out := slices.Clone(after)
	for i := range out {
		out[i].Job = strings.TrimPrefix(out[i].Job, sameIndexPrefix)
	}
	return out
}

// resolveDependencies turns what --dependency names into conditions on jobs: a whole array, some of
// its indices, or for singleton the earlier jobs with the same name and user.
func resolveDependencies(j slurm.Job, jobs []slurmJob) []workload.After {
	var out []workload.After
	for i, x := range j.Spec.After {
		if slices.Contains(j.Like, i) && j.Array != nil {
			x.Job = sameIndexPrefix + x.Job
			out = append(out, x)
			continue
		}
		out = append(out, expandCondition(x, jobs)...)
	}
	if !j.Singleton {
		return out
	}
	n := len(out)
	for _, o := range jobs {
		if !cli.JobGone(o.Job) && o.name() == j.Spec.Run.Env["SLURM_JOB_NAME"] && o.user() == j.Spec.Run.Env["SLURM_JOB_USER"] {
			out = append(out, workload.After{Job: o.GetId(), On: workload.OnEnd, Way: j.SingletonWay})
		}
	}
	if n == len(out) && slices.ContainsFunc(out, func(x workload.After) bool { return x.Way > 0 || j.SingletonWay > 0 }) {
		return nil // One condition is enough, and singleton already holds.
	}
	return out
}

// expandCondition turns a condition on a job, an array or some of its indices into conditions on job ids.
func expandCondition(x workload.After, jobs []slurmJob) []workload.After {
	refs := slurm.JobRefs(x.Job)
	if len(refs) != 1 {
		return []workload.After{x}
	}
	id, indices, some := strings.Cut(x.Job, "_")
	var out []workload.After
	for _, j := range jobs {
		first, index := j.array()
		if index == "" || !j.matches(refs[0]) {
			continue
		}
		if (!some || indices == "*") && first == id && j.spec.Group != nil {
			x.Job, x.Whole = first, true
			return []workload.After{x}
		}
		each := x
		each.Job = j.GetId()
		out = append(out, each)
	}
	if out == nil {
		return []workload.After{x}
	}
	return out
}

// resolveSameIndex resolves the conditions of one array index. If the other array has no such index,
// the whole array counts, as under Slurm.
func resolveSameIndex(after []workload.After, index int, jobs []slurmJob) []workload.After {
	var out []workload.After
	for _, x := range after {
		other, like := strings.CutPrefix(x.Job, sameIndexPrefix)
		if !like {
			out = append(out, x)
			continue
		}
		x.Job = other
		i := slices.IndexFunc(jobs, func(j slurmJob) bool {
			first, at := j.array()
			return first == other && at == strconv.Itoa(index)
		})
		if i >= 0 {
			x.Job = jobs[i].GetId()
			out = append(out, x)
			continue
		}
		out = append(out, expandCondition(x, jobs)...)
	}
	return out
}
