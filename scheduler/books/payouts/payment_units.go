package payouts

import (
	"cmp"
	"math/big"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/tabular"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

// inParts are units of which a coin has many; some name the coin.
var inParts = []struct {
	name  *pattern.Pattern
	scale int64
}{
	{pattern.New(`(?i)\b(?:sats?|satoshis?|litoshis?|sompis?)\b`), 100_000_000},
	{pattern.New(`(?i)\bgwei\b`), 1_000_000_000},
	{pattern.New(`(?i)\bpiconeros?\b`), 1_000_000_000_000},
	{pattern.New(`\bm([A-Z]{3})\b`), 1000},
	{pattern.New(`(?i)\bm(btc|bch|ltc)\b`), 1000},
	{pattern.New(`(?:^|[^A-Za-z])[u\x{b5}\x{3bc}]([A-Z]{3})\b`), 1_000_000},
}

// unitIn finds the coin and how many of a unit are one, in the name of a column or beside
// an amount.
func unitIn(text string) (coin string, scale int64) {
	text, scale = tabular.SplitWords(text), 1
	coin = tabular.CodeInBrackets(text)
	for _, part := range inParts {
		if m := part.name.FindStringSubmatch(text); m != nil {
			if scale = part.scale; len(m) > 1 {
				coin = m[1]
			} else if part.name.MatchString(coin) { // (SATS)
				coin = ""
			}
		}
	}
	return coin, scale
}

// saidUnit parts what a person says of amounts, "Value (sats)", into column and unit.
func saidUnit(text string) (column, unit string) {
	if at := strings.LastIndexByte(text, '('); at > 0 && strings.HasSuffix(text, ")") {
		return strings.TrimSpace(text[:at]), text[at:]
	}
	return text, ""
}

// count takes the amounts of a column, in the unit that its name tells, or a person.
func (p *payments) count(column int, said string) error {
	p.amount = column
	if p.unit, p.scale = unitIn(p.Columns[column] + " " + said); said != "" {
		if part, ok := new(big.Rat).SetString(strings.Trim(said, "() ")); ok { // 0.00000001
			if part.Sign() <= 0 || !part.Num().IsInt64() || part.Num().Int64() != 1 || !part.Denom().IsInt64() {
				return workload.Errorf(workload.Invalid, "%s is no part of a coin", said).Hint("write 0.00000001 where a coin has 100 million of them")
			}
			p.scale = part.Denom().Int64()
		}
		return nil
	}
	if p.unit == "" && p.scale == 1 && p.who.of.Name == "" && p.whole(column) {
		name := p.Columns[column]
		return workload.Errorf(workload.Invalid, "%s: %q has whole numbers alone: are they coins, or parts of them?", p.HeaderLocation(), name).
			Hint("--amount %s for satoshis, %s for other parts, or %s", tabular.ShellQuote(name+" (sats)"), tabular.ShellQuote(name+" (0.000000001)"), tabular.ShellQuote(name+" (coins)"))
	}
	return nil
}

// whole reports a column without any fraction and with large numbers, as wallets and pools
// write satoshis.
func (p *payments) whole(column int) bool {
	large := false
	for _, cells := range p.Rows {
		digits, sign := tabular.SplitAmount(tabular.Cell(cells, column))
		if sign != "" || strings.Contains(digits, ".") || strings.Contains(strings.ToLower(digits), "e-") || strings.Contains(digits, ",") && (digits[0] == '0' || !tabular.HasDigitGroups(digits)) {
			return false
		}
		large = large || len(strings.Trim(tabular.StripSeparators(digits), "-")) > 3
	}
	return large
}

// ticker is how a coin is called for short.
var ticker = pattern.New(`^[A-Z][A-Z0-9]{1,9}$`)

// isCoins reports a number, with the name of a coin or without, or one that a spreadsheet lost.
func isCoins(cell string) bool {
	digits, sign := tabular.SplitAmount(cell)
	word := strings.ToUpper(sign)
	return strings.HasPrefix(cell, "#") || tabular.IsDecimal(tabular.StripSeparators(digits)) && (sign == "" || ticker.MatchString(word) && !ofStates.MatchString(word))
}

// coins is the column that names the coin: of several the one with short names.
func (p *payments) coins() int {
	short := slices.IndexFunc(p.Columns, func(c string) bool {
		return coinName.MatchString(tabular.NormalizeWords(c)) && p.MostCells(p.column(c), ticker.MatchString)
	})
	if short >= 0 {
		return short
	}
	return p.named(coinName)
}

// otherNames are those that some exchanges and wallets give to coins.
var otherNames = map[string]string{"XBT": "BTC", "XXBT": "BTC", "BITCOIN": "BTC", "XLTC": "LTC", "LITECOIN": "LTC", "XDG": "DOGE", "XXDG": "DOGE", "DOGECOIN": "DOGE",
	"XETC": "ETC", "ETHEREUM CLASSIC": "ETC", "XXMR": "XMR", "MONERO": "XMR", "XZEC": "ZEC", "ZCASH": "ZEC", "KASPA": "KAS", "RAVENCOIN": "RVN", "BITCOIN CASH": "BCH", "BCHABC": "BCH"}

// writtenCoin is what a row, or its column, calls the coin.
func (p *payments) writtenCoin(i int) string {
	_, sign := tabular.SplitAmount(tabular.Cell(p.Rows[i], p.amount))
	beside, scale := unitIn(sign)
	if scale == 1 {
		beside = sign
	}
	return cmp.Or(strings.TrimSpace(tabular.Cell(p.Rows[i], p.coin)), beside, p.unit)
}

// coinOf is the coin of a row.
func (p *payments) coinOf(i int) (workload.CoinName, error) {
	coin := p.writtenCoin(i)
	if name := otherNames[strings.ToUpper(coin)]; name != "" && !strings.EqualFold(coin, p.ask.Coin) {
		coin = name
	}
	if coin != "" && !ticker.MatchString(strings.ToUpper(coin)) && !strings.EqualFold(coin, p.ask.Coin) {
		return "", workload.Errorf(workload.Invalid, "%s: expected the short name of a coin, such as BTC, and found %q", p.RowLocation(i), coin).Hint("correct the line, or pick rows with --where")
	}
	if written := p.writtenCoin(i); p.unit != "" && tabular.Cell(p.Rows[i], p.coin) == "" && !strings.EqualFold(written, p.unit) {
		return "", workload.Errorf(workload.Invalid, "%s: %q is not in %s, as its column says", p.RowLocation(i), tabular.Cell(p.Rows[i], p.amount), p.unit).Hint("correct the line")
	}
	if p.ask.Coin != "" && coin != "" && !strings.EqualFold(coin, p.ask.Coin) {
		return "", workload.Errorf(workload.Invalid, "%s is of %s, not of %s", p.RowLocation(i), coin, p.ask.Coin).Hint("leave --coin away, or pick rows with --where")
	}
	if coin = strings.ToUpper(cmp.Or(coin, p.ask.Coin)); coin == "" {
		return "", workload.Errorf(workload.Invalid, "%s: of which coin?", p.RowLocation(i)).Hint("--coin BTC, or --pool with the pool's name in the policy")
	}
	return workload.CoinName(coin), nil
}
