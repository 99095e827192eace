package export

import (
	"cmp"
	"fmt"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/format/sheet"
	"github.com/sluice-project/sluice/workload"
)

// focusColumns are the mandatory columns of FOCUS 1.2.
var focusColumns = []string{"ProviderName", "BillingAccountId", "BillingAccountName", "BillingPeriodStart", "BillingPeriodEnd", "BillingCurrency", "ChargePeriodStart", "ChargePeriodEnd",
	"ChargeCategory", "ChargeClass", "ChargeDescription", "ServiceName", "BilledCost", "ContractedCost",
	"EffectiveCost", "ListCost", "PricingQuantity", "PricingUnit", "PublisherName", "InvoiceIssuerName", "ServiceCategory"}

// Focus defines one FOCUS report: the key that names the billed account, the service, the cost and the
// quantity. The category and unit use the terms of FOCUS.
type Focus struct {
	account, service, category, unit string
	cost                             func(booksRow) int64
	quantity                         func(booksRow) string
}

// Focuses are the reports that have charges, by name.
var Focuses = map[string]Focus{
	"tenants": {"tenant", "AI jobs", "Compute", "Hours", booksRow.GetTrainingRevenue,
		func(r booksRow) string { return Hours(r.GetDeviceMs()) }},
	"energy": {"site", "Electricity", "Other", "kWh", func(r booksRow) int64 { return r.GetEnergy() + r.GetPeakCharges() },
		func(r booksRow) string { return workload.Decimal(r.GetWh()*1000, 3) }},
}

// Rows returns the header and the charges for books that are grouped by the keys of By.
func (f Focus) Rows(m *sluicev1.Books) ([][]sheet.Cell, error) {
	rows := [][]sheet.Cell{sheet.Row(focusColumns...)}
	for _, row := range m.GetRows() {
		if f.cost(row) == 0 {
			continue
		}
		month, of := row.GetKeys()["month"], row.GetKeys()["corrects"]
		class, quantity, unit := "", f.quantity(row), f.unit
		if of != "" { // A correction's cost is not a quantity times a price.
			class, quantity, unit = "Correction", "", ""
		}
		billed, err := monthBounds(month)
		if err != nil {
			return nil, err
		}
		charged, err := monthBounds(cmp.Or(of, month))
		if err != nil {
			return nil, err
		}
		account, cost := cmp.Or(row.GetKeys()[f.account], "none"), sheet.Cell{Text: workload.Decimal(f.cost(row), 6), Number: true}
		provider := cmp.Or(row.GetKeys()["entity"], "Sluice")
		if f.account == "site" {
			provider = "Energy supplier of " + account
		}
		cells := sheet.Row(provider, account, account, billed[0], billed[1], m.GetCurrency(), charged[0], charged[1],
			"Usage", class, f.service+" of "+account+", "+cmp.Or(of, month), f.service)
		cells = append(cells, cost, cost, cost, cost, sheet.Cell{Text: quantity, Number: quantity != ""})
		cells = append(cells, sheet.Row(unit, provider, provider, f.category)...)
		rows = append(rows, cells)
	}
	return rows, nil
}

// monthBounds returns the start of a month and the start of the next.
func monthBounds(month string) ([2]string, error) {
	begin, err := time.Parse("2006-01", month)
	if err != nil {
		return [2]string{}, fmt.Errorf("the server's month %q: %w", month, err)
	}
	return [2]string{begin.Format(time.RFC3339), begin.AddDate(0, 1, 0).Format(time.RFC3339)}, nil
}

// By returns the keys by which the books must be grouped for Rows.
func (f Focus) By() []string { return []string{"month", "corrects", "entity", f.account} }
