package config

import (
	"fmt"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// ValueCurrency returns the currency of a feed's value: its Currency, or else the first part of its unit. It
// returns "" if neither names one.
func (f *Feed) ValueCurrency() string {
	if before, _, _ := strings.Cut(f.Unit, "/"); f.Currency == "" && workload.ValidCurrency(before) {
		return before
	}
	return f.Currency
}

// Foreign is the currency from which a feed's number has to be converted, or "".
func (s *Set) Foreign(f *Feed) string {
	if money := f.ValueCurrency(); f.FX != "" && money != s.Cluster().Currency {
		return money
	}
	return ""
}

// Pair splits the unit of an exchange rate into its two currencies.
func Pair(unit string) (a, b string, ok bool) {
	a, b, ok = strings.Cut(unit, "/")
	return a, b, ok && workload.ValidCurrency(a) && workload.ValidCurrency(b)
}

// Exchange checks that a feed can convert the currency theirs into ours. inverse is true if its value
// is the price of one unit of ours in theirs. EUR/USD means dollars per euro to traders and the
// opposite to physicists, so the feed's currency decides, never the order of the pair.
func (f *Feed) Exchange(theirs, ours string) (inverse bool, err error) {
	a, b, pair := Pair(f.Unit)
	switch {
	case f.FX != "":
		return false, workload.Errorf(workload.Invalid, "sets fx itself, so it cannot be used as an exchange rate").Hint("for a two-step rate, set unit to the currency pair, and use via: %s instead of fx", f.FX)
	case f.Unit != "" && !pair:
		return false, workload.Errorf(workload.Invalid, "gives %s, which is not an exchange rate", f.Unit).Hint("write unit: %s/%s and currency: %s in that Feed", ours, theirs, ours)
	case pair && (a != theirs || b != ours) && (a != ours || b != theirs):
		return false, workload.Errorf(workload.Invalid, "gives %s, which does not convert %s into %s", f.Unit, theirs, ours).
			Hint("name a feed with both currencies, or let via name the feed with the second step")
	case f.Currency == ours:
		return false, nil
	case f.Currency == theirs:
		return true, nil
	case f.Currency == "":
		return false, workload.Errorf(workload.Invalid, "does not specify the currency of its value").
			Hint("write currency: %s in that Feed if the number is the price of 1 %s, or currency: %s if it is the price of 1 %s", ours, theirs, theirs, ours)
	}
	return false, workload.Errorf(workload.Invalid, "is in %s, which is neither %s nor %s", f.Currency, theirs, ours)
}

// Leg is one step of an exchange, from one currency to another, by a feed. The feed's number is
// what 1 of From costs in To or, Inverse, what 1 of To costs in From.
type Leg struct {
	Feed, From, To string
	Inverse        bool
}

// Plausible returns an error if the feed's value, in millionths, cannot be right.
func (l Leg) Plausible(micro int64) error {
	if l.Inverse {
		return PlausibleRate(micro, l.From, l.To)
	}
	return PlausibleRate(micro, l.To, l.From)
}

// Legs are the one or two steps by which a feed converts money into the accounting currency.
func (s *Set) Legs(name, theirs string) ([]Leg, error) {
	f, ours := s.Feed(name), s.Cluster().Currency
	if f == nil {
		return nil, workload.Errorf(workload.Invalid, "there is no Feed named %q to convert %s", name, theirs)
	}
	legs := []Leg{{Feed: name, From: theirs, To: ours}}
	if a, b, pair := Pair(f.Unit); f.Via != "" && pair && (a == theirs || b == theirs) && a != ours && b != ours {
		if a == theirs {
			a = b
		}
		legs = []Leg{{Feed: name, From: theirs, To: a}, {Feed: f.Via, From: a, To: ours}}
	}
	for i, l := range legs {
		rate := s.Feed(l.Feed)
		if rate == nil {
			return nil, workload.Errorf(workload.Invalid, "there is no Feed named %q to convert %s", l.Feed, l.From)
		}
		var err error
		if legs[i].Inverse, err = rate.Exchange(l.From, l.To); err != nil {
			return nil, workload.Errorf(workload.Invalid, "%q %w", l.Feed, err)
		}
	}
	return legs, nil
}

// exchange checks that a feed can convert money into the accounting currency.
func (v *validator) exchange(money, name string) {
	if money == v.currency {
		return // There is nothing to convert.
	}
	if money == "" {
		v.bad("currency", "is missing: fx %q converts prices, but their currency is not given", name)
		return
	}
	legs, err := v.set.Legs(name, money)
	if err != nil {
		v.issues = append(v.issues, Issue{Document: v.key, Path: "fx", Text: err.Error(), Next: workload.NextOf(err)})
	}
	for _, l := range legs {
		sources := v.set.Feed(l.Feed).Sources
		if len(sources) == 0 || sources[0].Value == "" {
			continue // The value is checked when it is read.
		}
		micro, err := workload.ParseMicro(sources[0].Value)
		if err == nil {
			err = l.Plausible(micro)
		}
		if err != nil {
			v.issues = append(v.issues, Issue{Document: v.key, Path: "fx", Text: fmt.Sprintf("%q says %s", l.Feed, err), Next: workload.NextOf(err)})
		}
	}
}

// checkVia checks a feed's via.
func (v *validator) checkVia(f *Feed) {
	a, b, pair := Pair(f.Unit)
	switch {
	case f.Via == "" || !v.refers("via", KindFeed, f.Via):
	case !pair:
		v.bad("via", "needs the pair of this rate as its unit, such as EUR/GBP")
	case a == v.currency || b == v.currency:
		v.bad("via", "is not needed: %s has the currency of the cluster", f.Unit)
	case v.set.Feed(f.Via).Via != "":
		v.bad("via", "%q has a via itself: a rate has two steps at most", f.Via)
	}
}

// magnitudes are the powers of ten nearest to what a unit of a currency is worth in
// US dollars: enough to notice a rate that is upside down.
var magnitudes = map[string]int{
	"USD": 0, "EUR": 0, "GBP": 0, "CHF": 0, "AUD": 0, "CAD": 0, "NZD": 0, "SGD": 0, "BGN": 0,
	"CNY": -1, "HKD": -1, "DKK": -1, "SEK": -1, "NOK": -1, "PLN": -1, "RON": -1, "CZK": -1, "BRL": -1, "MXN": -1, "ZAR": -1, "AED": -1, "SAR": -1, "MYR": -1, "ILS": -1,
	"JPY": -2, "INR": -2, "RUB": -2, "UAH": -2, "THB": -2, "PHP": -2, "ISK": -2, "KRW": -3, "HUF": -3, "KZT": -3, "IDR": -4, "VND": -4,
	"ETH": 3, "BTC": 5,
}

// Magnitude returns the power of ten nearest to a currency's worth in US dollars, if it is known.
func Magnitude(currency string) (int, bool) {
	n, known := magnitudes[currency]
	return n, known
}

// minRate is the smallest exchange rate, in millionths, that has enough digits for accounting.
const minRate = 1000

// PlausibleRate refuses a rate that cannot be right: micro millionths of one currency
// for one unit of another.
func PlausibleRate(micro int64, money, of string) error {
	text := "1 " + of + " for " + workload.Decimal(micro, 6) + " " + money
	if micro <= 0 {
		return workload.Errorf(workload.Invalid, "%s, which is not an exchange rate", text)
	}
	m, known1 := magnitudes[money]
	n, known2 := magnitudes[of]
	if known1 && known2 {
		const off = 30 // This factor allows half a power of ten for each currency, plus years of drift.
		usual := int64(1)
		for range 6 + n - m {
			usual *= 10
		}
		if micro/off > usual || micro < usual/off {
			return workload.Errorf(workload.Invalid, "%s, which is not plausible", text).Hint("if that is the price of 1 %s in %s, write currency: %s", money, of, of)
		}
	}
	if micro < minRate {
		return workload.Errorf(workload.Invalid, "%s, which has too few digits for an accurate conversion", text).Hint("name a feed that says how many %s 1 %s costs", of, money)
	}
	return nil
}
