package slurmtools

import (
	"strings"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"
)

// fitShards turns a number of shards into a fraction: a shard is the smallest part that the fleet
// has. The server then finds the part.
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

// typeOf is the model by which a job's type finds a device. A job that asks for a part names the card.
func typeOf(j *slurm.Job, model string) string {
	if p, is := workload.PartOf(workload.ModelName(model)); is && j.Spec.Gang.Part != (workload.PartWish{}) {
		return string(p.Card)
	}
	return model
}

// namesPart reports whether a squeezed type ends in the name of a part, perhaps behind that of its
// card: 1g.10gb, or nvidia_a100_3g.20gb as Slurm detects it. A card's type alone means no part.
func namesPart(kind string, p workload.Part) bool {
	card, ok := strings.CutSuffix(kind, squeezed(p.Name))
	return ok && strings.Contains(squeezed(string(p.Card)), strings.TrimSuffix(card, "mig"))
}
