package payouts

import (
	"cmp"
	"fmt"
	"maps"
	"math/big"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/scheduler/tabular"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

// Only mined coins are income. Exports tell what a row is in words, in whatever columns; a word
// that is not known is asked about.

// What columns are called, as spoken writes them.
var (
	statusName = pattern.New(`\b(status|state)$|^(confirmed|success|статус|状态|狀態|状態|상태|支付状态|支付狀態)$`)
	// flagName is a column whose yes says that the row is no income.
	flagName = pattern.New(`^(is )?(cancell?ed|pending|error|failed|internal( transfer)?|rejected|self)$`)
	kindName = pattern.New(`\b(sub ?type|type|operation|kind|category|action|direction|side|purpose|event|activity|typ|art|action desc)$|^(类型|類型|種別|유형|тип|операция)$`)
	ofOthers = pattern.New(`\b(account|coin|asset|currency|wallet|address|chain|network|source|order|product|user|script|fee|pool|token|hashrate|mining)\b|\bat\b|\bdate\b`)
	// textName is a column of sentences, which programs write, and noteName one that people fill in.
	textName  = pattern.New(`\b(comment|description|details?|title)$`)
	noteName  = pattern.New(`^(label|notes?|remarks?|memo|tag|personal ?note)$`)
	spentName = pattern.New(`^(out|debit|(sent|out|outgoing|sell) ?(amount|quantity))$`)
	depthName = pattern.New(`^confirmations$`)
	// offChainName has the hash of a payment by Lightning, which no block confirms.
	offChainName = pattern.New(`^(ln|lightning) .*hash$`)
	chargedName  = pattern.New(`\bfees?\b`)
	withdrawal   = pattern.New(`(?i)withdraw|auszahlung|提现|提幣|出金|вывод`)
)

// What cells say, as spoken writes them.
var (
	notPaid = pattern.New(`未|中$|미지급|не |失败|取消|un ?paid|pending|paying|not |un(confirmed|successful|settled)|in(complete|valid)|fail|error|reject|cancel|processing|in pro|queue|wait|confirming|` +
		`expire|declin|denied|rever[st]|void|drop|refund|return|replaced|orphan|immature|conflict|abandon|^(false|no|0)$`)
	isPaid = pattern.New(`paid|^已|成功|完了|완료|済|выплачен|confirmed|complete|succe|sent|done|settled|finish|credited|processed|approved|received|executed|^(true|yes|ok|1)$`)
	isYes  = pattern.New(`^(true|yes|y|1)$`)

	ofMining = pattern.New(`\bmin(ing|er|ed)\b|hash ?power|\bpplns\b|\bf?pps\b|\bsolo\b|^(generated?|coinbase|block reward)$|挖矿|майнинг`)
	ofFee    = pattern.New(`\b(fees?|commission)\b`)
	ofSent   = pattern.New(`withdraw|^(out|outgoing|debit|sent|send|spend)\b|\b(sent|send|transfer out)\b|auszahlung|提现|提幣|出金|вывод`)
	// ofOwn are coins that the company had before, and ofOther those of any other source.
	ofOwn = pattern.New(`\b(buy|bought|purchased?|sell|sold|sale|trade|trading|match|swap|convert|conversion|internal|self|yourself|own wallet|refund|cancell?ed|reversal|reverted|kauf|verkauf|umbuchung)\b|` +
		`transfer.* (between|from|to)\b|^(exchange .* for|(pro|prime|exchange|vault) (deposit|withdrawal)|transaction (revenue|related|spend))|划转|买入|卖出`)
	ofOther = pattern.New(`\b(transfer|exchange|staking|staked?|unstak\w*|interest|airdrop|referral|rebate|cashback|kickback|bonus|savings|earn|learning|inflation|margin|loan|futures|funding|settlement|` +
		`rollover|adjustment|liquidation|subscription|redemption|launchpool|voucher|gift|donation|dust|fiat|bank|sepa|wire|fork|migration|dividend)\b`)
	incoming = pattern.New(`^(in|incoming|recv|receiv(e|ed|ing)|deposit(ed|s)?|credit(ed)?|pay ?outs?|rewards?|payments?|earnings?|income|revenue|pool \w+|einzahlung|eingang|empfangen)\b|` +
		`\b(deposit|payout|transfer in)$|^(充值|充币|入金|收益|입금|пополнение|депозит|выплата)`)
	neutral = pattern.New(`^(on ?-?chain|off ?-?chain|lightning|blockchain|crypto|external|standard|normal|regular|auto(matic)?|manual|daily|spot|[0-9.]+)$`)
	// ofBanks are currencies of states, as exchanges write them, and ofDollars the coins that stand for them.
	ofBanks   = pattern.New(`^(Z(USD|EUR|GBP|CAD|JPY|AUD)|[A-Z]{3}\.HOLD|ARS|MXN|NGN|IDR|RON|HUF|THB|PHP|VND|[$€£])$`)
	ofDollars = pattern.New(`^(USD[A-Z0-9]|[A-Z]{1,2}USD|DAI|EUR[A-Z])$`)
)

// verdict is what a row is.
type verdict int

const (
	income   verdict = iota
	poolFee          // the pool kept it of the row before
	outgoing         // it left for another wallet
	other
)

// sorter knows the columns that tell what rows are.
type sorter struct {
	states, flags, kinds, remarks, spent []int
	depth, offChain                      int
	worded                               bool // some row says in words that it came in
	mines                                bool // some row says that it was mined: then only such rows were
}

func (p *payments) findWords() {
	var texts []int
	p.depth, p.offChain = p.named(depthName), p.named(offChainName)
	for c, column := range p.Columns {
		name := tabular.NormalizeWords(column)
		if slices.ContainsFunc(slices.Collect(maps.Keys(p.ask.Where)), func(key string) bool { return strings.EqualFold(key, column) }) {
			p.worded = p.worded || kindName.MatchString(name)
			continue // a person has said which rows count
		}
		switch {
		case c == p.coin || c == p.at:
		case statusName.MatchString(name):
			p.states = append(p.states, c)
		case flagName.MatchString(name):
			p.flags = append(p.flags, c)
		case kindName.MatchString(name) && !ofOthers.MatchString(name):
			p.kinds = append(p.kinds, c)
		case textName.MatchString(name):
			texts = append(texts, c)
		case noteName.MatchString(name):
			p.remarks = append(p.remarks, c)
		case spentName.MatchString(name):
			p.spent = append(p.spent, c)
		}
	}
	says := func(c int, is func(string) bool) bool {
		return slices.ContainsFunc(p.Rows, func(row []string) bool { return is(tabular.NormalizeWords(tabular.Cell(row, c))) })
	}
	mined := func(word string) bool {
		return ofMining.MatchString(word) && !ofFee.MatchString(word) && !ofOwn.MatchString(word) && !ofSent.MatchString(word)
	}
	for _, c := range texts { // in place of a column of kinds, where it begins with their words
		if len(p.kinds) == 0 && (says(c, incoming.MatchString) || says(c, mined)) {
			p.kinds = append(p.kinds, c)
		} else {
			p.remarks = append(p.remarks, c)
		}
	}
	for _, c := range p.kinds {
		p.mines = p.mines || says(c, mined)
		p.worded = p.worded || p.mines || says(c, incoming.MatchString)
	}
}

func said(words []string, text string) bool {
	return slices.ContainsFunc(words, func(w string) bool { return strings.EqualFold(strings.TrimSpace(w), strings.TrimSpace(text)) })
}

// direction asks about a file that looks like an exchange's list of withdrawals: it has no word
// and no sign for them.
func (p *payments) direction() error {
	negative := func(row []string) bool {
		digits, _ := tabular.SplitAmount(tabular.Cell(row, p.amount))
		return strings.HasPrefix(digits, "-")
	}
	if p.worded || p.who.of.Name != "" || said(p.ask.Income, "all") || len(p.spent) > 0 || slices.ContainsFunc(p.Rows, negative) {
		return nil
	}
	hint := ""
	if withdrawal.MatchString(path.Base(p.Name)) {
		hint = "its name"
	}
	for c, column := range p.Columns {
		charged := chargedName.MatchString(tabular.NormalizeWords(column)) && p.coin >= 0 && p.address >= 0 && p.MostCells(c, func(c string) bool { return strings.ContainsAny(c, "123456789") })
		if withdrawal.MatchString(column) || charged {
			hint = fmt.Sprintf("the column %q", column)
		}
	}
	if hint == "" || len(p.ask.Income) > 0 {
		return nil
	}
	return workload.Errorf(workload.Invalid, "%s: did these coins leave an account? By %s it is a list of withdrawals", p.HeaderLocation(), hint).
		Hint("an exchange's withdrawals are no income: import its deposits; if they are a pool's payouts, give --income all")
}

// sort tells what a row is, and why where it is no income. v is its amount; nil: it has none.
func (p *payments) sort(i int, v *big.Rat) (is verdict, why string, err error) {
	row := p.Rows[i]
	if slices.ContainsFunc(row, func(c string) bool { return said(p.ask.NoIncome, c) }) {
		return other, "as you said", nil
	}
	why, open := p.unpaid(i)
	if why != "" {
		return other, why, nil
	}
	is, why, unknown := p.kindOf(i)
	switch coin := strings.ToUpper(p.writtenCoin(i)); {
	case is != income:
		return is, why, nil
	case slices.ContainsFunc(p.spent, func(c int) bool { return strings.ContainsAny(tabular.Cell(row, c), "123456789") }):
		return other, "coins spent", nil
	case v != nil && v.Sign() < 0:
		return outgoing, "negative amount", nil
	case v != nil && v.Sign() == 0:
		return other, "no amount", nil
	case ofStates.MatchString(coin) || ofBanks.MatchString(coin):
		return other, "bank money", nil
	case ofDollars.MatchString(coin) && !p.mines && !strings.EqualFold(coin, p.ask.Coin):
		return other, coin + ", which nobody mines", nil
	case open >= 0:
		return other, "", workload.Errorf(workload.Invalid, "%s: %s is %q: did it arrive?", p.RowLocation(i), p.Columns[open], strings.TrimSpace(row[open])).
			Hint("pick the rows that did: --where %s", tabular.ShellQuote(p.Columns[open]+"=VALUE"))
	case unknown >= 0:
		word := strings.TrimSpace(row[unknown])
		return other, "", workload.Errorf(workload.Invalid, "%s: %s is %q: are these mined coins?", p.RowLocation(i), p.Columns[unknown], word).
			Hint("give --income %[1]s or --no-income %[1]s", tabular.ShellQuote(word))
	}
	return income, "", nil
}

// unpaid tells why a row has not arrived. open is a column whose state is not known, or -1.
func (p *payments) unpaid(i int) (why string, open int) {
	row := p.Rows[i]
	depth, err := strconv.ParseFloat(strings.TrimSpace(tabular.Cell(row, p.depth)), 64)
	if tabular.IsUnconfirmed(tabular.Cell(row, p.at)) || err == nil && depth <= 0 && field(row, p.offChain) == "" {
		return "unconfirmed", -1
	}
	for _, c := range p.flags {
		if isYes.MatchString(tabular.NormalizeWords(tabular.Cell(row, c))) {
			return p.Columns[c], -1
		}
	}
	open = -1
	for _, c := range p.states {
		text := strings.TrimSuffix(strings.TrimSpace(tabular.Cell(row, c)), ".0") // as some programs write 2
		switch word := tabular.NormalizeWords(text); {
		case word == "" || text == p.who.paid || said(p.ask.Income, text):
		case p.who.paid != "" || notPaid.MatchString(word):
			return text, -1
		case !isPaid.MatchString(word):
			open = c
		}
	}
	return "", open
}

// kindOf reads the words for what a row is. unknown is a column whose word leaves that open, or -1.
func (p *payments) kindOf(i int) (is verdict, why string, unknown int) {
	row := p.Rows[i]
	if slices.ContainsFunc(row, func(c string) bool {
		return !strings.EqualFold(c, "all") && said(p.ask.Income, c) && !slices.ContainsFunc(p.states, func(s int) bool { return tabular.Cell(row, s) == c })
	}) {
		return income, "", -1
	}
	mined, in, unknown := false, false, -1
	for _, c := range p.kinds {
		text := strings.TrimSpace(tabular.Cell(row, c))
		switch word := tabular.NormalizeWords(text); {
		case tabular.IsMissing(word) || neutral.MatchString(word):
		case ofMining.MatchString(word) && ofFee.MatchString(word):
			return poolFee, text, -1
		case ofOwn.MatchString(word):
			return other, text, -1
		case ofFee.MatchString(word) && !incoming.MatchString(word):
			return other, text, -1
		case ofSent.MatchString(word) && !said(p.ask.Income, "all"):
			is, why = outgoing, text
		case ofMining.MatchString(word):
			mined = true
		case ofOther.MatchString(word) && !strings.Contains(word, " on wallet ") && !strings.HasSuffix(word, "transfer in"):
			if word != "transfer" { // which is all that some wallets call a payment
				return other, text, -1
			}
			unknown = c
		case incoming.MatchString(word) || ofSent.MatchString(word):
			in, why = true, cmp.Or(why, text)
		default:
			unknown = c
		}
	}
	switch {
	case is == outgoing:
		return is, why, -1
	case mined:
		return income, "", -1
	case p.mines && in:
		return other, why + ", beside rows that say mining", -1
	case in:
		unknown = -1
	}
	for _, c := range p.remarks {
		if word := tabular.NormalizeWords(tabular.Cell(row, c)); ofOwn.MatchString(word) && !ofMining.MatchString(word) {
			unknown = c
		}
	}
	return income, "", unknown
}

// tally lists how often each reason was found.
func tally(reasons map[string]int) string {
	var out []string
	for _, why := range slices.Sorted(maps.Keys(reasons)) {
		out = append(out, fmt.Sprintf("%d x %s", reasons[why], why))
	}
	return tabular.JoinNames(out)
}
