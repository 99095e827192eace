package feed

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// publisher is what the makers of a table say of it elsewhere, in their documents,
// and not in the table: in which zone its times are, whether they end an interval,
// and what its prices count.
type publisher struct {
	name string
	// has is by which columns a table is known, in lower case and any order: whole
	// names between bars, or parts of names.
	has   []string
	zone  string
	times string            // end; short end: where an interval is shorter than an hour
	dates string            // as in a source
	units map[string]string // of columns, in lower case and without blanks; *: of all others
	base  string            // of a central bank: the currency of which 1 costs what its columns say
}

var publishers = []publisher{
	{name: "SMARD", has: []string{"|datum von|", "|datum bis|", "€/mwh"}, zone: "Europe/Berlin"},
	{name: "SMARD", has: []string{"|datum|", "|anfang|", "€/mwh"}, zone: "Europe/Berlin"},
	{name: "SMARD", has: []string{"|start date|", "|end date|", "resolutions"}, zone: "Europe/Berlin"},
	{name: "SMARD", has: []string{"|date|", "|start|", "resolutions"}, zone: "Europe/Berlin"},
	{name: "ENTSO-E", has: []string{"|mtu ("}, dates: "day-first"},
	{name: "ERCOT", has: []string{"|deliverydate|", "|settlementpoint"}, zone: "America/Chicago", times: "end", dates: "month-first", units: map[string]string{"settlementpointprice": "USD/MWh"}},
	{name: "ERCOT", has: []string{"|delivery date|", "|settlement point"}, zone: "America/Chicago", times: "end", dates: "month-first", units: map[string]string{"settlementpointprice": "USD/MWh"}},
	{name: "ERCOT", has: []string{"|deliverydate|", "|hourending|", "|lmp|"}, zone: "America/Chicago", times: "end", dates: "month-first", units: map[string]string{"lmp": "USD/MWh"}},
	{name: "ERCOT", has: []string{"|scedtimestamp|"}, zone: "America/Chicago", dates: "month-first", units: map[string]string{"lmp": "USD/MWh"}},
	{name: "NYISO", has: []string{"|time stamp|", "|ptid|", "|lbmp"}, zone: "America/New_York", times: "short end", dates: "month-first"},
	{name: "AEMO", has: []string{"|settlementdate|", "|rrp|"}, zone: "Australia/Brisbane", times: "end", units: map[string]string{"rrp": "AUD/MWh"}},
	{name: "PJM", has: []string{"|datetime_beginning_"}, dates: "month-first", units: map[string]string{"total_lmp_da": "USD/MWh", "total_lmp_rt": "USD/MWh"}},
	{name: "CAISO", has: []string{"|intervalstarttime_gmt|", "|lmp_type|"}, units: map[string]string{"mw": "USD/MWh", "prc": "USD/MWh", "lmp_prc": "USD/MWh"}},
	{name: "AESO", has: []string{"|date (he)|", "|price ($)|"}, zone: "America/Edmonton", times: "end", dates: "month-first", units: map[string]string{"price($)": "CAD/MWh"}},
	{name: "SPP", has: []string{"|gmtintervalend|", "|settlement location|"}, dates: "month-first", units: map[string]string{"lmp": "USD/MWh"}},
	{name: "MISO", has: []string{"|node|", "|type|", "|value|", "|hour|", "|date|"}, zone: "Etc/GMT+5", times: "end", dates: "month-first", units: map[string]string{"value": "USD/MWh"}},
	{name: "OMIE", has: []string{"|period|", "|portugal [eur/mwh]|spain [eur/mwh]|"}, zone: "Europe/Madrid", times: "end"},
	{name: "GME", has: []string{"|data|", "|mercato|", "|pun|"}, zone: "Europe/Rome", times: "end", units: map[string]string{"*": "EUR/MWh"}},
	{name: "ComEd", has: []string{"|millisutc|", "|price|"}, units: map[string]string{"price": "\u00a2/kWh"}},
	{name: "the ECB", has: []string{"|date|", "|usd|", "|jpy|", "|czk|", "|dkk|"}, zone: "Europe/Berlin", base: "EUR"},
	// Also in Siberia the market counts its hours by the clocks of Moscow.
	{name: "ATS", has: []string{"|час|", "равновесн"}, zone: "Europe/Moscow", dates: "day-first"},
	{name: "Octopus Energy", has: []string{"|value_exc_vat|"}, units: map[string]string{"value_exc_vat": "pence/kWh", "value_inc_vat": "pence/kWh"}},
	{name: "Nord Pool", has: []string{"|deliverystart|", "|entryperarea."}, units: map[string]string{"entryperarea": "/MWh"}},
	{name: "Tibber", has: []string{"|startsat|", "|total|"}, units: map[string]string{"total": "/kWh", "energy": "/kWh", "tax": "/kWh"}},
}

// publisherOf knows a table by its columns; nil where it does not.
func publisherOf(columns []string) *publisher {
	joined := strings.ToLower("|" + strings.Join(columns, "|") + "|")
	i := slices.IndexFunc(publishers, func(p publisher) bool {
		own := p.base != "" && strings.Contains(joined, "|"+strings.ToLower(p.base)+"|") // no bank lists its own currency
		return !own && !slices.ContainsFunc(p.has, func(part string) bool { return !strings.Contains(joined, part) })
	})
	if i < 0 {
		return nil
	}
	return &publishers[i]
}

// unit is what a column counts by its publisher's documents. One that begins with a
// slash lacks the currency, which then stands beside the rows.
func (p *publisher) unit(column string) string {
	if p == nil {
		return ""
	}
	return cmp.Or(p.named(column), p.units["*"])
}

// named is the unit of a column that its publisher's documents name.
func (p *publisher) named(column string) string {
	if p == nil {
		return ""
	}
	name := strings.ReplaceAll(strings.ToLower(column), " ", "")
	first, _, _ := strings.Cut(name, ".")
	return cmp.Or(p.units[name], p.units[strings.TrimRight(first, "$-")])
}

// rateOf refuses a central bank's rate for a pair that it is not of.
func (t *table) rateOf(column string, converts [][2]string) error {
	bank := publisherOf(t.columns)
	if bank == nil || bank.base == "" {
		return nil
	}
	t.note("%s gives how many %s 1 %s costs", bank.name, column, bank.base)
	for _, pair := range converts {
		if pair != [2]string{bank.base, column} && pair != [2]string{column, bank.base} {
			return workload.Errorf(workload.Invalid, "%s: column %q is the price of 1 %s, and does not convert %s into %s", t.head(), column, bank.base, pair[0], pair[1]).
				Hint("take two steps: a Feed with column: %[1]s, currency: %[1]s, unit: %[2]s/%[1]s, whose via names a Feed with column: %[3]s", pair[0], bank.base, pair[1])
		}
	}
	return nil
}
