package api

import (
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/training"
)

// keepOnOneNode puts a job on one node if its command is for one, and its document leaves the spread open.
func keepOnOneNode(spec workload.Spec) (_ workload.Spec, warnings []string) {
	if spec.Gang.PerNode != 0 || spec.Run.Script != "" || !training.ForOneNode(spec.Run.Command) {
		return spec, nil
	}
	switch {
	case spec.Gang.Elastic != nil:
		warnings = []string{"gang.elastic: the command is for one node, so each node of this job would train alone; leave out the launcher's option, such as --standalone"}
	case spec.Gang.GPUs > 1:
		spec.Gang.PerNode = spec.Gang.GPUs
		warnings = []string{"gang.perNode: the command is for one node, so the job gets all its GPUs on one"}
	}
	return spec, warnings
}

// staysOnOneNode reports whether a job keeps to one node when its number of GPUs changes.
func staysOnOneNode(spec workload.Spec) bool {
	onOne := spec.Gang.GPUs == max(spec.Gang.PerNode, 1)
	return onOne && spec.Run.Script == "" && (spec.Run.Code != "" || training.ForOneNode(spec.Run.Command))
}

// blameCommand rewrites the refusal of a gang.perNode that keepOnOneNode has set, and that the user never wrote.
func blameCommand(err error, spec workload.Spec, kept bool) error {
	if field, _ := workload.FieldOf(err); !kept || field != "gang.perNode" {
		return err
	}
	return workload.FieldErrorf(workload.KindOf(err), "gang.gpus", "the command is for one node, and no node has %d GPUs that fit", spec.Gang.GPUs).
		Hint("ask for fewer GPUs, or leave out the launcher's option for one node, such as --standalone")
}
