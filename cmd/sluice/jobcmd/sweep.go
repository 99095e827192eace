package jobcmd

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// sweepHelp ends the help of the verbs that take a whole array.
const sweepHelp = "The first id of an array, or its name, stands for all its jobs. ID_3 names one index."

// listSweep returns the jobs of the array that an id or a name stands for. It returns none for a single job,
// and for an index. The first job's id means only that job inside it, and among the ids of other jobs of
// the array, such as those from `job list`.
func listSweep(ctx context.Context, c *client.Client, ref string, named ...string) ([]*sluicev1.Job, error) {
	if !workload.ValidName(ref) || ref == os.Getenv("SLUICE_JOB") {
		return nil, nil
	}
	resp, err := c.ListJobs(ctx, &sluicev1.ListJobsRequest{Ids: []string{ref}, All: true, Rows: true})
	isID := strings.Trim(ref, "0123456789") == ""
	sweep := slices.DeleteFunc(resp.GetJobs(), func(j *sluicev1.Job) bool {
		return j.GetSweep() == "" || (isID && j.GetSweep() != ref)
	})
	if isID && slices.ContainsFunc(sweep, func(j *sluicev1.Job) bool { return j.GetId() != ref && slices.Contains(named, j.GetId()) }) {
		return nil, err
	}
	return sweep, err
}

// indexName names a job of an array as squeue does: 437_1.
func indexName(j *sluicev1.Job) string {
	return fmt.Sprintf("%s_%d", j.GetSweep(), j.GetSweepIndex())
}

// idsOf returns the ids of the jobs that are wanted.
func idsOf(jobs []*sluicev1.Job, wanted func(*sluicev1.Job) bool) (ids []string) {
	for _, j := range jobs {
		if wanted(j) {
			ids = append(ids, j.GetId())
		}
	}
	return ids
}

func unfinished(j *sluicev1.Job) bool { return !workload.Phase(j.GetPhase()).Final() }

// countPhases describes the jobs of an array: "78 succeeded, 2 failed".
func countPhases(jobs []*sluicev1.Job) string {
	var parts []string
	for _, phase := range []workload.Phase{workload.Succeeded, workload.Failed, workload.Cancelled, workload.Active, workload.Queued, workload.Waiting, workload.Held} {
		if n := len(idsOf(jobs, func(j *sluicev1.Job) bool { return j.GetPhase() == string(phase) })); n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, phase))
		}
	}
	return strings.Join(parts, ", ")
}

// expandSweeps replaces each array by its unfinished jobs, or by its running ones. An array without any
// stands for its failed jobs, or else for its first job, whose error says why.
func expandSweeps(ctx context.Context, c *client.Client, refs []string, running bool) (ids []string, err error) {
	for _, ref := range refs {
		sweep, err := listSweep(ctx, c, ref, refs...)
		if err != nil {
			return nil, err
		}
		some := idsOf(sweep, func(j *sluicev1.Job) bool {
			return unfinished(j) && (!running || j.GetPhase() == string(workload.Active))
		})
		if len(some) == 0 {
			some = idsOf(sweep, func(j *sluicev1.Job) bool { return j.GetPhase() == string(workload.Failed) })
		}
		switch {
		case len(sweep) == 0:
			some = []string{ref}
		case len(some) == 0:
			some = []string{sweep[0].GetId()}
		}
		ids = append(ids, some...)
	}
	return ids, nil
}
