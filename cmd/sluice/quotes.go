package main

import (
	"fmt"
	"math/big"
	"strings"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// quoteWords describes a feed's value, with its original currency and its age.
func quoteWords(q *sluicev1.Quote, currency string) string {
	format := func(value, scale int64, exact, currency string) string {
		switch q.GetUnit() {
		case "micro_per_kwh":
			return workload.Decimal(value, 4) + " " + currency + "/kWh"
		case "micro_per_hour":
			unit := first(q.GetHashUnit(), "MH") // Older servers name none.
			perDay := workload.Hashprice{MicroPerHour: value, Scale: uint8(scale)}.PerDay(unit)
			return workload.FormatPrice(perDay) + " " + currency + "/" + unit + "/day"
		case "difficulty":
			return "difficulty " + first(exact, fmt.Sprint(value))
		case "micro_coins":
			return workload.Digits(workload.ExactOr(exact, value), 7) + " coins a block"
		}
		return workload.FormatPrice(workload.ExactOr(exact, value)) + " " + currency
	}
	amount := format(q.GetValue(), q.GetScale(), q.GetExact(), first(q.GetCurrency(), currency))
	if c := q.GetConverted(); c != nil {
		ours, theirs := q.GetCurrency(), c.GetCurrency()
		if c.GetPerOurs() {
			ours, theirs = theirs, ours
		}
		original := format(c.GetValue(), c.GetScale(), c.GetExact(), c.GetCurrency())
		rate := workload.FormatPrice(workload.ExactOr(c.GetExactRate(), c.GetRateMicro()))
		amount += fmt.Sprintf(" = %s at 1 %s = %s %s (%s, %s old)", original, theirs, rate, ours, c.GetFeed(), span(max(0, q.GetAtMs()+q.GetAgeMs()-c.GetAtMs())))
	}
	stale := ""
	if q.GetStale() {
		stale = "  STALE"
	}
	return fmt.Sprintf("%s  %s  %s old%s", q.GetFeed(), amount, span(q.GetAgeMs()), stale)
}

// addHashprices adds a line for what each coin's work earns.
func (l *lines) addHashprices(list []*sluicev1.CoinHashprice) {
	for _, h := range list {
		coins := strings.Join(append([]string{h.GetCoin()}, h.GetMerged()...), " + ")
		perDay, known := new(big.Rat).SetString(h.GetDecimal())
		switch {
		case !known:
			l.add("coin", "%s  %s  hashprice not known", coins, h.GetAlgorithm())
		case h.GetHeldUntilMs() != 0:
			l.add("coin", "%s  %s  %s %s  STALE: decisions go by it until %s", coins, h.GetAlgorithm(), workload.FormatPrice(perDay), h.GetUnit(), l.a.at(h.GetHeldUntilMs()))
		default:
			l.add("coin", "%s  %s  %s %s", coins, h.GetAlgorithm(), workload.FormatPrice(perDay), h.GetUnit())
		}
	}
}

// lotPrice shows the price of a payment's coin: in cents, or with four digits where it is below 1.
func lotPrice(p *sluicev1.Payment) string {
	switch {
	case !p.GetPriced():
		return dash("")
	case p.GetPrice() >= int64(workload.One):
		return workload.Decimal(p.GetPrice(), 2)
	}
	return workload.FormatPrice(workload.ExactOr(p.GetPriceExact(), p.GetPrice()))
}
