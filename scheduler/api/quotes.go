package api

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/whatif"
	"github.com/sluice-project/sluice/workload"
)

// quotedTenant returns the tenant of a job that is to be priced. A member of tenants asks only for those.
func quotedTenant(ctx context.Context, v *state.View, named workload.TenantName) (workload.TenantName, error) {
	caller := identity.CallerFrom(ctx)
	if !caller.Confined() {
		return ownTenant(ctx, v, named), nil
	}
	if named == "" && len(caller.Tenants) == 1 {
		return caller.Tenants[0], nil
	}
	if tenant := cmp.Or(named, workload.Spec{}.Default().Tenant); !caller.Sees(tenant) {
		return "", workload.FieldErrorf(workload.Denied, "tenant", "%s does not belong to tenant %s", caller.Actor(), tenant).
			Hint("name %s", strings.Join(caller.TenantNames(), " or "))
	}
	return named, nil
}

// ownReasons are the reasons to wait whose figures concern only the job and its tenant.
var ownReasons = []workload.Code{workload.CodeBudget, workload.CodeQuota}

// priceReasons are the reasons to wait that a higher bid would end.
var priceReasons = []workload.Code{workload.CodePrice, workload.CodeUnprofit, workload.CodeIntegrality}

const (
	bidTooLow = "The bid is too low for the GPUs at present."
	noRoom    = "The GPUs are not available at present."
)

// customerQuote converts a quote for a tenant's member: when the job starts and what it pays. It has
// no offers, as their prices are the site's own costs and they name the jobs of others.
func customerQuote(q whatif.Quote, spec workload.Spec, currency string) *sluicev1.JobPrice {
	m := &sluicev1.JobPrice{Currency: currency, Devices: int64(q.Devices), Model: string(q.Model), RunMs: spec.Limits.Time.Milliseconds(), Pays: int64(q.Pays), StartsByMs: int64(q.StartsBy)}
	switch code := q.Waits.Code; {
	case spec.Reserve && q.Pays < q.Offers[0].Amount:
		m.Waits, m.StartsByMs = "The bid is too low for this window.", 0
	case spec.Reserve:
		m.Waits = "The window is free, and an operator can reserve it."
	case slices.Contains(ownReasons, code):
		m.Waits = q.Waits.Open().Sentence(currency)
	case slices.Contains(priceReasons, code):
		m.Waits = bidTooLow
	case code == workload.CodeLater:
		m.Waits = "The job starts later, in time for its deadline."
	case code != "":
		m.Waits = noRoom
	}
	return m
}

// customerRefusal replaces the error of a quote, which may name caps, targets and the jobs of others.
func customerRefusal(err error) error {
	if errors.Is(err, whatif.ErrNoEnergyPrice) {
		return err
	}
	switch kind := workload.KindOf(err); kind {
	case workload.Conflict, workload.Unavailable:
		return workload.Errorf(kind, "no quote is available: the site cannot guarantee these GPUs for that time").Hint("ask for fewer GPUs or another time, or ask an operator")
	}
	return err
}
