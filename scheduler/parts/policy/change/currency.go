package change

import (
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/workload"
)

// CheckCurrency refuses a new accounting currency once the books or a bid hold money. Those amounts
// would otherwise be relabelled without conversion.
func (c Change) CheckCurrency(v *state.View, accounts part.Accounts) error {
	ours, other := v.Policy.Cluster().Currency, c.After.Cluster().Currency
	if ours == other {
		return nil
	}
	counted := false
	accounts.Book(func(b *ledger.Book) {
		t := b.Totals()
		counted = t.Revenue != 0 || t.Energy != 0
	})
	for _, j := range v.Jobs.All() { // One bid is enough, so the order does not matter.
		counted = counted || j.Spec.Value.Bid != 0
	}
	if !counted {
		return nil
	}
	return workload.Errorf(workload.Invalid, "Cluster/%s: currency: cannot be changed to %s, because the books and bids of this cluster are in %s", config.ClusterName, other, ours).
		Hint("keep %s and let feeds in %s name an exchange rate in fx; a cluster that accounts in %s has to be a new cluster", ours, other, other)
}
