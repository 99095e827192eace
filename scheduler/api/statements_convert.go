package api

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/revenue"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/store/books"
	"github.com/sluice-project/sluice/workload"
)

// perKWh is the number of watt-milliseconds in a kWh.
const perKWh = 1000 * workload.HourMillis

func statementsOf(v *state.View, book *ledger.Book, month int, tenants []workload.TenantName) (all []*sluicev1.Statement) {
	days, internal := v.DaysOfCharges(book, month, tenants), v.InternalTenants(month)
	for _, tenant := range tenants {
		st := v.Statements[month][tenant]
		m := &sluicev1.Statement{Tenant: string(tenant), TotalMicro: int64(st.Total()), Reasons: st.Reasons}
		m.Internal = slices.Contains(internal, tenant)
		for i, c := range st.Charges {
			l := statementLine(c, v.Policy.Cluster().Currency)
			l.FirstDay, l.LastDay = string(days[tenant][i].First), string(days[tenant][i].Last)
			if l.Unit == "kWh" {
				l.Pue = pueText(v.Statements[cmp.Or(c.Corrects, month)][tenant].PUE)
			}
			l.Reason = reasonOf(v, st, c)
			m.Lines = append(m.Lines, l)
		}
		all = append(all, m)
	}
	return all
}

// reasonOf explains a credit, a charge or a correction of a closed month.
func reasonOf(v *state.View, st state.Statement, c state.Charge) string {
	switch {
	case c.Item == revenue.ItemCredit || c.Corrects == 0:
		return c.Reason
	case c.Because == "" && len(st.Reasons) > 0 && !explainsLines(v, st):
		return strings.Join(st.Reasons, "; ")
	}
	return cmp.Or(c.Because, "the work was reported after the month was closed")
}

// explainsLines reports whether a statement is new enough that its corrections have their own reasons.
func explainsLines(v *state.View, st state.Statement) bool {
	return v.BeganWith(state.FeatureMonthReview) || slices.ContainsFunc(st.Charges, func(c state.Charge) bool { return c.Because != "" })
}

func pueText(r state.PUERange) string {
	text := func(pue workload.PPM) string {
		return strconv.FormatFloat(float64(pue)/float64(workload.One), 'f', -1, 64)
	}
	switch r.Min {
	case 0:
		return ""
	case r.Max:
		return text(r.Min)
	}
	return text(r.Min) + " to " + text(r.Max)
}

func statementLine(c state.Charge, currency string) *sluicev1.StatementLine {
	l := &sluicev1.StatementLine{Item: string(c.Item), Text: chargeText(c, currency), Model: string(c.Model), Sim: c.Sim,
		AmountMicro: int64(c.Amount), PriceMicro: c.Price, EstimatedWh: c.Estimated / workload.HourMillis, UnpricedWh: c.Unpriced / workload.HourMillis}
	if c.Corrects != 0 {
		l.Corrects = state.MonthName(c.Corrects)
	}
	size := int64(workload.HourMillis)
	switch {
	case c.Item == revenue.ItemCredit:
		l.Site, l.Use = string(c.Site), string(c.Use)
		return l
	case c.Quantity == 0 && c.Amount != 0: // Only the site's price or a bid has changed, so nothing can be multiplied.
		l.Text, l.PriceMicro = "Price correction: "+l.Text, 0
		return l
	case c.OfEnergy():
		l.Unit, size = "kWh", perKWh
		l.WhollyEstimated = c.Quantity != 0 && c.Estimated == c.Quantity
	case c.Item == revenue.ItemMachine:
		l.Unit, size = "machine-month", c.Hours*workload.HourMillis
	default:
		l.Unit = "GPU-h"
	}
	l.Quantity = float64(c.Quantity) / float64(size)
	if c.Item == revenue.ItemOwnBid || c.Item == revenue.ItemMargin {
		l.MeanPrice, l.PriceMicro = true, meanPrice(c.Amount, l.Quantity)
	}
	chooseDigits(l)
	return l
}

func meanPrice(amount workload.Money, quantity float64) int64 {
	if quantity == 0 {
		return 0
	}
	return int64(math.Round(float64(amount) / quantity))
}

func chargeText(c state.Charge, currency string) string {
	switch c.Item {
	case revenue.ItemGPU:
		return string(c.Model)
	case revenue.ItemOwnBid:
		return cmp.Or(string(c.Model), "GPUs") + ", at the jobs' bids"
	case revenue.ItemGuarantee:
		return "Guaranteed GPUs, unused"
	case revenue.ItemMargin:
		return fmt.Sprintf("Energy, at the site's price plus %s %s/kWh", strconv.FormatFloat(float64(c.Price)/1e6, 'f', -1, 64), currency)
	case revenue.ItemUnpriced:
		return "Energy, without an agreed price"
	case revenue.ItemMachine:
		return "Machine fee"
	case revenue.ItemCredit:
		if c.Amount > 0 {
			return "Charge: " + c.Reason
		}
		return "Credit: " + c.Reason
	}
	return "Energy"
}

// addStatementDetails adds the jobs and machines behind a month's statements.
func addStatementDetails(ctx context.Context, v *state.View, kept *books.Books, month int, all []*sluicev1.Statement) error {
	byTenant := map[string]*sluicev1.Statement{}
	for _, st := range all {
		byTenant[st.Tenant] = st
		machines, err := kept.Machines(ctx, workload.TenantName(st.Tenant), month)
		if err != nil {
			return err
		}
		for _, repair := range v.RepairsIn(workload.TenantName(st.Tenant), month) {
			machines = joinRepaired(machines, repair)
		}
		for _, machine := range machines {
			st.Machines = append(st.Machines, statementMachine(machine))
		}
	}
	q := books.Question{From: month*100 + 1, To: month*100 + 31, By: []books.Key{"tenant", "corrects", "job", "model", "person"}, MaxRows: maxBooksRows}
	if len(all) == 1 {
		q.Where = map[books.Key]string{"tenant": all[0].Tenant}
	}
	rows, err := kept.Query(ctx, q)
	for _, r := range rows {
		if st := byTenant[r.Keys[0]]; st != nil && (r.DeviceMillis != 0 || r.Training() != 0) {
			st.Jobs = append(st.Jobs, statementJob(v, r))
		}
	}
	return err
}

// joinRepaired gives a repaired machine one row, in the place of its first. The old board did no work while the new one
// had a row too, so that time leaves the hours without work.
func joinRepaired(rows []books.Machine, r state.Repair) []books.Machine {
	isRepaired := func(row books.Machine) bool {
		name := state.MachineName{Device: row.Device, MAC: row.MAC}
		return name == r.Machine || slices.Contains(r.Former, name)
	}
	first := slices.IndexFunc(rows, isRepaired)
	if first < 0 {
		return rows
	}
	joined := books.Machine{MachineKey: rows[first].MachineKey}
	joined.Device = r.Machine.Device
	joined.MAC = r.Machine.MAC
	twice := int64(r.Until - r.From)
	for _, row := range rows {
		if !isRepaired(row) {
			continue
		}
		if (state.MachineName{Device: row.Device, MAC: row.MAC}) == r.Former[0] {
			for _, status := range []ledger.Status{ledger.StatusDown, ledger.StatusUnknown, ledger.StatusCurtailed} {
				dropped := min(row.Millis[status], twice)
				row.Millis[status] -= dropped
				twice -= dropped
			}
		}
		joined.MachineSum = joined.Plus(row.MachineSum)
	}
	return slices.Insert(slices.DeleteFunc(rows, isRepaired), first, joined)
}

func statementJob(v *state.View, r books.Row) *sluicev1.StatementJob {
	m := &sluicev1.StatementJob{Corrects: r.Keys[1], Job: r.Keys[2], Model: r.Keys[3], Person: r.Keys[4], DeviceMs: r.DeviceMillis}
	m.AmountMicro, m.PriceMicro = int64(r.Training()), meanPrice(r.Training(), float64(r.DeviceMillis)/workload.HourMillis)
	id, _ := workload.ParseJobID(m.Job) // The books hold only ids.
	if j := v.Jobs.Ref(id); j != nil && string(j.Spec.Tenant) == r.Keys[0] {
		m.Name = j.Spec.Name
	}
	return m
}

func statementMachine(row books.Machine) *sluicev1.StatementMachine {
	m := &sluicev1.StatementMachine{Device: string(row.Device), Mac: row.MAC, Model: string(row.Model),
		Wh: row.WattMillis / workload.HourMillis, EstimatedWh: row.EstimatedWattMillis / workload.HourMillis,
		UpMs: row.Millis[ledger.StatusUp], CurtailedMs: row.Millis[ledger.StatusCurtailed],
		DownMs: row.Millis[ledger.StatusDown], UnknownMs: row.Millis[ledger.StatusUnknown]}
	if seen := m.UpMs + m.CurtailedMs + m.DownMs; seen > 0 {
		m.UptimePpm = new(workload.MulDiv(m.UpMs, int64(workload.One), seen, workload.Down))
	}
	return m
}
