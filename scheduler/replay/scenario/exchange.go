package scenario

import (
	"cmp"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/format/tabular"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// exchange converts single amounts, such as a bid, into the accounting currency.
type exchange struct {
	ours string
	// One base costs micro millionths of quote. It is 0 unless --fx is a fixed rate.
	base, quote string
	micro       int64
}

func (x exchange) convert(amount int64, currency string) (int64, bool) {
	switch {
	case currency == x.ours:
		return amount, true
	case x.micro > 0 && currency == x.base:
		return workload.MulDiv(amount, x.micro, 1_000_000, workload.Down), true
	case x.micro > 0 && currency == x.quote:
		return workload.MulDiv(amount, 1_000_000, x.micro, workload.Down), true
	}
	return 0, false
}

// equation matches "1 EUR = 1.08 USD".
var equation = regexp.MustCompile(`^(?:1 *)?([A-Z]{3,5}) *= *([\d.]+) *([A-Z]{3,5})$`)

// readExchange reads --fx for the foreign currency among some prices.
func (l *loader) readExchange(prices ...series) error {
	l.fx = exchange{ours: l.currency}
	var foreign series
	for _, s := range prices {
		if s.Currency == "" || s.Currency == l.currency {
			continue
		}
		if foreign.Currency != "" && foreign.Currency != s.Currency {
			return workload.Errorf(workload.Invalid, "%s, %s and %s are three currencies, but --fx converts only between two", l.currency, foreign.Currency, s.Currency).Hint("give prices in two of them")
		}
		foreign = s
	}
	base, quote := cmp.Or(foreign.Currency, "USD"), l.currency
	if base == "USD" { // People quote a currency in dollars.
		base, quote = quote, base
	}
	text := strings.TrimSpace(l.FX)
	if text == "" && foreign.Currency == "" {
		return nil
	}
	if text == "" {
		return workload.Errorf(workload.Invalid, "%s is in %s, but the replay's currency is %s", foreign.source, foreign.Currency, l.currency).
			Hint("give --fx '1 %s = RATE %s', or --fx FILE with that rate by day", base, quote)
	}
	m := equation.FindStringSubmatch(text)
	if m != nil {
		base, text, quote = m[1], m[2], m[3]
	}
	pair := []string{base, quote}
	if base == quote || !slices.Contains(pair, l.currency) || !slices.Contains(pair, cmp.Or(foreign.Currency, base)) {
		return workload.Errorf(workload.Invalid, "--fx %s converts none of the prices into %s", l.FX, l.currency).Hint("name both currencies, as in --fx '1 EUR = 1.08 USD', or leave --fx out")
	}
	s, err := l.readRates(text, base, quote)
	if err != nil {
		return err
	}
	rate, _ := workload.ParseMicro(s.Points[0].Value) // A rate that is no number is 0, and so not plausible.
	if m == nil && config.PlausibleRate(rate, quote, base) != nil && config.PlausibleRate(rate, base, quote) == nil {
		base, quote = quote, base
	}
	if err := config.PlausibleRate(rate, quote, base); err != nil {
		return workload.Errorf(workload.Invalid, "--fx %s says %w", l.FX, err).Hint("write the rate so that it is above 1, as in --fx '1 USD = 150 JPY'")
	}
	l.put(config.Document{Kind: config.KindFeed, Name: fxFeed, Feed: &config.Feed{Currency: quote, Unit: base + "/" + quote}})
	l.given[fxFeed] = s
	if s.constant {
		l.fx.base, l.fx.quote, l.fx.micro = base, quote, rate
		l.note("1 %s = %s %s at all times (--fx)", base, text, quote)
	} else {
		l.note("%s: column %s is the price of 1 %s in %s, at first %s", s.source, s.Column, base, quote, s.Points[0].Value)
		l.noteSeries(s)
	}
	return nil
}

// readRates reads a fixed rate, or a file of rates between two currencies.
func (l *loader) readRates(text, base, quote string) (series, error) {
	s := series{name: fxFeed}
	if tabular.IsDecimal(text) {
		s.Points, s.constant, s.source = []tabular.Point{{Value: text}}, true, "--fx"
		return s, nil
	}
	path, column := SplitPart(text)
	if _, err := os.Stat(path); err != nil {
		return s, workload.Errorf(workload.Invalid, "--fx: %w", err).Hint("give a file, or a rate such as --fx '1 EUR = 1.08 USD'")
	}
	opts := tabular.Options{FeedSource: config.FeedSource{Column: column}, AnyCurrency: true, Converts: [][2]string{{base, quote}}}
	read, err := l.readSeries(path, opts)
	_, columns := tabular.Question(err)
	for _, currency := range []string{quote, base} { // A bank's file has a column for each currency.
		if slices.Contains(columns, currency) {
			opts.Column = currency
			read, err = l.readSeries(path, opts)
			break
		}
	}
	if key, _ := tabular.Question(err); err != nil && key == "" {
		return s, workload.Errorf(workload.Invalid, "%w", err).Hint("give --fx a file with the price of 1 %s in %s by day, or a fixed rate", base, quote)
	}
	s.Series, s.source, s.until = read, path, read.Until()
	return s, withOwnFlags(err, "--fx", path, "")
}
