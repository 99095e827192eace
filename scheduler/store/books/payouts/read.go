// Package payouts imports the payout files of pools and wallets, and compares them with the books.
package payouts

import (
	"fmt"
	"maps"
	"math/big"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/format/tabular"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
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
	// Kind is ledger.Credited or ledger.Paid for all mined coins. If it is empty, the file decides.
	Kind string

	fromWallet bool // The user named a wallet and no pool.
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

	format           tabular.NumberFormat
	rewardColumns    []int  // These columns hold referral rewards.
	amountHasRewards bool   // The amount is a total that includes them.
	assumedKind      string // Some row got this kind without evidence in the table.
}

// importFlags are the flags of sluice payment import that answer the questions of the table reader.
var importFlags = tabular.FlagsNamed("where", "zone", "dates")

// Read returns the payments in an export of a pool, a wallet or an exchange, which is any table with a time
// and an amount. Its notes count the rows that are no income, such as trades, transfers and unpaid rows. Those
// that the settlement needs are returned too, with kinds of their own. Pool, wallet and entity stay empty.
func Read(name string, data []byte, opts ReadOptions) (list []ledger.Payment, notes []string, err error) {
	selection := tabular.Options{FeedSource: config.FeedSource{Where: maps.Clone(opts.Where)}}
	t, err := readTable(name, data, opts.Encoding, &selection)
	if err != nil {
		return nil, nil, importFlags.Advise(err)
	}
	if err := t.Filter(selection.Where); err != nil {
		return nil, nil, importFlags.Advise(err)
	}
	p := fileReader{Table: t, opts: opts}
	if err := p.findColumns(); err != nil {
		return nil, nil, importFlags.Advise(err)
	}
	list, err = p.readPayments()
	return list, t.Notes, importFlags.Advise(err)
}

// readTable removes a workbook's sheet from the selection once it has chosen that sheet.
func readTable(name string, data []byte, encoding string, selection *tabular.Options) (*tabular.Table, error) {
	in, err := tabular.DecodeAs(name, data, encoding)
	if err != nil {
		return nil, err
	}
	if in.PossibleEncodings != "" { // A wrong guess would change the name of a worker or wallet.
		return nil, workload.Errorf(workload.Invalid, "%s: the encoding is unclear, and may be %s", name, in.PossibleEncodings).Hint("name the file's encoding with --encoding, or save the file as CSV UTF-8")
	}
	head := strings.TrimLeft(in.Body[:min(len(in.Body), 4096)], " \t\r\n")
	var t *tabular.Table
	switch {
	case in.IsWorkbook():
		t, err = tabular.ReadWorkbook(name, in.Body, selection)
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
			err = workload.Errorf(workload.Invalid, "%s:%d: cannot read a time and an amount from this line", name, t.Lines[0]-1).Hint("leave the line out, or add the missing value")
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

// amountOf returns the amount of row i in the unit of its column, or nil if it is unreadable.
func (p *fileReader) amountOf(i int) (*big.Rat, error) {
	digits, sign := tabular.SplitAmount(tabular.Cell(p.Rows[i], p.amountColumn))
	// Spreadsheets write errors such as #DIV/0!.
	if tabular.IsMissing(digits) || strings.HasPrefix(strings.TrimSpace(tabular.Cell(p.Rows[i], p.amountColumn)), "#") {
		return nil, p.RowError(i, fmt.Errorf("has no amount in %q", p.Columns[p.amountColumn]))
	}
	plain, err := p.format.Normalize(digits)
	if err != nil {
		return nil, p.RowError(i, err)
	}
	v, _ := new(big.Rat).SetString(plain)
	if _, scale := parseCoinUnit(sign); scale > 1 {
		v.Quo(v, big.NewRat(scale, 1))
	}
	return v, p.addColumns(v, i, p.extraAmounts...)
}

// addColumns adds the amounts in some columns of row i to v.
func (p *fileReader) addColumns(v *big.Rat, i int, columns ...int) error {
	for _, c := range columns {
		digits, _ := tabular.SplitAmount(tabular.Cell(p.Rows[i], c))
		if tabular.IsMissing(digits) {
			continue
		}
		plain, err := p.format.Normalize(digits)
		if err != nil {
			return p.RowError(i, err)
		}
		part, _ := new(big.Rat).SetString(plain)
		v.Add(v, part)
	}
	return nil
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
