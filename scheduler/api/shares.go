package api

import (
	"cmp"
	"context"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// A command carries its tenant's limit, so that concurrent calls cannot pass it together. Operators have
// none. Servers before version 12 know only the bounds of the whole cluster.

func serviceLimits(ctx context.Context, v *state.View, tenant workload.TenantName) *state.ServiceLimits {
	switch {
	case !v.Has(state.FeatureTenantLimits):
		return nil
	case operates(rights(ctx, v)):
		return &state.ServiceLimits{}
	}
	limits := v.Rules().LimitsOf(tenant)
	return &state.ServiceLimits{Services: limits.Services, Replicas: limits.Replicas}
}

// secretLimit returns how many secrets the owner of one may have. A person has the limit of their tenant.
func secretLimit(ctx context.Context, v *state.View, s state.Secret) int {
	if !v.Has(state.FeatureTenantLimits) {
		return 0
	}
	r := rights(ctx, v)
	limit := v.Rules().LimitsOf(cmp.Or(s.Tenant, r.OwnTenant())).Secrets
	if limit == 0 || operates(r) {
		return max(limit, state.SecretsKept)
	}
	return limit
}
