package payouts

import (
	"math/big"
	"path"
	"slices"

	"github.com/sluice-project/sluice/scheduler/format/tabular"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/workload/pattern"
)

// These patterns match labels, column names and file names after tabular.NormalizeWords.
var (
	payoutWords  = pattern.New(`pay ?outs?\b|\bpaid\b|withdraw|auszahlung|выплата`)
	earningWords = pattern.New(`\b(earn(ed|ings?)|profit|rewards?|revenue|income|credited)\b|收益|報酬|수익`)
	// rewardWords mark coins that a pool gives for something other than mining.
	rewardWords = pattern.New(`\b(referr?als?|affiliate|invit\w+|cashback|kickback)\b|推荐|邀请|返佣|реферал`)
	refundWords = pattern.New(`\b(refund|rebate|cancell?ed|reversal|reverted)\b`)
	saleWords   = pattern.New(`\b(sell|sold|sale|verkauf)\b`)
)

// hasLabel reports whether a label of row i matches a pattern.
func (p *fileReader) hasLabel(i int, words *pattern.Pattern) bool {
	return slices.ContainsFunc(p.kinds, func(c int) bool { return words.MatchString(tabular.NormalizeWords(tabular.Cell(p.Rows[i], c))) })
}

// receiptKind decides whether the mined coins of row i were credited at a pool or paid to a wallet. The
// strongest evidence comes first.
func (p *fileReader) receiptKind(i int) string {
	tx := p.transactionID(p.Rows[i])
	column := tabular.NormalizeWords(p.Columns[p.amountColumn])
	switch {
	case p.opts.Kind != "":
		return p.opts.Kind
	case p.payer.kind != "" && !chainHash.MatchString(tx):
		return p.payer.kind
	case tx != "" || p.hasLabel(i, payoutWords):
		return ledger.Paid
	case p.hasLabel(i, miningWords) || p.hasLabel(i, earningWords) || earningWords.MatchString(column):
		return ledger.Credited
	case payoutWords.MatchString(column) || cleanCell(p.Rows[i], p.addressColumn) != "" || p.opts.fromWallet:
		return ledger.Paid
	case len(p.txColumns) > 0: // The row has no transaction yet, so its coins are still at the pool.
		return ledger.Credited
	case p.hasIncomingLabels:
		return ledger.Paid
	}
	p.assumedKind = ledger.Credited
	if payoutWords.MatchString(tabular.NormalizeWords(path.Base(p.Name))) {
		p.assumedKind = ledger.Paid
	}
	return p.assumedKind
}

// poolMovement returns the kind of a row without mining income in a pool's statement.
func (p *fileReader) poolMovement(i int, amount *big.Rat) string {
	switch {
	case amount.Sign() > 0 && (p.hasLabel(i, rewardWords) || p.hasLabel(i, refundWords)):
		return ledger.Other
	case p.hasLabel(i, feeWords):
		return ledger.Charged
	case amount.Sign() < 0 || p.hasLabel(i, sentWords) || p.hasLabel(i, payoutWords) || p.hasLabel(i, saleWords):
		return ledger.Withdrawn
	}
	return ledger.Other
}

// walletMovement returns the kind of a row without mining income in a list of payouts or a wallet's file, or ""
// if it does not matter. A reward that was paid out counts as sent, so that its arrival is no mining income.
func (p *fileReader) walletMovement(i int, class rowKind) string {
	if class == rowOutgoing || (p.hasLabel(i, rewardWords) && p.transactionID(p.Rows[i]) != "") {
		return ledger.Sent
	}
	return ""
}
