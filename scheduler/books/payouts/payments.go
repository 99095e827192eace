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
	"github.com/sluice-project/sluice/workload/pattern"
)

// AskPayments is what a person says of an export beyond what it tells itself. What
// neither says is asked for.
type ReadOptions struct {
	Coin, Zone, Dates string
	Amount            string // the column
	Where             map[string]string
	Encoding          string // the code page of its letters
	// Income and NoIncome are words of the file for rows of mined coins, and for others. The word
	// "all" says that a file which looks like a list of withdrawals is one of payouts.
	Income, NoIncome []string
}

// ReadPayments reads what pools credited and what arrived in a wallet, as these export
// it: tables with a time and an amount, whatever else stands beside. Rows that are no
// income (trades, transfers, bank money, what is not paid yet) are left out, and counted in the
// notes. Transactions by which paid coins left again follow the others, of the kind Sent. Pool,
// wallet and entity are left open.
func Read(name string, data []byte, ask ReadOptions) (list []ledger.Payment, notes []string, err error) {
	t, err := paymentTable(name, data, ask.Encoding)
	if err != nil {
		return nil, nil, tabular.WithFlagHint(err)
	}
	if err := t.Filter(ask.Where); err != nil {
		return nil, nil, tabular.WithFlagHint(err)
	}
	p := payments{Table: t, ask: ask}
	if err := p.find(); err != nil {
		return nil, nil, tabular.WithFlagHint(err)
	}
	list, err = p.read()
	return list, t.Notes, tabular.WithFlagHint(err)
}

func paymentTable(name string, data []byte, encoding string) (*tabular.Table, error) {
	in, err := tabular.DecodeAs(name, data, encoding)
	if err != nil {
		return nil, err
	}
	if in.PossibleEncodings != "" { // a worker or wallet would have another name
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
			if t = joined(lists); t == nil {
				t, err = tabular.ChooseList(lists, "")
			}
		}
	default:
		if t, err = tabular.ReadCSV(name, in.Body); err == nil && slices.ContainsFunc(t.Columns, hasTime) {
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

// joined puts the lists of one payer together, such as those of two ways in which it pays;
// nil: they are not.
func joined(lists []*tabular.Table) *tabular.Table {
	who := payerOf(lists[0].Columns)
	if len(lists) < 2 || who.of.Name == "" || slices.ContainsFunc(lists, func(t *tabular.Table) bool { return payerOf(t.Columns) != who }) {
		return nil
	}
	all := *lists[0]
	all.Columns, all.Rows, all.Unordered = slices.Clone(all.Columns), nil, true
	for _, t := range lists {
		places := make([]int, len(t.Columns))
		for i, name := range t.Columns {
			if places[i] = slices.Index(all.Columns, name); places[i] < 0 {
				places[i], all.Columns = len(all.Columns), append(all.Columns, name)
			}
		}
		for _, cells := range t.Rows {
			row := make([]string, len(all.Columns))
			for i, c := range cells[:min(len(cells), len(places))] {
				row[places[i]] = c
			}
			all.Rows = append(all.Rows, row)
		}
	}
	return &all
}

// hasTime reports the name of a column that is none: the first row was taken for one, as
// what it has cannot be read.
func hasTime(column string) bool {
	words := strings.Fields(column)
	return len(words) > 0 && tabular.IsTime(words[len(words)-1])
}

// What columns are called. Names of several words are compared with blanks between them.
var (
	amountName  = pattern.New(`\b((?:coin|in)?amount|reward|rewards|profit|earning|earnings|earned|payout|paid|income|revenue|credit|value|received|quantity|qty|change|effect|montant|betrag|menge|total)\b|сумма|金额|金額|数量|數量|收益|報酬|금액|수량|수익`)
	noCoins     = pattern.New(`\b(usd|eur|gbp|jpy|cad|chf|cny|fiat|equivalent|countervalue|exchange|rate|price|balance|then|now|hash|hashrate|fee|fees|difficulty|shares?|workers?|confirmations?|height|block|id|threshold|unit|per|bonus|referral|referrals|sent|out|outgoing|debit|sell|native)\b`)
	coinName    = pattern.New(`^(coin|coins|currency|currency type|coin type|ticker|currency ticker|asset|amount unit|in ?currency|symbol|crypto|cryptocurrency|token|amount currency|received currency|incoming asset|amount/balance unit|w\x{e4}hrung|coin name|монета|валюта|币种|幣種|通貨|코인|통화)$`)
	txName      = pattern.New(`^(tx|tx ?id|tx ?hash|txn|txn hash|hash|transaction|transaction id|transaction hash|operation hash|in ?txid|payment id|交易(哈希|id|號|号)|交易哈希值|取引id|거래id)$`)
	otherTxName = pattern.New(`\b(tx|txn|trx\.?|transaction|payment) ?(id|hash)$`)
	noTxName    = pattern.New(`block|\bout|withdraw|address|key|worker|account|\bfrom\b|\bto\b`)
	chainHash   = pattern.New(`^\s*(0x)?[0-9a-fA-F]{64}\s*$`)
	idAlone     = pattern.New(`^id$`)
	addressName = pattern.New(`\b(address|wallet|destination)\b|адрес|地址|アドレス|주소`)
	workerName  = pattern.New(`^(worker|worker name|rig|sub ?account|sub ?account name|user ?name|account|account name|miner|子账户|子帳戶|矿工|礦工|ワーカー|워커)$`)
)

// payments reads a table of them.
type payments struct {
	*tabular.Table
	ask                               ReadOptions
	at, amount, coin, address, worker int   // columns; -1: none
	txs                               []int // that may name the transaction, the best first
	more                              []int // others that add up to the amount
	unit                              string
	scale                             int64 // how many of what is written are a coin
	who                               *payer
	sorter
}

func (p *payments) named(form *pattern.Pattern) int {
	return slices.IndexFunc(p.Columns, func(c string) bool { return form.MatchString(tabular.NormalizeWords(c)) })
}

// inMoney reports a column such as "Amount (USD)".
func inMoney(column string) bool {
	return ofStates.MatchString(tabular.CodeInBrackets(column))
}

// ofStates are the currencies in which pools tell what coins were worth.
var ofStates = pattern.New(`^(AED|AUD|BRL|CAD|CHF|CNY|CZK|DKK|EUR|GBP|HKD|INR|JPY|KRW|KZT|NOK|NZD|PLN|RUB|SEK|SGD|TRY|UAH|USD|ZAR)$`)

// find says what the columns are for.
func (p *payments) find() error {
	r, _ := p.TimeRoles()
	p.who = payerOf(p.Columns)
	for _, c := range p.TimeColumns() { // one that all rows have
		if r.Time >= 0 && tabular.MayBeStart(p.Columns[c]) && p.gaps(c) < p.gaps(r.Time) {
			r.Time = c
		}
	}
	if at := p.column(p.who.time); at >= 0 {
		r.Time = at
	}
	if p.at = r.Time; p.at < 0 {
		return workload.Errorf(workload.Invalid, "%s: no column has times", p.HeaderLocation())
	}
	p.JoinTimeOfDay(r.Time)
	if err := p.yearFirst(); err != nil {
		return err
	}
	p.coin, p.worker, p.address = p.coins(), p.named(workerName), p.named(addressName)
	p.findTransactions()
	p.findWords()
	return p.findAmount(r)
}

// findTransactions finds the columns that name them. Hashes of a chain go before an exchange's own
// numbers: the pool knows the same hash.
func (p *payments) findTransactions() {
	var hashes, named []int
	for c, column := range p.Columns {
		switch name := tabular.NormalizeWords(column); {
		case noTxName.MatchString(strings.TrimPrefix(name, "blockchain")):
		case p.MostCells(c, chainHash.MatchString):
			hashes = append(hashes, c)
		case txName.MatchString(name) || otherTxName.MatchString(name):
			named = append(named, c)
		}
	}
	p.txs = append(hashes, named...)
	if id := p.named(idAlone); len(p.txs) == 0 && id >= 0 && !p.MostCells(id, tabular.IsDecimal) { // else it numbers the rows
		p.txs = []int{id}
	}
}

func (p *payments) txOf(cells []string) string {
	for _, c := range p.txs {
		if tx := field(cells, c); tx != "" {
			return tx
		}
	}
	return ""
}

var shortDay = pattern.New(`^\s*(\d\d)[-/](\d\d)[-/](\d\d)(\s|$)`)

// yearFirst settles days such as 26-12-02, of which some exchanges write the year first.
func (p *payments) yearFirst() error {
	const firstCoins = "09"
	for i, row := range p.Rows {
		m := shortDay.FindStringSubmatch(tabular.Cell(row, p.at))
		switch {
		case m == nil:
		case p.ask.Dates == "year-first":
			p.Rows[i] = slices.Clone(row)
			p.Rows[i][p.at] = "20" + strings.TrimSpace(row[p.at])
		case p.ask.Dates != "" || m[1] < firstCoins || !tabular.IsTime("20"+m[1]+"-"+m[2]+"-"+m[3]):
			return nil
		}
	}
	if p.ask.Dates == "year-first" {
		p.ask.Dates = ""
	} else if text := tabular.Cell(p.Rows[0], p.at); shortDay.MatchString(text) && p.ask.Dates == "" {
		return workload.Errorf(workload.Invalid, "%s: %q may begin with its year", p.RowLocation(0), text).Hint("--dates year-first, day-first or month-first")
	}
	return nil
}

// gaps counts the rows without a time in a column.
func (p *payments) gaps(column int) (n int) {
	for _, row := range p.Rows {
		if tabular.IsMissing(tabular.Cell(row, column)) {
			n++
		}
	}
	return n
}

func (p *payments) findAmount(r tabular.Roles) error {
	var found, totals []int
	named, said := p.ask.Amount, ""
	if p.column(named) < 0 {
		named, said = saidUnit(named)
	}
	if p.ask.Amount == "" && p.column(first(p.who.amounts)) >= 0 {
		for _, name := range p.who.amounts {
			if c := p.column(name); c >= 0 {
				found = append(found, c)
			}
		}
		p.more, found = found[1:], found[:1]
		return p.count(found[0], "")
	}
	for _, c := range p.DataColumns(r) {
		name := tabular.NormalizeWords(p.Columns[c])
		if slices.Contains(p.txs, c) || c == p.coin || slices.Contains(p.states, c) || !slices.ContainsFunc(slices.Collect(p.Sample(c)), isCoins) {
			continue
		}
		if p.ask.Amount != "" {
			if exact := p.column(named); c == exact || exact < 0 && name == tabular.NormalizeWords(named) && !inMoney(p.Columns[c]) {
				found = append(found, c)
			}
			continue
		}
		if amountName.MatchString(name) && !noCoins.MatchString(name) && !inMoney(p.Columns[c]) {
			if found = append(found, c); strings.Contains(name, "total") || strings.HasPrefix(name, "net ") {
				totals = append(totals, c)
			}
		}
	}
	if len(totals) == 1 { // its parts stand beside it
		found = totals
	}
	switch {
	case len(found) == 1:
	case p.ask.Amount != "":
		return workload.Errorf(workload.Invalid, "%s: there is no column %q with amounts", p.HeaderLocation(), p.ask.Amount).Hint("columns: %s", tabular.JoinNames(p.Columns))
	case len(found) == 0:
		return workload.Errorf(workload.Invalid, "%s: which column has the coins that came in? None is called amount, value or the like", p.HeaderLocation()).Hint("--amount COLUMN; there are %s", tabular.JoinNames(p.ColumnNames(p.NumberColumns(r))))
	default:
		return workload.Errorf(workload.Invalid, "%s: several columns may be the coins that came in", p.HeaderLocation()).Hint("--amount COLUMN; it is one of %s", tabular.JoinNames(p.ColumnNames(found)))
	}
	return p.count(found[0], said)
}

// column finds one by its whole name; -1: there is none.
func (p *payments) column(name string) int {
	return slices.IndexFunc(p.Columns, func(c string) bool { return name != "" && strings.EqualFold(c, name) })
}

func first(names []string) string {
	if len(names) == 0 {
		return ""
	}
	return names[0]
}

// read makes the payments of the rows, the oldest first.
func (p *payments) read() ([]ledger.Payment, error) {
	mark, open := tabular.DetectNumberFormat(p.Sample(p.amount))
	if open != "" && !p.HasDecimalPoint(open) {
		return nil, workload.Errorf(workload.Invalid, "%s: %q can be read in two ways", p.HeaderLocation(), open).Hint("write the numbers with a decimal point, and without marks of thousands")
	}
	p.DropFooter(tabular.Roles{Time: p.at, Value: p.amount})
	if err := p.direction(); err != nil {
		return nil, err
	}
	var rows, sent []int
	kept, paid := map[int]*big.Rat{}, map[int]*big.Rat{} // to the pool
	left := map[string]int{}
	for i := range p.Rows {
		v, wrong := p.amountOf(i, mark)
		is, why, err := p.sort(i, v)
		if err != nil {
			return nil, err
		}
		if wrong != nil && (is == income || is == poolFee) {
			return nil, wrong
		}
		switch n := len(rows); {
		case is == poolFee && n > 0 && strings.TrimSpace(tabular.Cell(p.Rows[i], p.at)) == strings.TrimSpace(tabular.Cell(p.Rows[rows[n-1]], p.at)): // the pool writes what it kept beside it
			of := rows[n-1]
			kept[of].Sub(kept[of], v.Abs(v))
			paid[of] = v
		case is == income:
			rows, kept[i] = append(rows, i), v
			if fee, ok := new(big.Rat).SetString(tabular.Cell(p.Rows[i], p.column(p.who.fee))); ok && fee.Sign() > 0 {
				paid[i] = fee
			}
		default:
			if left[why]++; is == outgoing && v != nil && v.Sign() != 0 && p.txOf(p.Rows[i]) != "" {
				sent, kept[i] = append(sent, i), v.Abs(v)
			}
		}
	}
	gone := map[string]bool{}
	for _, r := range sent {
		gone[p.txOf(p.Rows[r])] = true
	}
	rows = slices.DeleteFunc(rows, func(r int) bool { // one account of the wallet paid another
		moved := !p.mines && gone[p.txOf(p.Rows[r])]
		if moved {
			left["transfer within the wallet"]++
		}
		return moved
	})
	if len(rows) == 0 {
		return nil, workload.Errorf(workload.Invalid, "%s: no row is of mined coins that came in; found %s", p.HeaderLocation(), tally(left)).
			Hint("--income WORD takes the rows with that word; --amount names the column of the amounts")
	}
	if len(left) > 0 {
		n := 0
		for _, rows := range left { // a sum: order does not matter
			n += rows
		}
		p.AddNote("%d of %d rows are left out: %s", n, len(p.Rows), tally(left))
	}
	lots, err := p.lots(rows, kept, paid)
	if err != nil {
		return nil, err
	}
	return append(lots, p.sent(lots, sent, kept)...), nil
}

// sent are the transactions by which coins left a wallet whose lots count as paid. A pool's
// credits do not: their payout is the payment.
func (p *payments) sent(lots []ledger.Payment, rows []int, amounts map[int]*big.Rat) (out []ledger.Payment) {
	paid, seen := map[workload.CoinName]bool{}, map[string]bool{}
	for _, l := range lots {
		paid[l.Coin], seen[l.Tx] = paid[l.Coin] || l.Kind == ledger.Paid, true
	}
	for _, r := range rows {
		coin, _ := p.coinOf(r)
		if tx, nano := p.txOf(p.Rows[r]), p.nano(amounts[r]); paid[coin] && !seen[tx] && nano.IsInt64() && nano.Sign() > 0 {
			seen[tx], out = true, append(out, ledger.Payment{At: lots[0].At, Coin: coin, Nano: nano.Int64(), Kind: ledger.Sent, Tx: tx})
		}
	}
	return out
}

// amountOf is what a row says in the unit of its column; nil where it cannot be read.
func (p *payments) amountOf(i int, mark tabular.NumberFormat) (*big.Rat, error) {
	digits, sign := tabular.SplitAmount(tabular.Cell(p.Rows[i], p.amount))
	if tabular.IsMissing(digits) || strings.HasPrefix(strings.TrimSpace(tabular.Cell(p.Rows[i], p.amount)), "#") { // #DIV/0!, as spreadsheets say it
		return nil, p.RowError(i, fmt.Errorf("has no amount in %q", p.Columns[p.amount]))
	}
	plain, err := mark.Normalize(digits)
	if err != nil {
		return nil, p.RowError(i, err)
	}
	v, _ := new(big.Rat).SetString(plain)
	if _, scale := unitIn(sign); scale > 1 {
		v.Quo(v, big.NewRat(scale, 1))
	}
	return v, p.addMore(v, i, mark)
}

// addMore adds what stands in the columns beside the amount.
func (p *payments) addMore(v *big.Rat, i int, mark tabular.NumberFormat) error {
	for _, c := range p.more {
		digits, _ := tabular.SplitAmount(tabular.Cell(p.Rows[i], c))
		if tabular.IsMissing(digits) {
			continue
		}
		plain, err := mark.Normalize(digits)
		if err != nil {
			return p.RowError(i, err)
		}
		part, _ := new(big.Rat).SetString(plain)
		v.Add(v, part)
	}
	return nil
}

func (p *payments) lots(rows []int, kept, paid map[int]*big.Rat) ([]ledger.Payment, error) {
	timed, err := p.SortByTime(p.at, rows, tabular.Options{FeedSource: config.FeedSource{Zone: p.ask.Zone, Dates: p.ask.Dates, Times: "begin"}}, p.who.publisher())
	if err != nil {
		return nil, err
	}
	kind := ledger.Credited
	if len(p.txs) > 0 || p.worded {
		kind = ledger.Paid
	}
	var out []ledger.Payment
	times := map[ledger.Payment]int{}
	for _, r := range timed {
		coin, err := p.coinOf(r.Index)
		if err != nil {
			return nil, err
		}
		cells := p.Rows[r.Index]
		whole := p.nano(kept[r.Index])
		if whole.Sign() <= 0 || !whole.IsInt64() {
			return nil, p.RowError(r.Index, fmt.Errorf("%q is no amount of coins that can be booked", tabular.Cell(cells, p.amount)))
		}
		one := ledger.Payment{At: r.At, Coin: coin, Nano: whole.Int64(), Kind: kind,
			Worker: field(cells, p.worker), Tx: p.txOf(cells), Address: field(cells, p.address)}
		if fee := paid[r.Index]; fee != nil {
			one.Fee = p.nano(fee).Int64()
		}
		if len(p.txs) > 0 && one.Tx == "" { // it stands on the pool's account
			one.Kind = ledger.Credited
		}
		same := one
		if one.Tx != "" {
			same = ledger.Payment{Coin: coin, Tx: one.Tx}
		}
		one.Nth = times[same]
		times[same]++
		out = append(out, one)
	}
	return out, nil
}

// nano is an amount in billionths of a coin, rounded down.
func (p *payments) nano(v *big.Rat) *big.Int {
	v = new(big.Rat).Mul(v, big.NewRat(1_000_000_000, p.scale))
	return new(big.Int).Quo(v.Num(), v.Denom())
}

// field is what a cell says, as far as anybody reads it.
func field(cells []string, column int) string {
	v := strings.TrimSpace(tabular.Cell(cells, column))
	if tabular.IsMissing(v) {
		return ""
	}
	return strings.ToValidUTF8(v[:min(len(v), 200)], "")
}

// payer is a pool of whose exports its documents, or programs that import them, tell what
// the columns do not.
type payer struct {
	of tabular.Publisher
	// amounts are the columns that add up to what was earned, time the one that counts
	// where there are several, and paid the state of what has arrived, where it is a number.
	amounts         []string
	time, paid, fee string // fee: what the pool kept beside the amount
}

var payers = []payer{
	{of: tabular.Publisher{Name: "F2Pool", Signature: []string{"|date|", "|amount|", "|address|", "|status|", "|txid|"}, Zone: "UTC"}},
	{of: tabular.Publisher{Name: "AntPool", Signature: []string{"|ppsamount|", "|pplnsamount|", "|fppsblockamount|", "|fppsfeeamount|"}},
		amounts: []string{"ppsAmount", "pplnsAmount", "soloAmount", "ppappsAmount", "ppapplnsAmount", "fppsBlockAmount", "fppsFeeAmount"}},
	{of: tabular.Publisher{Name: "Binance Pool", Signature: []string{"|profitamount|", "|coinname|", "|dayhashrate|", "|status|"}}, amounts: []string{"profitAmount"}, paid: "2"},
	{of: tabular.Publisher{Name: "Foundry USA Pool", Signature: []string{"|totalamount|", "|ppsbaseamount|", "|txfeerewardamount|"}}, amounts: []string{"totalAmount"}, time: "startTime", fee: "poolFeeAmount"},
	{of: tabular.Publisher{Name: "Braiins Pool", Signature: []string{"|amount_sats|", "|resolved_at_ts|"}}, amounts: []string{"amount_sats"}, time: "resolved_at_ts"},
	{of: tabular.Publisher{Name: "Electrum", Signature: []string{"|oc_transaction_hash|", "|amount_chain_bc|"}}, amounts: []string{"amount_chain_bc", "amount_lightning_bc"}},
	{of: tabular.Publisher{Name: "Ocean", Signature: []string{"|share log %|", "|earnings (btc)|", "|pool fees (btc)|"}}, amounts: []string{"Earnings (BTC)"}},
}

// payerOf knows an export by its columns; it is never nil.
func payerOf(columns []string) *payer {
	joined := strings.ToLower("|" + strings.Join(columns, "|") + "|")
	i := slices.IndexFunc(payers, func(p payer) bool {
		return !slices.ContainsFunc(p.of.Signature, func(part string) bool { return !strings.Contains(joined, part) })
	})
	if i < 0 {
		return &payer{}
	}
	return &payers[i]
}

// publisher is what the payer says of its times; nil where it says nothing.
func (p *payer) publisher() *tabular.Publisher {
	if p.of.Name == "" {
		return nil
	}
	return &p.of
}
