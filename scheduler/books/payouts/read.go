// Package payouts imports the payout files of pools and wallets, and compares them with the books.
package payouts

import (
	"fmt"
	"math/big"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/ledger"
	"github.com/sluice-project/sluice/scheduler/tabular"
	"github.com/sluice-project/sluice/workload"
)

// ReadOptions are the settings with which a user describes a payout file, beyond what the file states. If the file
// is still ambiguous, Read returns an error that names the option to set.
type ReadOptions struct {
	// Coin is the coin of all rows, and Zone is the zone of times that state none. Dates is
	// "day-first", "month-first" or "year-first".
	Coin, Zone, Dates string
	Amount            string            // It names the column of the amounts, perhaps with a unit: "Value (sats)".
	Where             map[string]string // Only rows with these values in these columns are read.
	Encoding          string            // It names the file's code page.
	// Income and NoIncome are the file's labels for rows of mined coins and for other rows. The word "all" in
	// Income says that a file which looks like a list of withdrawals holds payouts.
	Income, NoIncome []string
}

// fileReader reads the payments in a table.
type fileReader struct {
	*tabular.Table
	opts                                                              ReadOptions
	timeColumn, amountColumn, coinColumn, addressColumn, workerColumn int   // A missing column is -1.
	txColumns                                                         []int // These columns may contain the transaction's id, in order of preference.
	extraAmounts                                                      []int // These columns are added to the amount.
	headerCoin                                                        string
	unitsPerCoin                                                      int64 // This many of the file's units make one coin.
	payer                                                             *knownPayer
	classifier
}

// Read returns the payments in an export of a pool, a wallet or an exchange, which is any table with a time
// and an amount. It leaves out rows that are no income, such as trades, transfers and unpaid rows, and counts
// them in the notes. Outgoing transactions follow the income, with the kind Sent. Pool, wallet and entity stay
// empty.
func Read(name string, data []byte, opts ReadOptions) (list []ledger.Payment, notes []string, err error) {
	t, err := readTable(name, data, opts.Encoding)
	if err != nil {
		return nil, nil, tabular.WithFlagHint(err)
	}
	if err := t.Filter(opts.Where); err != nil {
		return nil, nil, tabular.WithFlagHint(err)
	}
	p := fileReader{Table: t, opts: opts}
	if err := p.findColumns(); err != nil {
		return nil, nil, tabular.WithFlagHint(err)
	}
	list, err = p.readPayments()
	return list, t.Notes, tabular.WithFlagHint(err)
}

func readTable(name string, data []byte, encoding string) (*tabular.Table, error) {
	in, err := tabular.DecodeAs(name, data, encoding)
	if err != nil {
		return nil, err
	}
	if in.PossibleEncodings != "" { // A wrong guess would change the name of a worker or wallet.
		return nil, workload.Errorf(workload.Invalid, "%s: its letters may be in %s", name, in.PossibleEncodings).Hint("name the file's encoding with --encoding, or save the file as CSV UTF-8")
	}
	head := strings.TrimLeft(in.Body[:min(len(in.Body), 4096)], " \t\r\n")
	var t *tabular.Table
	switch {
	case in.IsWorkbook():
		t, err = tabular.ReadWorkbook(name, in.Body, &tabular.Options{})
	case strings.HasPrefix(head, "{"), strings.HasPrefix(head, "["):
		var lists []*tabular.Table
		if lists, err = tabular.ReadJSON(name, in.Body, nil); err == nil {
			t = joinPayerTables(lists)
			if t == nil {
				t, err = tabular.ChooseList(lists, "")
			}
		}
	default:
		if t, err = tabular.ReadCSV(name, in.Body); err == nil && slices.ContainsFunc(t.Columns, endsInTime) {
			err = workload.Errorf(workload.Invalid, "%s:%d: no time and amount can be read there", name, t.Lines[0]-1).Hint("leave the line out, or add the missing value")
		}
	}
	if err == nil && t.Headerless {
		err = workload.Errorf(workload.Invalid, "%s: the first line has values, not the names of columns", t.RowLocation(0)).Hint("write a line such as time,amount,transaction above it")
	}
	if err == nil && in.Note != "" {
		t.AddNote("%s", in.Note)
	}
	if err == nil && len(t.Rows) == 0 {
		err = workload.Errorf(workload.Invalid, "%s: there is no row below the header", t.HeaderLocation())
	}
	return t, err
}

// endsInTime reports whether a column's name ends in a time. That happens when an unreadable first row was
// taken for the header.
func endsInTime(column string) bool {
	words := strings.Fields(column)
	return len(words) > 0 && tabular.IsTime(words[len(words)-1])
}

// readPayments returns the income with the oldest payment first, followed by the outgoing transactions.
func (p *fileReader) readPayments() ([]ledger.Payment, error) {
	format, ambiguous := tabular.DetectNumberFormat(p.Sample(p.amountColumn))
	if ambiguous != "" && !p.HasDecimalPoint(ambiguous) {
		return nil, workload.Errorf(workload.Invalid, "%s: %q can be read in two ways", p.HeaderLocation(), ambiguous).Hint("write the numbers with a decimal point, and without marks of thousands")
	}
	p.DropFooter(tabular.Roles{Time: p.timeColumn, Value: p.amountColumn})
	if err := p.checkNotWithdrawals(); err != nil {
		return nil, err
	}
	var rows, sent []int
	amounts, fees := map[int]*big.Rat{}, map[int]*big.Rat{} // The key of both maps is the row's index.
	skipped := map[string]int{}
	for i := range p.Rows {
		v, amountErr := p.amountOf(i, format)
		kind, reason, err := p.classify(i, v)
		if err != nil {
			return nil, err
		}
		if amountErr != nil && (kind == rowIncome || kind == rowPoolFee) {
			return nil, amountErr
		}
		switch n := len(rows); {
		case kind == rowPoolFee && n > 0 && strings.TrimSpace(tabular.Cell(p.Rows[i], p.timeColumn)) == strings.TrimSpace(tabular.Cell(p.Rows[rows[n-1]], p.timeColumn)):
			// The pool lists its fee in a row of its own, with the same time.
			incomeRow := rows[n-1]
			amounts[incomeRow].Sub(amounts[incomeRow], v.Abs(v))
			fees[incomeRow] = v
		case kind == rowIncome:
			rows, amounts[i] = append(rows, i), v
			if fee, ok := new(big.Rat).SetString(tabular.Cell(p.Rows[i], p.columnNamed(p.payer.fee))); ok && fee.Sign() > 0 {
				fees[i] = fee
			}
		default:
			skipped[reason]++
			if kind == rowOutgoing && v != nil && v.Sign() != 0 && p.transactionID(p.Rows[i]) != "" {
				sent, amounts[i] = append(sent, i), v.Abs(v)
			}
		}
	}
	sentTxs := map[string]bool{}
	for _, r := range sent {
		sentTxs[p.transactionID(p.Rows[r])] = true
	}
	// A transaction that goes both out and in moved coins within the wallet.
	rows = slices.DeleteFunc(rows, func(r int) bool {
		moved := !p.hasMiningLabels && sentTxs[p.transactionID(p.Rows[r])]
		if moved {
			skipped["transfer within the wallet"]++
		}
		return moved
	})
	if len(rows) == 0 {
		return nil, workload.Errorf(workload.Invalid, "%s: no row is of mined coins that came in; found %s", p.HeaderLocation(), formatCounts(skipped)).
			Hint("--income WORD takes the rows with that word; --amount names the column of the amounts")
	}
	if len(skipped) > 0 {
		n := 0
		for _, rows := range skipped { // A sum does not depend on the map's order.
			n += rows
		}
		p.AddNote("%d of %d rows are left out: %s", n, len(p.Rows), formatCounts(skipped))
	}
	lots, err := p.buildIncomePayments(rows, amounts, fees)
	if err != nil {
		return nil, err
	}
	return append(lots, p.buildSentPayments(lots, sent, amounts)...), nil
}

// buildSentPayments returns a payment of kind Sent for each outgoing transaction in rows. It skips coins that income
// shows only as credited to a pool account, because withdrawing those is the pool's payout itself.
func (p *fileReader) buildSentPayments(income []ledger.Payment, rows []int, amounts map[int]*big.Rat) (out []ledger.Payment) {
	paid, seen := map[workload.CoinName]bool{}, map[string]bool{}
	for _, l := range income {
		paid[l.Coin], seen[l.Tx] = paid[l.Coin] || l.Kind == ledger.Paid, true
	}
	for _, r := range rows {
		coin, _ := p.coinOf(r)
		if tx, nano := p.transactionID(p.Rows[r]), p.toNano(amounts[r]); paid[coin] && !seen[tx] && nano.IsInt64() && nano.Sign() > 0 {
			seen[tx], out = true, append(out, ledger.Payment{At: income[0].At, Coin: coin, Nano: nano.Int64(), Kind: ledger.Sent, Tx: tx})
		}
	}
	return out
}

// amountOf returns the amount of row i in the unit of its column, or nil if it is unreadable.
func (p *fileReader) amountOf(i int, format tabular.NumberFormat) (*big.Rat, error) {
	digits, sign := tabular.SplitAmount(tabular.Cell(p.Rows[i], p.amountColumn))
	// Spreadsheets write errors such as #DIV/0!.
	if tabular.IsMissing(digits) || strings.HasPrefix(strings.TrimSpace(tabular.Cell(p.Rows[i], p.amountColumn)), "#") {
		return nil, p.RowError(i, fmt.Errorf("has no amount in %q", p.Columns[p.amountColumn]))
	}
	plain, err := format.Normalize(digits)
	if err != nil {
		return nil, p.RowError(i, err)
	}
	v, _ := new(big.Rat).SetString(plain)
	if _, scale := parseCoinUnit(sign); scale > 1 {
		v.Quo(v, big.NewRat(scale, 1))
	}
	return v, p.addExtraAmounts(v, i, format)
}

// addExtraAmounts adds the other amount columns of row i to v.
func (p *fileReader) addExtraAmounts(v *big.Rat, i int, format tabular.NumberFormat) error {
	for _, c := range p.extraAmounts {
		digits, _ := tabular.SplitAmount(tabular.Cell(p.Rows[i], c))
		if tabular.IsMissing(digits) {
			continue
		}
		plain, err := format.Normalize(digits)
		if err != nil {
			return p.RowError(i, err)
		}
		part, _ := new(big.Rat).SetString(plain)
		v.Add(v, part)
	}
	return nil
}

func (p *fileReader) buildIncomePayments(rows []int, amounts, fees map[int]*big.Rat) ([]ledger.Payment, error) {
	timed, err := p.SortByTime(p.timeColumn, rows, tabular.Options{FeedSource: config.FeedSource{Zone: p.opts.Zone, Dates: p.opts.Dates, Times: "begin"}}, p.payer.publisher())
	if err != nil {
		return nil, err
	}
	kind := ledger.Credited
	if len(p.txColumns) > 0 || p.hasIncomingLabels {
		kind = ledger.Paid
	}
	var out []ledger.Payment
	occurrences := map[ledger.Payment]int{}
	for _, r := range timed {
		coin, err := p.coinOf(r.Index)
		if err != nil {
			return nil, err
		}
		cells := p.Rows[r.Index]
		nano := p.toNano(amounts[r.Index])
		if nano.Sign() <= 0 || !nano.IsInt64() {
			return nil, p.RowError(r.Index, fmt.Errorf("%q is no amount of coins that can be booked", tabular.Cell(cells, p.amountColumn)))
		}
		payment := ledger.Payment{At: r.At, Coin: coin, Nano: nano.Int64(), Kind: kind,
			Worker: cleanCell(cells, p.workerColumn), Tx: p.transactionID(cells), Address: cleanCell(cells, p.addressColumn)}
		if fee := fees[r.Index]; fee != nil {
			payment.Fee = p.toNano(fee).Int64()
		}
		if len(p.txColumns) > 0 && payment.Tx == "" { // The coins are still on the pool's account.
			payment.Kind = ledger.Credited
		}
		key := payment
		if payment.Tx != "" {
			key = ledger.Payment{Coin: coin, Tx: payment.Tx}
		}
		payment.Nth = occurrences[key]
		occurrences[key]++
		out = append(out, payment)
	}
	return out, nil
}

// toNano converts an amount to billionths of a coin, rounded down.
func (p *fileReader) toNano(v *big.Rat) *big.Int {
	v = new(big.Rat).Mul(v, big.NewRat(1_000_000_000, p.unitsPerCoin))
	return new(big.Int).Quo(v.Num(), v.Denom())
}

// cleanCell returns a cell's text, trimmed and cut to 200 bytes. It returns "" for a placeholder.
func cleanCell(cells []string, column int) string {
	v := strings.TrimSpace(tabular.Cell(cells, column))
	if tabular.IsMissing(v) {
		return ""
	}
	return strings.ToValidUTF8(v[:min(len(v), 200)], "")
}
