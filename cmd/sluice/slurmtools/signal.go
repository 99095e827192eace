package slurmtools

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"
)

// batchStep is how Slurm names the step that is the script itself.
const batchStep = "batch"

// signals returns the signals that scancel sends to a job, or nil if it cancels the job. As under
// Slurm, a signal goes to the steps of srun, with --batch to the script's shell alone, and with --full
// to both and to all that the script runs. KILL to a whole job cancels it.
func (g givenOptions) signals(refs []slurm.JobRef, j slurmJob) []*sluicev1.SignalJobRequest {
	name := g.last("signal")
	whole := &sluicev1.SignalJobRequest{Id: j.GetId(), Signal: name}
	switch {
	case g.has("batch"):
		whole.Scope, whole.Signal = "script", cmp.Or(name, "KILL")
	case g.has("full"):
		whole.Scope = "all"
	}
	var orders []*sluicev1.SignalJobRequest
	for _, ref := range refs {
		_, step, some := strings.Cut(ref.Text, ".")
		if !some || !j.matches(ref) {
			continue
		}
		order := &sluicev1.SignalJobRequest{Id: j.GetId(), Signal: name}
		if n, err := strconv.ParseInt(step, 10, 32); err == nil {
			order.Step = new(int32(n))
		} else {
			order.Scope, order.Signal = "script", cmp.Or(name, "KILL")
		}
		orders = append(orders, order)
	}
	ends := whole.Signal == "" || (whole.Scope != "script" && slices.Contains([]string{"KILL", "9"}, strings.TrimPrefix(strings.ToUpper(name), "SIG")))
	switch all := len(refs) == 0 || slices.ContainsFunc(refs, func(r slurm.JobRef) bool { return j.matches(r) && !strings.Contains(r.Text, ".") }); {
	case all && ends:
		return nil
	case all:
		return []*sluicev1.SignalJobRequest{whole}
	}
	return orders
}

// checkSteps refuses a step that is neither a number nor "batch".
func checkSteps(refs []slurm.JobRef) error {
	for _, ref := range refs {
		if _, step, some := strings.Cut(ref.Text, "."); some && step != batchStep {
			if n, err := strconv.ParseInt(step, 10, 32); err != nil || n < 0 {
				return workload.Errorf(workload.Invalid, "scancel: Invalid job id %s", ref.Text).Hint("JOB, JOB.STEP or JOB.%s", batchStep)
			}
		}
	}
	return nil
}

// signalJob sends a scancel's signals to one job.
func (a *app) signalJob(ctx context.Context, c *client.Client, j slurmJob, orders []*sluicev1.SignalJobRequest) error {
	if workload.Phase(j.GetPhase()) != workload.Active {
		return workload.Errorf(workload.Invalid, "scancel: Kill job error on job id %s: Job is pending execution", j.id())
	}
	for _, order := range orders {
		resp, err := c.SignalJob(ctx, order)
		if workload.KindOf(err) == workload.NotFound && order.Step != nil {
			return workload.Errorf(workload.NotFound, "scancel: Kill job error on job step id %s.%d: Invalid job id specified", j.id(), order.GetStep())
		}
		if err != nil {
			return err
		}
		if resp.GetReached() == 0 {
			fmt.Fprintf(a.err, "scancel: warning: job %s has no running srun step, so nothing got the signal; --batch sends it to the script, --full to all that it runs\n", j.id())
		}
	}
	return nil
}
