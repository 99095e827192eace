package main

import (
	"context"
	"fmt"
	"time"

	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// focusHeads are the mandatory columns of FOCUS 1.2.
var focusHeads = []string{"ProviderName", "BillingAccountId", "BillingAccountName", "BillingPeriodStart", "BillingPeriodEnd", "BillingCurrency", "ChargePeriodStart", "ChargePeriodEnd",
	"ChargeCategory", "ChargeClass", "ChargeDescription", "ServiceName", "BilledCost", "ContractedCost",
	"EffectiveCost", "ListCost", "PricingQuantity", "PricingUnit", "PublisherName", "InvoiceIssuerName", "ServiceCategory"}

// focusForm says whose charges a report has: what its rows are told apart by, who is
// billed, for what, how much, and by which quantity. Category and unit are words of FOCUS.
type focusForm struct {
	account, service, category, unit string
	cost                             func(booksRow) int64
	quantity                         func(booksRow) string
}

var focusForms = map[string]focusForm{
	"tenants": {"tenant", "AI jobs", "Compute", "Hours", booksRow.GetTrainingRevenue,
		func(r booksRow) string { return hoursText(r.GetDeviceMs()) }},
	"energy": {"site", "Electricity", "Other", "kWh", func(r booksRow) int64 { return r.GetEnergy() + r.GetPeakCharges() },
		func(r booksRow) string { return workload.Decimal(r.GetWh()*1000, 3) }},
}

// showFocus writes the charges of months, one line for each account. What corrects a month
// that was closed is a Correction of that month, billed in its own.
func (a *app) showFocus(ctx context.Context, c *client.Client, r report, req *sluicev1.GetBooksRequest) error {
	f, has := focusForms[r.name]
	if !has {
		return usagef("-o focus is for the reports tenants and energy, which have charges")
	}
	req.By = []string{"month", "corrects", "entity", f.account}
	req.Where = realUnless(req.Where)
	m, err := c.GetBooks(ctx, req)
	if err != nil {
		return err
	}
	if err := priced(m); err != nil {
		return err
	}
	rows, err := f.rows(m)
	if err != nil {
		return err
	}
	return writeCSV(a.out, rows)
}

func (f focusForm) rows(m *sluicev1.Books) ([][]sheetCell, error) {
	rows := make([][]sheetCell, 1)
	for _, h := range focusHeads {
		rows[0] = append(rows[0], sheetCell{text: h})
	}
	for _, row := range m.GetRows() {
		if f.cost(row) == 0 {
			continue
		}
		month, of := row.GetKeys()["month"], row.GetKeys()["corrects"]
		class, quantity, unit := "", f.quantity(row), f.unit
		if of != "" { // its cost is no product of a quantity and a price
			class, quantity, unit = "Correction", "", ""
		}
		billed, err := monthEnds(month)
		if err != nil {
			return nil, err
		}
		charged, err := monthEnds(first(of, month))
		if err != nil {
			return nil, err
		}
		account, cost := first(row.GetKeys()[f.account], "none"), sheetCell{workload.Decimal(f.cost(row), 6), true}
		provider := first(row.GetKeys()["entity"], "Sluice")
		if f.account == "site" {
			provider = "Energy supplier of " + account
		}
		var cells []sheetCell
		for _, text := range []string{provider, account, account, billed[0], billed[1], m.GetCurrency(), charged[0], charged[1],
			"Usage", class, f.service + " of " + account + ", " + first(of, month), f.service} {
			cells = append(cells, sheetCell{text: text})
		}
		cells = append(cells, cost, cost, cost, cost, sheetCell{quantity, quantity != ""})
		for _, text := range []string{unit, provider, provider, f.category} {
			cells = append(cells, sheetCell{text: text})
		}
		rows = append(rows, cells)
	}
	return rows, nil
}

// monthEnds are the first moment of a month, and the first after it.
func monthEnds(month string) ([2]string, error) {
	begin, err := time.Parse("2006-01", month)
	if err != nil {
		return [2]string{}, fmt.Errorf("the server's month %q: %w", month, err)
	}
	return [2]string{begin.Format(time.RFC3339), begin.AddDate(0, 1, 0).Format(time.RFC3339)}, nil
}
