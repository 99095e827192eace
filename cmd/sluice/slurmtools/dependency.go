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

// likeMark stands before the job of a condition that means, for each index of an array, the
// same index of the other; likeIndex puts the job there.
const likeMark = "like "

// jobsBefore asks for the jobs that conditions name, and for singleton for those of the user
// that have not ended: there may be a hundred thousand others.
func (a *app) jobsBefore(ctx context.Context, after []workload.After, singleton bool, user string) (jobs []slurmJob, err error) {
	var refs []slurm.JobRef
	for _, x := range after {
		refs = append(refs, slurm.JobRefs(x.Job)...)
	}
	if len(refs) > 0 {
		if jobs, err = a.slurmJobs(ctx, everyJob(), refs...); err != nil {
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
	own, err := a.slurmJobs(ctx, &sluicev1.ListJobsRequest{Users: []string{user}})
	for _, j := range own {
		if !known[j.GetId()] {
			jobs = append(jobs, j)
		}
	}
	return jobs, err
}

// unlikened names the jobs of conditions that likeIndex has yet to settle.
func unlikened(after []workload.After) []workload.After {
	out := slices.Clone(after)
	for i := range out {
		out[i].Job = strings.TrimPrefix(out[i].Job, likeMark)
	}
	return out
}

// waitsFor puts jobs in the place of what --dependency names: an array as a whole, one or
// some of its indices, and for singleton the earlier jobs of that name and user.
func waitsFor(j slurm.Job, jobs []slurmJob) []workload.After {
	var out []workload.After
	for i, x := range j.Spec.After {
		if slices.Contains(j.Like, i) && j.Array != nil {
			x.Job = likeMark + x.Job
			out = append(out, x)
			continue
		}
		out = append(out, jobsOf(x, jobs)...)
	}
	if !j.Singleton {
		return out
	}
	n := len(out)
	for _, o := range jobs {
		if !cli.Gone(o.Job) && o.name() == j.Spec.Run.Env["SLURM_JOB_NAME"] && o.user() == j.Spec.Run.Env["SLURM_JOB_USER"] {
			out = append(out, workload.After{Job: o.GetId(), On: workload.OnEnd, Way: j.SingletonWay})
		}
	}
	if n == len(out) && slices.ContainsFunc(out, func(x workload.After) bool { return x.Way > 0 || j.SingletonWay > 0 }) {
		return nil // one condition is enough, and this one holds
	}
	return out
}

// jobsOf lists the conditions that one on a job, an array or some indices of it comes to.
func jobsOf(x workload.After, jobs []slurmJob) []workload.After {
	refs := slurm.JobRefs(x.Job)
	if len(refs) != 1 {
		return []workload.After{x}
	}
	id, indices, some := strings.Cut(x.Job, "_")
	var out []workload.After
	for _, j := range jobs {
		first, index := j.array()
		if index == "" || !j.is(refs[0]) {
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

// likeIndex settles the conditions of one index of an array. Where the other has no such
// index, all of it counts, as under Slurm.
func likeIndex(after []workload.After, index int, jobs []slurmJob) []workload.After {
	var out []workload.After
	for _, x := range after {
		other, like := strings.CutPrefix(x.Job, likeMark)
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
		out = append(out, jobsOf(x, jobs)...)
	}
	return out
}
