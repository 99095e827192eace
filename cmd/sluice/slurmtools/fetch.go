package slurmtools

import (
	"context"
	"encoding/json"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"
)

// slurmJobs asks for jobs as Slurm's tools show them, and of them for those that refs
// name where there are any. An older server sends all and each one's document, so
// callers look again at what they get.
func (a *app) slurmJobs(ctx context.Context, req *sluicev1.ListJobsRequest, refs ...slurm.JobRef) ([]slurmJob, error) {
	c, err := a.connect()
	if err != nil {
		return nil, err
	}
	req.Specs = true
	for _, ref := range refs {
		req.Ids = append(req.Ids, ref.Whole())
	}
	resp, err := c.ListJobs(ctx, req)
	jobs := make([]slurmJob, 0, len(resp.GetJobs()))
	for _, m := range resp.GetJobs() {
		j := newSlurmJob(m, a.now())
		j.clock = slurmClock{market: resp.GetMarketMs(), speed: resp.GetMarketSpeed(), wall: resp.GetWallMs(), form: a.env("SLURM_TIME_FORMAT")}
		j.asks = j.GetId() == a.env("SLURM_JOB_ID")
		jobs = append(jobs, j)
	}
	return jobs, err
}

// specOf reads what a job asks for. One that was not submitted by us reads the same.
func specOf(j *sluicev1.Job) workload.Spec {
	var s workload.Spec
	if j.GetSpec() == "" || json.Unmarshal([]byte(j.GetSpec()), &s) != nil {
		s, _ = config.ParseJob("job", []byte(j.GetSpecYaml()))
	}
	return s
}
