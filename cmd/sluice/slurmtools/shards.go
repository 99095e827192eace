package slurmtools

import (
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"
)

// fitShards converts a number of shards to a fraction of a GPU. A shard is the smallest part that the
// fleet has. The server then finds a matching part.
func fitShards(j *slurm.Job, fleet []*sluicev1.Gpu) {
	if j.Spec.Gang.Part == (workload.PartWish{}) {
		return
	}
	var smallest workload.Part
	for _, g := range fleet {
		if p, is := workload.PartOf(workload.ModelName(g.GetModel())); is && g.GetUse() != string(workload.Offline) && (smallest.N == 0 || p.Share() < smallest.Share()) {
			smallest = p
		}
	}
	switch {
	case smallest.N == 0:
		j.Spec.Gang.Part = workload.PartWish{}
		j.Warnings = append(j.Warnings, slurm.Warning{At: "fleet", Option: "--gres", Text: "asks for a part of a GPU, and the fleet has none: the job gets a whole GPU"})
	case j.Shards > 0:
		j.Spec.Gang.Part.Share = min(workload.PPM(workload.MulDiv(int64(workload.One), smallest.N*int64(j.Shards), smallest.Of, workload.Down)), workload.One)
	}
}

// typeOf returns the model against which a job's GPU type is matched. If the job asks for a part, that is the
// model of the whole card.
func typeOf(j *slurm.Job, model string) string {
	if p, is := workload.PartOf(workload.ModelName(model)); is && j.Spec.Gang.Part != (workload.PartWish{}) {
		return string(p.Card)
	}
	return model
}
