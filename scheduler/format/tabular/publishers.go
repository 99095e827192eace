package tabular

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// Publisher holds what a publisher's documentation says and its files do not: the zone of the times, whether
// they end an interval, and the units of the prices.
type Publisher struct {
	Name string // Notes call the publisher by this name.
	// Signature identifies the publisher's tables. Each entry must occur in the lower-case column names,
	// joined by bars.
	Signature []string
	Zone      string            // Times without a zone are in this one.
	times     string            // It is "end" if times end intervals, and "short end" if only those below an hour do.
	dates     string            // It is "day-first" or "month-first".
	units     map[string]string // Keys are column names in lower case without blanks, or * for all others.
	base      string            // For a central bank, this is the base currency of its exchange rates.
}

var publishers = []Publisher{
	{Name: "SMARD", Signature: []string{"|datum von|", "|datum bis|", "€/mwh"}, Zone: "Europe/Berlin"},
	{Name: "SMARD", Signature: []string{"|datum|", "|anfang|", "€/mwh"}, Zone: "Europe/Berlin"},
	{Name: "SMARD", Signature: []string{"|start date|", "|end date|", "resolutions"}, Zone: "Europe/Berlin"},
	{Name: "SMARD", Signature: []string{"|date|", "|start|", "resolutions"}, Zone: "Europe/Berlin"},
	{Name: "ENTSO-E", Signature: []string{"|mtu ("}, dates: "day-first"},
	{Name: "ERCOT", Signature: []string{"|deliverydate|", "|settlementpoint"}, Zone: "America/Chicago", times: "end", dates: "month-first", units: map[string]string{"settlementpointprice": "USD/MWh"}},
	{Name: "ERCOT", Signature: []string{"|delivery date|", "|settlement point"}, Zone: "America/Chicago", times: "end", dates: "month-first", units: map[string]string{"settlementpointprice": "USD/MWh"}},
	{Name: "ERCOT", Signature: []string{"|deliverydate|", "|hourending|", "|lmp|"}, Zone: "America/Chicago", times: "end", dates: "month-first", units: map[string]string{"lmp": "USD/MWh"}},
	{Name: "ERCOT", Signature: []string{"|scedtimestamp|"}, Zone: "America/Chicago", dates: "month-first", units: map[string]string{"lmp": "USD/MWh"}},
	{Name: "NYISO", Signature: []string{"|time stamp|", "|ptid|", "|lbmp"}, Zone: "America/New_York", times: "short end", dates: "month-first"},
	{Name: "AEMO", Signature: []string{"|settlementdate|", "|rrp|"}, Zone: "Australia/Brisbane", times: "end", units: map[string]string{"rrp": "AUD/MWh"}},
	{Name: "PJM", Signature: []string{"|datetime_beginning_"}, dates: "month-first", units: map[string]string{"total_lmp_da": "USD/MWh", "total_lmp_rt": "USD/MWh"}},
	{Name: "CAISO", Signature: []string{"|intervalstarttime_gmt|", "|lmp_type|"}, units: map[string]string{"mw": "USD/MWh", "prc": "USD/MWh", "lmp_prc": "USD/MWh"}},
	{Name: "AESO", Signature: []string{"|date (he)|", "|price ($)|"}, Zone: "America/Edmonton", times: "end", dates: "month-first", units: map[string]string{"price($)": "CAD/MWh"}},
	{Name: "SPP", Signature: []string{"|gmtintervalend|", "|settlement location|"}, dates: "month-first", units: map[string]string{"lmp": "USD/MWh"}},
	{Name: "MISO", Signature: []string{"|node|", "|type|", "|value|", "|hour|", "|date|"}, Zone: "Etc/GMT+5", times: "end", dates: "month-first", units: map[string]string{"value": "USD/MWh"}},
	{Name: "OMIE", Signature: []string{"|period|", "|portugal [eur/mwh]|spain [eur/mwh]|"}, Zone: "Europe/Madrid", times: "end"},
	{Name: "GME", Signature: []string{"|data|", "|mercato|", "|pun|"}, Zone: "Europe/Rome", times: "end", units: map[string]string{"*": "EUR/MWh"}},
	{Name: "ComEd", Signature: []string{"|millisutc|", "|price|"}, units: map[string]string{"price": "\u00a2/kWh"}},
	{Name: "the ECB", Signature: []string{"|date|", "|usd|", "|jpy|", "|czk|", "|dkk|"}, Zone: "Europe/Berlin", base: "EUR"},
	// This market uses Moscow time, even in Siberia.
	{Name: "ATS", Signature: []string{"|час|", "равновесн"}, Zone: "Europe/Moscow", dates: "day-first"},
	{Name: "Octopus Energy", Signature: []string{"|value_exc_vat|"}, units: map[string]string{"value_exc_vat": "pence/kWh", "value_inc_vat": "pence/kWh"}},
	{Name: "Nord Pool", Signature: []string{"|deliverystart|", "|entryperarea."}, units: map[string]string{"entryperarea": "/MWh"}},
	{Name: "Tibber", Signature: []string{"|startsat|", "|total|"}, units: map[string]string{"total": "/kWh", "energy": "/kWh", "tax": "/kWh"}},
}

// publisherOf recognises a table's publisher by its columns. It returns nil if it knows none.
func publisherOf(columns []string) *Publisher {
	joined := strings.ToLower("|" + strings.Join(columns, "|") + "|")
	i := slices.IndexFunc(publishers, func(p Publisher) bool {
		own := p.base != "" && strings.Contains(joined, "|"+strings.ToLower(p.base)+"|") // No bank lists its own currency.
		return !own && !slices.ContainsFunc(p.Signature, func(part string) bool { return !strings.Contains(joined, part) })
	})
	if i < 0 {
		return nil
	}
	return &publishers[i]
}

// unit returns the unit that the publisher documents for a column, or "". A unit such as "/MWh" lacks its currency,
// which the file then states.
func (p *Publisher) unit(column string) string {
	if p == nil {
		return ""
	}
	return cmp.Or(p.namedUnit(column), p.units["*"])
}

// namedUnit returns the unit that is documented for this very column, without the fallback for all others.
func (p *Publisher) namedUnit(column string) string {
	if p == nil {
		return ""
	}
	name := strings.ReplaceAll(strings.ToLower(column), " ", "")
	first, _, _ := strings.Cut(name, ".")
	return cmp.Or(p.units[name], p.units[strings.TrimRight(first, "$-")])
}

// checkExchangeRate refuses a central bank's rate if it is used to convert another pair of currencies.
func (t *Table) checkExchangeRate(column string, converts [][2]string) error {
	bank := publisherOf(t.Columns)
	if bank == nil || bank.base == "" {
		return nil
	}
	t.AddNote("%s gives how many %s 1 %s costs", bank.Name, column, bank.base)
	for _, pair := range converts {
		if pair != [2]string{bank.base, column} && pair != [2]string{column, bank.base} {
			return workload.Errorf(workload.Invalid, "%s: column %q is the price of 1 %s, and does not convert %s into %s", t.HeaderLocation(), column, bank.base, pair[0], pair[1]).
				Hint("convert in two steps: a Feed with column: %[1]s, currency: %[1]s, unit: %[2]s/%[1]s, whose via names a Feed with column: %[3]s", pair[0], bank.base, pair[1])
		}
	}
	return nil
}
