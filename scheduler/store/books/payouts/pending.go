package payouts

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/workload/pattern"
)

var (
	referenceName = pattern.New(`^(ref ?id|ref|reference( id| number| no\.?)?|(deposit|payout|transfer|withdrawal) ?id)$`)
	balanceName   = pattern.New(`^(running |new )?balance\b`)
)

// excludePending excludes the rows that only announce a payment. Such a row lacks the transaction or the balance that
// another row with its reference, coin and amount has. In a ledger that names no status, a row that lacks
// both is pending too, as a later export will list it as settled.
func (p *fileReader) excludePending(rows []*row) {
	reference, balance := p.columnMatching(referenceName), p.columnMatching(balanceName)
	isLedger := reference >= 0 && balance >= 0 && len(p.txColumns) > 0 && len(p.statuses) == 0
	type payment struct{ reference, coin, amount string }
	identify := func(r *row) (key payment, proofs int) {
		cells := p.Rows[r.index]
		tx := p.transactionID(cells)
		for _, proof := range []string{tx, cleanCell(cells, balance)} {
			if proof != "" {
				proofs++
			}
		}
		return payment{cmp.Or(cleanCell(cells, reference), tx), p.rawCoinName(r.index), r.amount.String()}, proofs
	}
	rows = slices.DeleteFunc(slices.Clone(rows), func(r *row) bool { return r.class == rowIgnored || !r.hasAmount() })
	maxProofs := map[payment]int{}
	for _, r := range rows {
		key, proofs := identify(r)
		maxProofs[key] = max(maxProofs[key], proofs)
	}
	for _, r := range rows {
		key, proofs := identify(r)
		if key.reference != "" && (proofs < maxProofs[key] || (isLedger && proofs == 0)) {
			r.class, r.reason = rowIgnored, "pending"
		}
	}
}
