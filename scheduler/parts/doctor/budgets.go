package doctor

import (
	"fmt"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/report/incident"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

// DescribeBudget says how much of a tenant's budget is spent.
func DescribeBudget(b *sluicev1.Budget, currency string) string {
	return fmt.Sprintf("%s  %s of %s %s spent, running jobs may cost %s", b.GetTenant(), workload.Decimal(b.GetSpent(), 2), workload.Decimal(b.GetAmount(), 2), currency,
		workload.Decimal(b.GetCommitted(), 2))
}

func (c Checkup) checkBudgets(st *sluicev1.Status) {
	var nearlySpent []string
	for _, b := range st.GetBudgets() {
		if workload.MulDiv(b.GetSpent(), 100, max(b.GetAmount(), 1), workload.Down) >= incident.NearlySpent {
			nearlySpent = append(nearlySpent, DescribeBudget(b, st.GetCurrency()))
		}
	}
	if len(nearlySpent) > 0 {
		c.Warn("budgets", "raise the Tenant's budget; once it is spent, the tenant's jobs wait for the next month", "%s", display.FirstFew(nearlySpent))
	}
}
