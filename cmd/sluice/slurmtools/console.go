package slurmtools

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"
)

// scontrolInteractive prompts for one command after another, as scontrol does without arguments.
func (a *app) scontrolInteractive(ctx context.Context) error {
	lines, last, failed := bufio.NewScanner(a.in), []string(nil), false
	for {
		fmt.Fprint(a.out, "scontrol: ")
		if !lines.Scan() {
			fmt.Fprintln(a.out)
			break
		}
		words := strings.Fields(lines.Text())
		if len(words) == 0 {
			continue
		}
		if words[0] == "!!" {
			words = last
		}
		if len(words) > 0 && slices.Contains([]string{"exit", "quit"}, strings.ToLower(words[0])) {
			break
		}
		last = words
		if len(words) == 0 {
			continue
		}
		if err := a.scontrol(ctx, words); err != nil {
			failed = true
			a.printError("scontrol", err)
		}
	}
	if failed {
		return &cli.Exit{Code: cli.ExitFailed}
	}
	return lines.Err()
}

// scontrolPing prints which server is the leader.
func (a *app) scontrolPing(ctx context.Context, given givenOptions) error {
	c, err := a.connect()
	if err != nil {
		return err
	}
	began := time.Now()
	s, err := c.GetStatus(ctx, &sluicev1.GetStatusRequest{})
	if err != nil {
		return err
	}
	if given.wantsDocument() {
		return a.printSlurmDocument(given, "scontrol", "pings", []object{{"hostname": s.GetLeader(), "pinged": "UP", "responding": true, "latency": time.Since(began).Microseconds(), "mode": "primary", "primary": true}})
	}
	fmt.Fprintf(a.out, "Slurmctld(primary) at %s is UP\n", clean(s.GetLeader()))
	return nil
}

// scontrolCompleting lists the jobs that have ended and whose processes have not.
func (a *app) scontrolCompleting(ctx context.Context) error {
	jobs, err := a.fetchJobs(ctx, everyJob())
	for _, j := range jobs {
		if j.queueState() == "COMPLETING" {
			since := max(time.Duration(j.wall()-cmp.Or(j.endMs(), j.wall()))*time.Millisecond, 0)
			fmt.Fprintf(a.out, "JobId=%s EndTime=%s CompletingTime=%s Nodes(COMPLETING)=%s\n", j.GetId(), j.stamp(j.endMs(), "Unknown"), slurmTime(since, true), slurm.Compress(j.nodes))
		}
	}
	return err
}

// scontrolWait waits until a job has its nodes.
func (a *app) scontrolWait(ctx context.Context, words []string) error {
	refs := slurm.JobRefs(strings.Join(words, ","))
	if len(refs) != 1 {
		return workload.Errorf(workload.Invalid, "scontrol wait_job: requires exactly one job id").Hint("scontrol wait_job JOB")
	}
	if err := checkJobs("scontrol", refs); err != nil {
		return err
	}
	waits := cli.NewToolWaitReporter(a.err, "scontrol", a.quiet)
	for warned := false; ; warned = true {
		jobs, err := a.fetchJobs(ctx, everyJob(), refs...)
		if err != nil {
			return err
		}
		at := slices.IndexFunc(jobs, func(j slurmJob) bool { return j.matches(refs[0]) })
		if at < 0 {
			return workload.Errorf(workload.NotFound, "scontrol wait_job: Invalid job id specified: %s", refs[0].Text)
		}
		switch state := jobs[at].queueState(); state {
		case "RUNNING":
			fmt.Fprintf(a.err, "scontrol: Nodes are ready for job %s\n", jobs[at].id())
			return nil
		case "PENDING", "CONFIGURING":
		default:
			return workload.Errorf(workload.Conflict, "scontrol wait_job: Job %s no longer running", jobs[at].id())
		}
		if !warned {
			fmt.Fprintln(a.err, "scontrol: Waiting for nodes to boot")
		}
		waits.Report(jobs[at].Job)
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(time.Second):
		}
	}
}
