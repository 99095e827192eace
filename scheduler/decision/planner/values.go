package planner

import (
	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/workload"
)

// values are the baselines against which the claims of jobs are measured.
type values struct {
	others []workload.Rate // others is each class's best net of a device without a job.
	top    workload.Rate   // top is the greatest surplus that a job could bring over that.
	// ownWork is the surplus that an unpriced job counts for on one device of each class; see own_work.go.
	ownWork []workload.Rate
}

func newValues(s *inventory, ps *paces, m *mining, cells []decide.MiningCell, topBid workload.Rate) *values {
	v := &values{others: make([]workload.Rate, len(s.classes))}
	for ci := range s.classes {
		_, v.others[ci] = m.bestOther(ci, decide.Use{Kind: decide.UseJob, Index: decide.None})
		if money, ok := ps.training(ci, config.Payer{Offer: topBid}, 0); ok {
			v.top = max(v.top, min(money.Net()-v.others[ci], maxBidMicro))
		}
	}
	v.ownWork = ownWorkWeights(ps, cells, v.others)
	return v
}

// gain returns by how much a job beats the best other use of one device of a class, per hour.
func (v *values) gain(money market.Money, class int) workload.Rate {
	if money.Unpriced() {
		return workload.Rate(money.UnpricedPace.Of(int64(v.ownWork[class]), workload.Up))
	}
	return money.Net() - v.others[class]
}
