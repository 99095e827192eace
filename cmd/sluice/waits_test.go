package main

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/test/expect"
)

// typeLine runs a command line of sluice.
func (f *slurmFront) typeLine(line string) (stdout, stderr string) {
	var out, errs strings.Builder
	printer := output.Printer{Out: &out, Err: &errs, Env: func(name string) string { return f.env[name] }}
	execute(f.t.Context(), &command.App{In: strings.NewReader(""), Now: time.Now, Printer: printer}, strings.Fields(line))
	return out.String(), errs.String()
}

// passQueueTime lets a job of the mode "queue" wait for three requests, and then cancels it.
func (f *fakeServer) passQueueTime(j *sluicev1.Job) {
	j.Phase, j.Reason = "queued", &sluicev1.Reason{Code: "NO_FIT", Text: "No GPU is free."}
	if f.asked[j.GetId()] > 3 {
		j.Phase, j.EndedMs = "cancelled", base
	}
	select {
	case f.changes <- struct{}{}:
	default:
	}
}

func TestNoCommandWaitsInSilence(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]int{
		"job wait 17":                        1,
		"job wait 17 -o json":                1,
		"job logs -f 17":                     1,
		"job logs -f 17 --node n07":          1,
		"slurm srun true":                    1,
		"slurm srun --immediate=600 true":    1,
		"slurm srun --pty true":              1,
		"slurm salloc true":                  1,
		"slurm sbatch --wait --wrap true":    1,
		"slurm scontrol wait_job 17":         1,
		"slurm srun -Q true":                 0,
		"slurm salloc -Q true":               0,
		"slurm sbatch -Q --wait --wrap true": 0,
		"slurm scontrol -Q wait_job 17":      0,
	} {
		t.Run(line, func(t *testing.T) {
			t.Parallel()
			const reason = " waits. No GPU is free. [NO_FIT]\n"
			stdout, stderr := frontOf(t, newFake(t, "queue")).typeLine(line)
			if strings.Count(stderr, reason) != want || strings.Contains(stdout, reason) {
				t.Errorf("got the output %q and the errors %q, want the reason %d times, on standard error", stdout, stderr, want)
			}
		})
	}
}

// preemptingJob is the answer of the mode "preempts" to each change.
func preemptingJob() *sluicev1.Job {
	return &sluicev1.Job{Id: "17", Phase: "queued", Trial: &sluicev1.StartTrial{Starts: true, Verdict: "It starts now. It stops job 18."}}
}

func (f *fakeServer) ReleaseJob(ctx context.Context, req *sluicev1.ReleaseJobRequest) (*sluicev1.Job, error) {
	if f.mode == "preempts" {
		return preemptingJob(), nil
	}
	return f.UnimplementedOperatorServer.ReleaseJob(ctx, req)
}

func TestChangesSayWhomTheyPreempt(t *testing.T) {
	t.Parallel()
	front := frontOf(t, newFake(t, "preempts"))
	const verdict, updated = "It starts now. It stops job 18.\n", "job 17 is updated: it is queued\n"
	for line, want := range map[string][2]string{
		"job update 17 --priority high":               {updated, "job 17: " + verdict},
		"job update 17 --gpus 1":                      {updated + verdict + "\n", ""},
		"job release 17":                              {"job 17 queued\n", "job 17: " + verdict},
		"slurm scontrol update JobId=17 TimeLimit=10": {"", "job 17: " + verdict},
		"slurm scontrol release 17":                   {"", "job 17: " + verdict},
		"slurm scontrol -Q release 17":                {"", ""},
	} {
		stdout, stderr := front.typeLine(line)
		expect.Equal(t, line, [2]string{stdout, stderr}, want)
	}
}

func TestAJobWithoutABidShowsNone(t *testing.T) {
	t.Parallel()
	front := frontOf(t, newFake(t, ""))
	for line, want := range map[string]string{"job show 9": ", holds 0\n", "job list --all --columns id,bid -o csv": "\n9,0"} {
		if got, _ := front.typeLine(line); !strings.Contains(got, want) {
			t.Errorf("%s: got\n%s\nwant %q in it", line, got, want)
		}
	}
}
