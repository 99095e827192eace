package api

import (
	"context"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/books"
	"github.com/sluice-project/sluice/scheduler/incident"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

func (o *operator) GetBridge(ctx context.Context, req *sluicev1.GetBridgeRequest) (*sluicev1.Bridge, error) {
	v := o.core.View()
	kept, err := o.books()
	if err != nil {
		return nil, err
	}
	where, err := parseConditions(req.GetWhere())
	if err != nil {
		return nil, err
	}
	var days [2][2]date // the earlier period, and the later
	if days[1][0], days[1][1], err = o.dateRange(v, req.GetFrom(), req.GetTo()); err != nil {
		return nil, err
	}
	if today := date(kept.Until().Time().UTC().Truncate(24 * time.Hour)); days[1][0].number() <= today.number() && today.number() < days[1][1].number() {
		days[1][1] = today // the days to come have nothing to compare
	}
	days[0] = periodBefore(days[1])
	if req.GetAgainstFrom()+req.GetAgainstTo() != "" {
		if days[0][0], days[0][1], err = o.dateRange(v, req.GetAgainstFrom(), req.GetAgainstTo()); err != nil {
			return nil, err
		}
	}
	m := &sluicev1.Bridge{AgainstFrom: days[0][0].String(), AgainstTo: days[0][1].String(), From: days[1][0].String(), To: days[1][1].String(), Currency: v.Policy.Cluster().Currency}
	var questions [2]books.Question
	for i, d := range days {
		questions[i] = books.Question{From: d[0].number(), To: d[1].number(), Where: where}
	}
	b, err := kept.Bridge(ctx, questions[0], questions[1])
	m.Before, m.After = &sluicev1.BooksRow{}, &sluicev1.BooksRow{}
	for i, total := range []*sluicev1.BooksRow{m.Before, m.After} {
		for _, r := range b.Rows[i] {
			addRow(total, booksRow(nil, r))
		}
	}
	for _, s := range b.Steps {
		m.Steps = append(m.Steps, &sluicev1.BridgeStep{Cause: s.Cause, Text: s.Text, Amount: int64(s.Amount)})
	}
	return m, err
}

// periodBefore is what people compare days with. Days from the first of a month on, more than a
// week of them, go against the same days of the months before; others against as many days before.
func periodBefore(days [2]date) [2]date {
	first, last := time.Time(days[0]), time.Time(days[1])
	n := int((last.Unix()-first.Unix())/86400) + 1
	if first.Day() != 1 || n <= 7 {
		return [2]date{date(first.AddDate(0, 0, -n)), date(first.AddDate(0, 0, -1))}
	}
	months := 12*(last.Year()-first.Year()) + int(last.Month()-first.Month()) + 1
	end := first.AddDate(0, 0, -1)
	if last.AddDate(0, 0, 1).Day() != 1 && last.Day() < end.Day() {
		end = end.AddDate(0, 0, last.Day()-end.Day())
	}
	return [2]date{date(first.AddDate(0, -months, 0)), date(end)}
}

func (o *operator) GetTenantCosts(ctx context.Context, req *sluicev1.GetTenantCostsRequest) (*sluicev1.TenantCosts, error) {
	v := o.core.View()
	kept, err := o.books()
	if err != nil {
		return nil, err
	}
	from, to, err := o.dateRange(v, req.GetFrom(), req.GetTo())
	if err != nil {
		return nil, err
	}
	q := books.Question{From: from.number(), To: to.number(), Where: map[books.Key]string{}}
	if req.GetSite() != "" {
		q.Where["site"] = req.GetSite()
	}
	costs, unpriced, err := kept.FullCosts(ctx, q)
	m := &sluicev1.TenantCosts{From: from.String(), To: to.String(), Currency: v.Policy.Cluster().Currency, Total: &sluicev1.TenantCost{}, UnpricedWh: unpriced}
	for _, c := range costs {
		row := &sluicev1.TenantCost{Tenant: c.Tenant, Use: c.Use}
		for _, to := range []*sluicev1.TenantCost{row, m.Total} {
			to.DeviceMs, to.Revenue = to.DeviceMs+c.DeviceMillis, to.Revenue+int64(c.Revenue)
			to.Energy, to.Idle, to.PeakCharges = to.Energy+int64(c.Energy), to.Idle+int64(c.Idle), to.PeakCharges+int64(c.Peaks)
			to.Cost = to.Energy + to.Idle + to.PeakCharges
			to.Margin = to.Revenue - to.Cost
		}
		m.Rows = append(m.Rows, row)
	}
	return m, err
}

// spending gathers the input of the alerts on costs and budgets.
func (o *operator) spending(ctx context.Context, v *state.View, now, wall workload.Instant) (s incident.Spending) {
	for _, b := range budgets(v, now, wall) {
		s.Budgets = append(s.Budgets, incident.Budget{Tenant: workload.TenantName(b.GetTenant()), Amount: workload.Money(b.GetAmount()), Spent: workload.Money(b.GetSpent())})
	}
	if kept := o.core.Books(); kept != nil {
		days, _ := kept.Unusual(ctx) // books that cannot be read are told of where they are kept
		for _, d := range days {
			s.Unusual = append(s.Unusual, incident.UnusualCost(d))
		}
	}
	return s
}
