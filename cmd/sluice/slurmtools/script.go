package slurmtools

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"
)

// fetchRun fetches what a job was submitted with, including the script and environment that lists omit.
func (a *app) fetchRun(ctx context.Context, c *client.Client, j slurmJob) (workload.Run, error) {
	if j.GetWithheld() {
		return workload.Run{}, workload.Errorf(workload.Denied, "%s for job %s", slurmDenied, j.id())
	}
	m, err := c.GetJob(ctx, &sluicev1.GetJobRequest{Id: j.GetId()})
	if err != nil {
		return workload.Run{}, err
	}
	spec, err := config.ParseJob("job", []byte(m.GetSpecYaml()))
	return spec.Run, err
}

// printScripts implements sacct --batch-script and --env-vars.
func (a *app) printScripts(ctx context.Context, given givenOptions, jobs []slurmJob) error {
	c, err := a.connect()
	if err != nil {
		return err
	}
	var failed []error
	for _, j := range jobs {
		run, err := a.fetchRun(ctx, c, j)
		if err != nil {
			failed = append(failed, err)
			continue
		}
		title, text := "Batch Script for "+j.id(), run.Script
		if given.has("env-vars") {
			title = "Environment used for " + j.id() + " (must be batch to display)"
			var lines []string
			for name, v := range run.Env { // The lines are sorted below.
				if text != "" && !strings.HasPrefix(name, "SLUICE_") {
					lines = append(lines, name+"="+v+"\n")
				}
			}
			slices.Sort(lines)
			text = strings.Join(lines, "")
		}
		if !given.has("noheader") {
			fmt.Fprintf(a.out, "%s\n%s\n", clean(title), strings.Repeat("-", 80))
		}
		fmt.Fprint(a.out, cmp.Or(text, "NONE\n"))
	}
	return errors.Join(failed...)
}

// scontrolWrite implements scontrol write batch_script JOB [FILE]. The FILE - is standard output.
func (a *app) scontrolWrite(ctx context.Context, given givenOptions, words []string) error {
	if len(words) < 2 || words[0] != "batch_script" {
		return workload.Errorf(workload.Invalid, "scontrol write %s is not supported", strings.Join(words, " ")).Hint("scontrol write batch_script JOB [FILE]")
	}
	refs := slurm.JobRefs(words[1])
	jobs, err := a.fetchJobs(ctx, everyJob(), refs...)
	if err != nil {
		return err
	}
	jobs = slices.DeleteFunc(jobs, func(j slurmJob) bool { return len(refs) != 1 || !j.matches(refs[0]) })
	if len(jobs) == 0 {
		return workload.Errorf(workload.NotFound, "job script retrieval failed: Invalid job id specified")
	}
	c, err := a.connect()
	if err != nil {
		return err
	}
	run, err := a.fetchRun(ctx, c, jobs[0])
	if err == nil && run.Script == "" {
		err = workload.Errorf(workload.NotFound, "job %s has no script", jobs[0].id())
	}
	if err != nil {
		return workload.Errorf(workload.KindOf(err), "job script retrieval failed: %w", err)
	}
	file := "slurm-" + jobs[0].GetId() + ".sh"
	if len(words) > 2 {
		file = words[2]
	}
	if file == "-" {
		_, err = fmt.Fprint(a.out, run.Script)
		return err
	}
	if err := os.WriteFile(file, []byte(run.Script), 0o666); err != nil { // The umask narrows the mode.
		return workload.Errorf(workload.Invalid, "scontrol write: %w", err)
	}
	if !given.has("quiet") {
		fmt.Fprintf(a.out, "batch script for job %s written to %s\n", jobs[0].GetId(), clean(file))
	}
	return nil
}
