package rest

import (
	"cmp"
	"context"
	"maps"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// OpenCost's format has a place only for jobs. The answer lists the rest of the tenants' bills beside it.

const jobsOnlyWarning = "this answer counts only jobs; otherCharges has the rest of the bills, as has sluice report statement"

// otherCharges holds amounts by tenant and kind of revenue.
type otherCharges map[string]map[string]float64

type chargeKey struct{ tenant, stream string }

// otherCharges returns what the tenants pay in a query's window beside their jobs.
func (h *Handler) otherCharges(ctx context.Context, q *allocationQuery) (otherCharges, error) {
	micro := map[chargeKey]int64{}
	add := func(sign int64, from, to time.Time, untilMs int64) error {
		m, err := h.client.GetBooks(ctx, &sluicev1.GetBooksRequest{From: from.Format(time.DateOnly), To: to.Format(time.DateOnly),
			UntilMs: untilMs, Where: []string{"use=" + string(workload.Training)}})
		for _, other := range m.GetOtherCharges() {
			micro[chargeKey{other.GetTenant(), other.GetStream()}] += sign * other.GetAmountMicro()
		}
		return err
	}
	var err error
	if q.daily {
		err = add(1, q.from, q.to.Add(-time.Nanosecond), 0)
	} else { // The books have no start within a day, so the window is the difference of two sums.
		eve := q.from.AddDate(0, 0, -1)
		addUntil := func(sign int64, at time.Time) error {
			return add(sign, eve, at.AddDate(0, 0, 1), max(at.UnixMilli(), 1))
		}
		err = cmp.Or(addUntil(1, q.to), addUntil(-1, q.from))
	}
	maps.DeleteFunc(micro, func(_ chargeKey, amount int64) bool { return amount == 0 })
	charges := otherCharges{}
	for key, amount := range micro { // The order does not matter for a map.
		if charges[key.tenant] == nil {
			charges[key.tenant] = map[string]float64{}
		}
		charges[key.tenant][key.stream] = float64(amount) / float64(workload.One)
	}
	return charges, err
}
