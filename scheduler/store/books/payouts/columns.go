package payouts

import (
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/format/tabular"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

// These patterns match column names after tabular.NormalizeWords, except for chainHash, which matches a cell.
var (
	amountName    = pattern.New(`\b((?:coin|in)?amount|reward|rewards|profit|earning|earnings|earned|payout|paid|income|revenue|credit|value|received|quantity|qty|change|effect|montant|betrag|menge|total)\b|сумма|金额|金額|数量|數量|收益|報酬|금액|수량|수익`)
	notAmountName = pattern.New(`\b(usd|eur|gbp|jpy|cad|chf|cny|fiat|equivalent|countervalue|exchange|rate|price|balance|then|now|hash|hashrate|fee|fees|difficulty|shares?|workers?|confirmations?|height|block|id|threshold|unit|per|bonus|referral|referrals|sent|out|outgoing|debit|sell|native)\b`)
	notRewardName = pattern.New(`%|\b(usd|eur|fiat|rate|percent|id|code|count|users?|hashrate|fee|balance)\b|^referrals$`)
	coinName      = pattern.New(`^(coin|coins|currency|currency type|coin type|ticker|currency ticker|asset|amount unit|in ?currency|symbol|crypto|cryptocurrency|token|amount currency|received currency|incoming asset|amount/balance unit|w\x{e4}hrung|coin name|монета|валюта|币种|幣種|通貨|코인|통화)$`)
	txName        = pattern.New(`^(tx|tx ?id|tx ?hash|txn|txn hash|hash|transaction|transaction id|transaction hash|operation hash|in ?txid|payment id|交易(哈希|id|號|号)|交易哈希值|取引id|거래id)$`)
	otherTxName   = pattern.New(`\b(tx|txn|trx\.?|transaction|payment) ?(id|hash)$`)
	notTxName     = pattern.New(`block|\bout|withdraw|address|key|worker|account|\bfrom\b|\bto\b`)
	chainHash     = pattern.New(`^\s*(0x)?[0-9a-fA-F]{64}\s*$`)
	idName        = pattern.New(`^id$`)
	addressName   = pattern.New(`\b(address|wallet|destination)\b|адрес|地址|アドレス|주소`)
	workerName    = pattern.New(`^(worker|worker name|rig|sub ?account|sub ?account name|user ?name|account|account name|miner|子账户|子帳戶|矿工|礦工|ワーカー|워커)$`)
)

func (p *fileReader) columnMatching(namePattern *pattern.Pattern) int {
	return slices.IndexFunc(p.Columns, func(c string) bool { return namePattern.MatchString(tabular.NormalizeWords(c)) })
}

// isFiatColumn reports whether a column is in a national currency, as "Amount (USD)" is.
func isFiatColumn(column string) bool {
	return fiatCodes.MatchString(tabular.CodeInBrackets(column))
}

// fiatCodes match the currencies in which pools state what coins were worth.
var fiatCodes = pattern.New(`^(AED|AUD|BRL|CAD|CHF|CNY|CZK|DKK|EUR|GBP|HKD|INR|JPY|KRW|KZT|NOK|NZD|PLN|RUB|SEK|SGD|TRY|UAH|USD|ZAR)$`)

// findColumns finds the columns of time, coin, worker, address, transaction, labels and amount.
func (p *fileReader) findColumns() error {
	r, _ := p.TimeRoles()
	p.payer = detectPayer(p.Columns)
	for _, c := range p.TimeColumns() { // The column with the fewest missing times wins.
		if r.Time >= 0 && tabular.MayBeStart(p.Columns[c]) && p.countMissing(c) < p.countMissing(r.Time) {
			r.Time = c
		}
	}
	if at := p.columnNamed(p.payer.time); at >= 0 {
		r.Time = at
	}
	p.timeColumn = r.Time
	if p.timeColumn < 0 {
		return workload.Errorf(workload.Invalid, "%s: no date or time column found", p.HeaderLocation())
	}
	p.JoinTimeOfDay(r.Time)
	if err := p.resolveYearFirst(); err != nil {
		return err
	}
	p.coinColumn, p.workerColumn, p.addressColumn = p.findCoinColumn(), p.columnMatching(workerName), p.columnMatching(addressName)
	p.findTransactionColumns()
	p.findLabelColumns()
	if err := p.findAmountColumn(r); err != nil {
		return err
	}
	p.findRewardColumns()
	return nil
}

// findRewardColumns finds the columns with referral rewards in coins.
func (p *fileReader) findRewardColumns() {
	for c, column := range p.Columns {
		name := tabular.NormalizeWords(column)
		if c != p.amountColumn && rewardWords.MatchString(name) && !notRewardName.MatchString(name) && !isFiatColumn(column) && p.MostCells(c, isCoinAmount) {
			p.rewardColumns = append(p.rewardColumns, c)
		}
	}
	amount := tabular.NormalizeWords(p.Columns[p.amountColumn])
	p.amountHasRewards = strings.Contains(amount, "total") && !miningWords.MatchString(amount)
}

// findTransactionColumns finds the columns that identify a transaction. It prefers a blockchain hash to an exchange's own
// id, because the pool's file has the same hash.
func (p *fileReader) findTransactionColumns() {
	var hashes, named []int
	for c, column := range p.Columns {
		switch name := tabular.NormalizeWords(column); {
		case notTxName.MatchString(strings.TrimPrefix(name, "blockchain")):
		case p.MostCells(c, chainHash.MatchString):
			hashes = append(hashes, c)
		case txName.MatchString(name) || otherTxName.MatchString(name):
			named = append(named, c)
		}
	}
	p.txColumns = append(hashes, named...)
	// A column "id" with plain numbers only numbers the rows, and identifies no transaction.
	if id := p.columnMatching(idName); len(p.txColumns) == 0 && id >= 0 && !p.MostCells(id, tabular.IsDecimal) {
		p.txColumns = []int{id}
	}
}

func (p *fileReader) transactionID(cells []string) string {
	for _, c := range p.txColumns {
		if tx := cleanCell(cells, c); tx != "" {
			return tx
		}
	}
	return ""
}

var twoDigitDate = pattern.New(`^\s*(\d\d)[-/](\d\d)[-/](\d\d)(\s|$)`)

// resolveYearFirst handles dates such as 26-12-02, in which some exchanges put the year first. It expands the year
// if the Dates option is "year-first". If that option is empty and the dates are ambiguous, it fails.
func (p *fileReader) resolveYearFirst() error {
	const firstBitcoinYear = "09"
	for i, row := range p.Rows {
		m := twoDigitDate.FindStringSubmatch(tabular.Cell(row, p.timeColumn))
		switch {
		case m == nil:
		case p.opts.Dates == "year-first":
			p.Rows[i] = slices.Clone(row)
			p.Rows[i][p.timeColumn] = "20" + strings.TrimSpace(row[p.timeColumn])
		case p.opts.Dates != "" || m[1] < firstBitcoinYear || !tabular.IsTime("20"+m[1]+"-"+m[2]+"-"+m[3]):
			return nil
		}
	}
	if p.opts.Dates == "year-first" {
		p.opts.Dates = ""
	} else if text := tabular.Cell(p.Rows[0], p.timeColumn); twoDigitDate.MatchString(text) && p.opts.Dates == "" {
		return workload.Errorf(workload.Invalid, "%s: date %q is ambiguous: the year may come first", p.RowLocation(0), text).Hint("--dates year-first, day-first or month-first")
	}
	return nil
}

// countMissing counts the rows without a value in a column.
func (p *fileReader) countMissing(column int) (n int) {
	for _, row := range p.Rows {
		if tabular.IsMissing(tabular.Cell(row, column)) {
			n++
		}
	}
	return n
}

func (p *fileReader) findAmountColumn(r tabular.Roles) error {
	var found, totals []int
	named, unit := p.opts.Amount, ""
	if p.columnNamed(named) < 0 {
		named, unit = splitColumnUnit(named)
	}
	if p.opts.Amount == "" && p.columnNamed(firstOrEmpty(p.payer.amounts)) >= 0 {
		for _, name := range p.payer.amounts {
			if c := p.columnNamed(name); c >= 0 {
				found = append(found, c)
			}
		}
		p.extraAmounts, found = found[1:], found[:1]
		return p.setAmountColumn(found[0], "")
	}
	for _, c := range p.DataColumns(r) {
		name := tabular.NormalizeWords(p.Columns[c])
		if slices.Contains(p.txColumns, c) || c == p.coinColumn || slices.Contains(p.statuses, c) || !slices.ContainsFunc(slices.Collect(p.Sample(c)), isCoinAmount) {
			continue
		}
		if p.opts.Amount != "" {
			if exact := p.columnNamed(named); c == exact || (exact < 0 && name == tabular.NormalizeWords(named) && !isFiatColumn(p.Columns[c])) {
				found = append(found, c)
			}
			continue
		}
		if amountName.MatchString(name) && !notAmountName.MatchString(name) && !isFiatColumn(p.Columns[c]) {
			found = append(found, c)
			if strings.Contains(name, "total") || strings.HasPrefix(name, "net ") {
				totals = append(totals, c)
			}
		}
	}
	if len(totals) == 1 { // The other columns are parts of this total.
		found = totals
	}
	switch {
	case len(found) == 1:
	case p.opts.Amount != "":
		return workload.Errorf(workload.Invalid, "%s: there is no column %q with amounts", p.HeaderLocation(), p.opts.Amount).Hint("columns: %s", tabular.JoinNames(p.Columns))
	case len(found) == 0 && len(p.NumberColumns(r)) == 0:
		return workload.Errorf(workload.Invalid, "%s: no column has a readable amount", p.RowLocation(0)).Hint("write the amount as a number, such as 0.005")
	case len(found) == 0:
		return workload.Errorf(workload.Invalid, "%s: no amount column found: none is named amount, value or similar", p.HeaderLocation()).Hint("name the column with --amount COLUMN; the file has %s", tabular.JoinNames(p.ColumnNames(p.NumberColumns(r))))
	default:
		return workload.Errorf(workload.Invalid, "%s: several columns could be the amount received", p.HeaderLocation()).Hint("set --amount to one of %s", tabular.JoinNames(p.ColumnNames(found)))
	}
	return p.setAmountColumn(found[0], unit)
}

// columnNamed returns the column with a name, ignoring case, or -1.
func (p *fileReader) columnNamed(name string) int {
	return slices.IndexFunc(p.Columns, func(c string) bool { return name != "" && strings.EqualFold(c, name) })
}

func firstOrEmpty(names []string) string {
	if len(names) == 0 {
		return ""
	}
	return names[0]
}
