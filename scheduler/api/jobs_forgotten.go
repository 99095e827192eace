package api

import (
	"context"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// explainMissingJob calls a forgotten job forgotten. A tenant's members get one text for such a job and for another
// tenant's, as they must not learn which ids exist.
func explainMissingJob(ctx context.Context, v *state.View, idOrName string, err error) error {
	id, notID := workload.ParseJobID(idOrName)
	caller := identity.CallerFrom(ctx)
	if workload.KindOf(err) != workload.NotFound || notID != nil || id > v.ForgottenOf(caller.Sees).Last {
		return err
	}
	text := "there is no job %s any more: it has ended, and the cluster has forgotten it"
	if caller.Confined() {
		text = "there is no job %s: if it was yours, it has ended, and the cluster has forgotten it"
	}
	if len(v.Revived) > 0 {
		text += ", unless a restore has skipped this id"
	}
	return workload.Errorf(workload.NotFound, text, id).
		Hint("sluice report tenants --from YEAR --where job=%s has its hours and charges", id)
}
