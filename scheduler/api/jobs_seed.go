package api

import (
	"cmp"
	"context"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/legacy"
)

const seedField = "checkpoint.from"

// resolveSeeds replaces the name in checkpoint.from by the id of a job whose files the caller may read. If an array
// continues an array, it also returns the earlier job of each index. The id of callerJob means that job alone.
func (o *operator) resolveSeeds(ctx context.Context, spec *workload.Spec, indices []int, callerJob string) ([]workload.JobID, error) {
	ref := spec.Checkpoint.From
	if ref == "" {
		return nil, nil
	}
	if err := o.core.CaughtUp(ctx); err != nil { // The checkpoint may be a moment old.
		return nil, err
	}
	v := o.core.View()
	r := rights(ctx, v)
	array := resolveSweepNames(v, r, []string{ref})[0]
	oneJob := ref == callerJob || (ref == array && v.Keeps(legacy.FromCheckpoint))
	if tasks := readableTasks(v, r, array); len(tasks) > 0 && len(indices) > 0 && !oneJob {
		return matchIndices(v, spec, indices, array, tasks)
	}
	earlier, err := permitted(ctx, v, identity.Read, ref)
	if err != nil && array != ref {
		return nil, workload.FieldErrorf(workload.Invalid, seedField, "%s is an array, and this job is none", ref).
			Hint("name one of its jobs as %s_INDEX, or submit an array to continue each index", array)
	}
	if err != nil {
		return nil, workload.FieldErrorf(workload.KindOf(err), seedField, "%v", err).Hint("%s", cmp.Or(workload.NextOf(err), "sluice job list --all"))
	}
	spec.Checkpoint.From = earlier.ID.String()
	if _, _, refusal := v.SeedOf(*spec); refusal != nil {
		return nil, refusal
	}
	return nil, nil
}

// readableTasks maps the indices of an array to the jobs whose files the caller may read.
func readableTasks(v *state.View, r identity.Rights, array string) map[int]workload.JobID {
	tasks := map[int]workload.JobID{}
	for id, j := range v.Jobs.Refs() { // The loop finds minima, so order does not matter.
		first, index := sweepOf(j)
		if first == array && (tasks[index] == 0 || id < tasks[index]) && r.Can(identity.Read, subject(*j)) {
			tasks[index] = id
		}
	}
	return tasks
}

// matchIndices returns the task that each index continues, and leaves one of them in checkpoint.from.
func matchIndices(v *state.View, spec *workload.Spec, indices []int, array string, tasks map[int]workload.JobID) (earlier []workload.JobID, _ error) {
	if !v.Has(state.FeatureMovingFiles) {
		return nil, workload.FieldErrorf(workload.Invalid, seedField, "older servers of this cluster cannot continue an array by index").
			Hint("submit one job from each %s_INDEX, or upgrade them: sluice cluster status", array)
	}
	for _, index := range indices {
		id, found := tasks[index]
		if !found {
			return nil, workload.FieldErrorf(workload.Invalid, seedField, "array %s has no index %d", array, index).
				Hint("leave out that index, or start all from one job: %s_INDEX", array)
		}
		spec.Checkpoint.From = id.String()
		if _, _, refusal := v.SeedOf(*spec); refusal != nil {
			_, cause := workload.FieldOf(refusal)
			return nil, workload.FieldErrorf(workload.KindOf(refusal), seedField, "index %d: %s", index, cause).Hint("%s", workload.NextOf(refusal))
		}
		earlier = append(earlier, id)
	}
	return earlier, nil
}
