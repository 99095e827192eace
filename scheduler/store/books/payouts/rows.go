package payouts

import (
	"cmp"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/format/tabular"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/store/books"
	"github.com/sluice-project/sluice/workload"
)

// row is a classified row of the table. Its amounts are in the unit of their column.
type row struct {
	index   int
	class   rowKind
	reason  string // It says why the row is no income.
	amount  *big.Rat
	poolFee big.Rat
	kind    string // This is the kind of its payment. A row without one is not booked.
}

// readPayments returns the file's payments, oldest first.
func (p *fileReader) readPayments() ([]ledger.Payment, error) {
	format, ambiguous := tabular.DetectNumberFormat(p.Sample(p.amountColumn))
	if ambiguous != "" && !p.HasDecimalPoint(ambiguous) {
		return nil, workload.Errorf(workload.Invalid, "%s: the number %q is ambiguous", p.HeaderLocation(), ambiguous).Hint("write the numbers with a decimal point, and without thousands separators")
	}
	p.format = format
	p.DropFooter(tabular.Roles{Time: p.timeColumn, Value: p.amountColumn})
	if err := p.checkNotWithdrawals(); err != nil {
		return nil, err
	}
	rows, err := p.classifyRows()
	if err != nil {
		return nil, err
	}
	p.excludePending(rows)
	rows = p.deductPoolFees(rows)
	p.excludeChange(rows)
	p.assignKinds(rows)
	if err := p.noteSkipped(rows); err != nil {
		return nil, err
	}
	if p.assumedKind != "" {
		p.AddNote("no column shows whether these are a pool's credits or its payouts, so they are read as %s: --kind sets that", p.assumedKind)
	}
	return p.buildPayments(rows)
}

func (p *fileReader) classifyRows() ([]*row, error) {
	var rows []*row
	for i := range p.Rows {
		amount, amountErr := p.amountOf(i)
		class, reason, err := p.classify(i, amount)
		if err != nil {
			return nil, err
		}
		garbled := class == rowOutgoing && cleanCell(p.Rows[i], p.amountColumn) != ""
		if amountErr != nil && (class == rowIncome || class == rowPoolFee || garbled) {
			return nil, amountErr
		}
		rows = append(rows, &row{index: i, class: class, reason: reason, amount: amount})
	}
	return rows, nil
}

// deductPoolFees takes each row of a pool's fee from the income with the same time, and returns the other rows.
// Among several such incomes, it picks the last one above the fee, or else the first.
func (p *fileReader) deductPoolFees(rows []*row) []*row {
	keyOf := func(r *row) [2]string {
		return [2]string{strings.TrimSpace(tabular.Cell(p.Rows[r.index], p.timeColumn)), p.rawCoinName(r.index)}
	}
	incomes := map[[2]string]*row{}
	for _, r := range slices.Backward(rows) {
		if r.class == rowIncome {
			incomes[keyOf(r)] = r
		}
	}
	var kept []*row
	for _, r := range rows {
		if r.class == rowIncome {
			incomes[keyOf(r)] = r
		}
		income := incomes[keyOf(r)]
		if r.class != rowPoolFee || income == nil {
			kept = append(kept, r)
			continue
		}
		fee := new(big.Rat).Abs(r.amount)
		income.amount.Sub(income.amount, fee)
		income.poolFee.Add(&income.poolFee, fee)
	}
	return kept
}

// excludeChange excludes the receipts of transactions that go both out and in. They move coins within a wallet.
func (p *fileReader) excludeChange(rows []*row) {
	sent := map[string]bool{}
	for _, r := range rows {
		if tx := p.transactionID(p.Rows[r.index]); tx != "" && r.class == rowOutgoing && r.hasAmount() {
			sent[tx] = true
		}
	}
	for _, r := range rows {
		if r.class == rowIncome && !p.hasMiningLabels && sent[p.transactionID(p.Rows[r.index])] {
			r.class, r.reason = rowIgnored, "transfer within the wallet"
		}
	}
}

func (r *row) hasAmount() bool { return r.amount != nil && r.amount.Sign() != 0 }

// noteSkipped counts the rows without income in a note. It fails if no row is booked.
func (p *fileReader) noteSkipped(rows []*row) error {
	reasons, skipped := map[string]int{}, 0
	for _, r := range rows {
		if r.class != rowIncome {
			reasons[r.reason]++
			skipped++
		}
	}
	if !slices.ContainsFunc(rows, func(r *row) bool { return r.kind != "" }) {
		return workload.Errorf(workload.Invalid, "%s: no row records received mining revenue; found %s", p.HeaderLocation(), formatCounts(reasons)).
			Hint("select rows with --income WORD, or name the amount column with --amount")
	}
	if skipped > 0 {
		p.AddNote("%d of %d rows are left out of the income: %s", skipped, len(p.Rows), formatCounts(reasons))
	}
	return nil
}

// assignKinds sets the kind of each row that is booked. A file with credits of a coin is a pool's statement, in
// which every row of that coin moves the balance. Of other files, only the outgoing rows matter beside the income.
func (p *fileReader) assignKinds(rows []*row) {
	credited, paid := map[workload.CoinName]bool{}, map[workload.CoinName]bool{}
	received := map[string]bool{}
	for _, r := range rows {
		if r.class != rowIncome {
			continue
		}
		r.kind = p.receiptKind(r.index)
		coin, _ := p.coinOf(r.index) // buildPayments reports the error.
		if r.kind == ledger.Credited {
			credited[coin] = true
		} else {
			paid[coin] = true
			received[p.transactionID(p.Rows[r.index])] = true
		}
	}
	delete(received, "")
	statement := cmp.Or(p.opts.Kind, p.payer.kind) == ledger.Credited
	for _, r := range rows {
		if r.class == rowIncome || r.class == rowIgnored || !r.hasAmount() || cleanCell(p.Rows[r.index], p.timeColumn) == "" {
			continue
		}
		switch coin, err := p.coinOf(r.index); {
		case err != nil || isFiat(string(coin)): // The row is of another currency.
		case (credited[coin] || statement) && (!paid[coin] || r.class != rowOutgoing):
			r.kind = p.poolMovement(r.index, r.amount)
		case (paid[coin] || p.opts.fromWallet) && !received[p.transactionID(p.Rows[r.index])]:
			r.kind = p.walletMovement(r.index, r.class)
		}
		r.amount.Abs(r.amount)
	}
}

// buildPayments converts the rows that have a kind, and numbers the payments that are otherwise equal.
func (p *fileReader) buildPayments(rows []*row) ([]ledger.Payment, error) {
	booked := map[int]*row{}
	for _, r := range rows {
		if r.kind != "" {
			booked[r.index] = r
		}
	}
	opts := tabular.Options{FeedSource: config.FeedSource{Zone: p.opts.Zone, Dates: p.opts.Dates, Times: "begin"}}
	timed, err := p.SortByTime(p.timeColumn, slices.Sorted(maps.Keys(booked)), opts, p.payer.publisher())
	if err != nil {
		return nil, err
	}
	var out []ledger.Payment
	occurrences := map[string]int{}
	for _, t := range timed {
		payments, err := p.paymentsOf(booked[t.Index], t.At)
		if err != nil {
			return nil, err
		}
		for _, payment := range payments {
			key := books.KeyOf(payment)
			payment.Nth = occurrences[key]
			occurrences[key]++
			out = append(out, payment)
		}
	}
	return out, nil
}

// paymentsOf returns the payment of a row, and those of its columns for referral rewards and a payout's fee.
func (p *fileReader) paymentsOf(r *row, at workload.Instant) ([]ledger.Payment, error) {
	cells := p.Rows[r.index]
	coin, err := p.coinOf(r.index)
	if err != nil {
		return nil, err
	}
	var reward, fee big.Rat
	if r.kind == ledger.Credited {
		err = cmp.Or(p.addColumns(&reward, r.index, p.rewardColumns...), p.addColumns(&r.poolFee, r.index, p.columnNamed(p.payer.fee)))
	} else {
		err = p.addColumns(&fee, r.index, p.columnNamed(p.payer.payoutFee))
	}
	if err != nil {
		return nil, err
	}
	if r.class == rowIncome && p.toNano(r.amount).Sign() <= 0 {
		return nil, p.amountError(r)
	}
	if p.amountHasRewards {
		r.amount.Sub(r.amount, &reward)
	}
	var out []ledger.Payment
	for _, part := range []struct {
		kind   string
		amount *big.Rat
	}{{r.kind, r.amount}, {ledger.Other, &reward}, {ledger.Charged, &fee}} {
		nano := p.toNano(part.amount)
		if nano.Sign() < 0 || !nano.IsInt64() {
			return nil, p.amountError(r)
		}
		if nano.Sign() == 0 {
			continue
		}
		payment := ledger.Payment{At: at, Coin: coin, Nano: nano.Int64(), Kind: part.kind, Worker: cleanCell(cells, p.workerColumn), Tx: p.transactionID(cells)}
		if payment.IsReceipt() {
			payment.Address = cleanCell(cells, p.addressColumn)
			payment.Fee = max(p.toNano(&r.poolFee).Int64(), 0)
		}
		out = append(out, payment)
	}
	return out, nil
}

func (p *fileReader) amountError(r *row) error {
	return p.RowError(r.index, fmt.Errorf("%q is not an amount of coins that can be booked", tabular.Cell(p.Rows[r.index], p.amountColumn)))
}
